package arbitration

import "slices"

// IsReplicaAtFault reports whether a replica of this primary has stopped confirming WAL for a reason of its own, so
// that it leaves the quorum. flushed is its present position. If no replica answers a probe, the primary's network may
// be at fault, and removing the replicas would rule out the failover.
func (h Health) IsReplicaAtFault(node string, flushed uint64) bool {
	isStalled := func(s Sender) bool { return s.Node == node && s.Stalled && s.Flushed == flushed }
	hasAnswered := func(p Probe) bool { return p.Result == ProbeOK }
	return slices.ContainsFunc(h.Senders, isStalled) && slices.ContainsFunc(h.Probes, hasAnswered)
}

// WouldFenceHelp reports whether commits could continue if a node with a hung disk were fenced. Otherwise the disk may
// still return, as it does after an outage of the storage that all nodes share.
func (s Snapshot) WouldFenceHelp(node string) bool {
	if node == s.Record.Primary {
		return s.Fencing && !s.Paused && s.couldElectWithout(node)
	}
	// The primary removes such a replica from the quorum if it may. Otherwise a reboot may repair the disk, but the
	// last server's node may be the last one of the cluster.
	_, working := s.listSurvivors(node)
	isNeeded := slices.Contains(s.Record.Members, node) && working > 0 && working < s.Record.Copies &&
		(s.hasPrimary() || !s.couldElectWithout(node))
	return s.Fencing && isNeeded && s.Health[s.Record.Primary].Disk == ""
}

// IsElectionBlockedBy reports whether the others have no primary, and would elect one if a node with a hung disk were
// fenced. The cluster promotes no server while it waits for a start or a promotion there. Nor does it monitor a demoted
// one, which could report a shared outage, so any second hung disk counts as that.
func (s Snapshot) IsElectionBlockedBy(node string) bool {
	return s.Fencing && !s.Paused && s.couldElectWithout(node) && !slices.ContainsFunc(s.Members, func(m Member) bool {
		return m.Node != node && !m.Dead && (m.Primary || s.Health[m.Node].Disk == DiskHung)
	})
}

func (s Snapshot) couldElectWithout(node string) bool {
	survivors, working := s.listSurvivors(node)
	return working > 0 && Awaited(s.Record, survivors) == nil
}

// listSurvivors returns the members of an election after the fence of a node, and how many of them run and have data.
func (s Snapshot) listSurvivors(node string) (survivors []Member, working int) {
	survivors = []Member{{Node: node, Dead: true}}
	for _, name := range s.Record.Members {
		m := s.Member(name)
		if name == node || !m.Dead && !m.Primary && !s.Health[name].IsLockable() {
			continue
		}
		if survivors = append(survivors, m); !m.Dead && m.Term != 0 {
			working++
		}
	}
	return survivors, working
}
