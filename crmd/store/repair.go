package store

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// Replicas that differ are repaired in one way: the best of them re-bootstraps raft. All others are then in an older
// epoch, and replace their logs as any returning node does.

// entryID identifies an entry even if restored disks have used its index and term again.
type entryID struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	Stamp uint64 `json:"stamp,omitempty"` // 0 if the entry is known only from a snapshot
}

func identifyEntry(e *raft.Log) entryID {
	return entryID{e.Index, e.Term, uint64(e.AppendedAt.UnixNano()) ^ uint64(crc32.ChecksumIEEE(e.Data))}
}

// readApplied returns the content and the last entry in it. While raft installs a snapshot, that is unknown and zero.
func (i *instance) readApplied() (*content.Content, entryID) {
	_, snapshot := i.ends()
	c, id := i.fsm.readApplied()
	if snapshot.Index >= c.Index && snapshot.Index > id.Index {
		id = entryID{Index: snapshot.Index, Term: snapshot.Term}
	}
	return c, id
}

// readEntryID returns zero for an entry that is not in the log.
func (i *instance) readEntryID(index uint64) entryID {
	var e raft.Log
	if i.entries.GetLog(index, &e) != nil {
		return entryID{}
	}
	return identifyEntry(&e)
}

// reusesPosition reports whether the leader of a term has, or will make, another entry with the same index and term.
// Raft would take the two for one.
func (i *instance) reusesPosition(id entryID, term uint64) bool {
	own := i.readEntryID(id.Index)
	return own.Term == id.Term && own != id || id.Term == term && i.lacksEntry(id)
}

// lacksEntry reports whether this node's log certainly has never had an entry.
func (i *instance) lacksEntry(id entryID) bool {
	if id.Index > i.raft.LastIndex() {
		return true
	}
	if own := i.readEntryID(id.Index); own.Index != 0 {
		return own.Term != id.Term || id.Stamp != 0 && id != own
	}
	_, snapshot := i.ends()
	return id.Index <= snapshot.Index && id.Term > snapshot.Term ||
		id.Index == snapshot.Index && id.Term != snapshot.Term
}

// verifyReplica reports a server of this epoch that has an entry which the leader must have, and lacks. isVerified is
// false without an error if this node cannot tell, because it is not that server's leader.
func (i *instance) verifyReplica(server *hello) (isVerified bool, err error) {
	term := i.raft.CurrentTerm()
	if i.raft.State() != raft.Leader || server.Term > term || term != i.raft.CurrentTerm() {
		return false, nil
	}
	// A leader has every entry that was committed up to its term.
	if !i.lacksEntry(server.Applied) && !i.reusesPosition(server.Last, term) {
		return true, nil
	}
	reason := fmt.Sprintf("the configuration of %s had diverged from the raft log of the leader %s, as after a disk "+
		"was restored from a snapshot", server.Node, i.node)
	i.report(finding{kind: divergedLog, peer: server, reason: reason})
	return false, errors.New(reason)
}

type findingKind int

const (
	divergedLog   findingKind = iota // a peer has applied an entry that this leader lacks
	repairRequest                    // the leader has found that this node's content is the best
	obsoleteLog                      // a leader of a later epoch has this node among its servers
)

// finding is a problem that a hello has revealed.
type finding struct {
	kind   findingKind
	peer   *hello // of a divergedLog
	reason string
	inst   *instance
}

// report never blocks. A finding that is dropped comes again with the next connection.
func (i *instance) report(f finding) {
	f.inst = i
	select {
	case i.findings <- f:
	default:
	}
}

const (
	// The leader compares the digests of all replicas every auditInterval, and within auditDelay of a join.
	auditInterval = time.Minute
	auditDelay    = 3 * time.Second
	// auditRetry applies if a replica was at another index.
	auditRetry    = 10 * time.Second
	repairTimeout = 10 * time.Second
)

// watchReplicas audits and repairs until ctx ends.
func (s *Store) watchReplicas(ctx context.Context) {
	tick := time.NewTicker(auditDelay)
	defer tick.Stop()
	var due time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case f := <-s.findings:
			s.handleFinding(ctx, f)
		case now := <-tick.C:
			if s.Status().Ready && (s.joined.Swap(false) || !now.Before(due)) {
				due = now.Add(s.audit(ctx, s.inst.Load()))
			}
		}
	}
}

func (s *Store) handleFinding(ctx context.Context, f finding) {
	switch {
	case f.inst != s.inst.Load():
	case f.kind == obsoleteLog:
		if err := s.reset(ctx, f.inst); err != nil && ctx.Err() == nil {
			s.cfg.Log.Warn("cannot follow the leader of a later epoch", "err", err)
		}
	case f.kind == divergedLog && !f.peer.Volatile && isLaterVersion(f.peer.Version, content.Version(s.Document())):
		s.repairFrom(ctx, f.inst, f.peer.Node, f.reason)
	default:
		s.repairFrom(ctx, f.inst, s.cfg.Node, f.reason)
	}
}

func isLaterVersion(a, b string) bool {
	x, _ := cib.ParseVersion(a) // zero without a document
	y, _ := cib.ParseVersion(b)
	return x.Compare(y) > 0
}

// audit compares the log and the content of all servers, and returns the time until the next audit. If only the
// contents differ, the one that most of them have wins, or else the leader's.
func (s *Store) audit(ctx context.Context, i *instance) (next time.Duration) {
	c, request := s.Content(), i.gate.makeHello()
	request.DigestAt = c.Index
	own, next := s.fsm.digest(c), auditInterval
	best, holders := own, map[string][]string{own: {i.node}}
	var differing []string
	peers := i.greetServers(ctx, request)
	for _, server := range append(peers, &request) { // the hello of a pooled connection can be old
		if server.Epoch != request.Epoch {
			continue
		}
		if _, err := i.verifyReplica(server); err != nil {
			return auditRetry
		}
	}
	s.alignServers(ctx, request, peers)
	for _, peer := range peers {
		if peer.Epoch != request.Epoch || peer.Digest == "" {
			next = auditRetry
			continue
		}
		if peer.Digest != own {
			differing = append(differing, peer.Node)
		}
		if !peer.Volatile {
			holders[peer.Digest] = append(holders[peer.Digest], peer.Node)
		}
	}
	if len(differing) == 0 {
		return next
	}
	for digest, nodes := range holders {
		if len(nodes) > len(holders[best]) {
			best = digest
		}
	}
	s.repairFrom(ctx, i, holders[best][0], fmt.Sprintf(
		"the configuration of %s differed from that of the leader %s at raft log entry %d", differing, i.node, c.Index))
	return auditRetry
}

// alignServers appends the leader's voters and learners to the log again if a peer with the same log has others. That
// peer has made a snapshot (makeSnapshot) during a change of them that was never committed.
func (s *Store) alignServers(ctx context.Context, own hello, peers []*hello) {
	if !slices.ContainsFunc(peers, func(p *hello) bool {
		return p.Epoch == own.Epoch && p.Last == own.Last && p.Servers != 0 && p.Servers != own.Servers
	}) {
		return
	}
	limited, cancel := context.WithTimeout(ctx, repairTimeout)
	defer cancel()
	err := s.member(limited, "replicate the voters again", func(i *instance, wait time.Duration) (raft.Future, error) {
		// Raft has no call for this. Adding a server that it has changes nothing, and yields the entry.
		return i.raft.AddNonvoter(raft.ServerID(i.node), raft.ServerAddress(i.node), 0, wait), nil
	})
	if err != nil && ctx.Err() == nil {
		s.cfg.Log.Warn("cannot correct the raft voters of a peer", "err", err)
	}
}

// greetServers returns the hellos of the other servers that answer.
func (i *instance) greetServers(ctx context.Context, own hello) []*hello {
	servers := i.servers()
	answers := make([]*hello, len(servers))
	var all sync.WaitGroup
	for n, server := range servers {
		if string(server.ID) != i.node {
			all.Go(func() { answers[n], _ = i.net.greet(ctx, string(server.ID), own) })
		}
	}
	all.Wait()
	return slices.DeleteFunc(answers, func(h *hello) bool { return h == nil })
}

// repairFrom has a node re-bootstrap raft. After a failure, the difference is found again.
func (s *Store) repairFrom(ctx context.Context, i *instance, node, reason string) {
	limited, cancel := context.WithTimeout(ctx, repairTimeout)
	defer cancel()
	var err error
	if request := i.gate.makeHello(); node != i.node {
		request.Repair = reason
		_, err = i.net.greet(limited, node, request)
	} else if err = s.rebootstrap(limited, content.NextEpoch(request.Epoch, s.cfg.NodeID), i); err == nil {
		s.cfg.announceRepair(fmt.Sprintf("%s; all nodes continue with the configuration of %s", reason, node))
	}
	if err != nil && ctx.Err() == nil {
		s.cfg.Log.Error("cannot repair the replicas of the configuration", "because", reason, "from", node, "err", err)
	}
}

func (c *Config) announceRepair(text string) {
	if c.OnRepair != nil {
		c.OnRepair(text)
	} else {
		c.Log.Warn("repaired the stored configuration", "because", text)
	}
}
