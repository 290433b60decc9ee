package join

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

func (m *Machine) isOnline(x api.Member) bool {
	return m.c.Status.Find(status.NodeOf(x.ID, x.Name)).State().Controller == livestatus.Online
}

// wasOnline reports whether a member was ever online in this cluster.
func (m *Machine) wasOnline(x *Member) bool {
	st := m.c.StatusOf(x.Name).State()
	return st.Controller == livestatus.Online || st.Join == livestatus.Member || m.remembers(x.Member)
}

// mayRunResources also counts a member that was there before this DC, or of whose earlier life nothing is known.
func (m *Machine) mayRunResources(x *Member) bool {
	return m.wasOnline(x) || x.inherited && m.c.Options().StartupFencing && !m.c.StatusOf(x.Name).HasTimedOut() ||
		m.c.StatusOf(x.Name).State().Expected == "" && m.c.IsUnclean(x.Name)
}

// mayFail reports whether a member counts as failed when its crmd is silent. An acting DC that knows nothing of it may
// have just booted behind a firewall, and would fence the healthy nodes.
func (m *Machine) mayFail(x *Member) bool {
	return m.wasOnline(x) || m.mayRunResources(x) && !m.role.IsActing()
}

// isTimed reports whether the wait for a member's crmd can time out. While the whole node is silent, corosyncd decides.
func (m *Machine) isTimed(x *Member) bool {
	return x.phase == joining && !m.c.View.IsSuspect(x.ID) &&
		(m.mayFail(x) || !m.mayRunResources(x) && !m.isBack(x) && !m.c.StatusOf(x.Name).HasTimedOut())
}

// isBack reports whether a member was lost, and has not reported anything since.
func (m *Machine) isBack(x *Member) bool {
	st := m.c.StatusOf(x.Name).State()
	return st.Expected == livestatus.Member && st.Controller != livestatus.Online
}

// ListUnclean returns the members whose crmd has failed, or that are back without a confirmed fence.
func (m *Machine) ListUnclean() []string {
	return slices.DeleteFunc(m.Names(), func(name string) bool { return !m.isBack(m.members[name]) })
}

// isNew reports whether the DC waits for the first answer of a member's crmd.
func (m *Machine) isNew(x *Member) bool {
	return x != nil && x.phase == joining && !x.HasJoined && !m.incarnations.IsFenced(x.Member)
}

// HasNewMember reports whether the DC waits for the first answer of any member's crmd.
func (m *Machine) HasNewMember() bool {
	for _, x := range m.members {
		if m.isNew(x) {
			return true
		}
	}
	return false
}

// StartsUntil returns until when a node that is back without a confirmed fence may take to start its crmd. Until that
// has reported, the scheduler wants the node fenced. It is zero for any other node.
func (m *Machine) StartsUntil(name string) time.Time {
	if x := m.members[name]; m.isNew(x) && m.isBack(x) {
		return x.since.Add(m.timeouts.Grace)
	}
	return time.Time{}
}

// ListSilent returns the members that may have followed another DC, or be one, and have not said since what they run. A
// firewall that passes only heartbeats is enough for a view to have two DCs.
func (m *Machine) ListSilent() []string {
	return slices.DeleteFunc(m.Names(), func(name string) bool {
		x := m.members[name]
		if x.phase != joining || x.HasJoined && !x.suspect || m.incarnations.IsFenced(x.Member) {
			return true
		}
		// The scheduler would stop the dependents of what a shutdown has left running, and promote a second instance.
		return !m.mayRunResources(x) && (m.c.StatusOf(name).HasTimedOut() || m.c.StatusOf(name).ListActive() == nil)
	})
}

// HasStartingMember reports whether a new member is still within the time that a plan waits for its first answer.
func (m *Machine) HasStartingMember() bool {
	for _, x := range m.members {
		if m.isNew(x) && m.c.Now.Before(x.since.Add(m.timeouts.Plan)) {
			return true
		}
	}
	return false
}

// IsStatusCurrent is false while a newer status may be about to replace this DC's: that of another DC, which its own
// node follows, or the tickets of a member that is joining.
func (m *Machine) IsStatusCurrent() bool {
	return m.Member(m.c.Node).IsReady() && !m.HasStartingMember()
}

// AwaitsHistory reports whether a member's operation history may be about to arrive. One that may be running resources
// has the whole grace period for that.
func (m *Machine) AwaitsHistory() bool {
	return !m.IsStatusCurrent() || slices.ContainsFunc(m.Names(), func(name string) bool {
		x := m.members[name]
		return m.isNew(x) && m.mayRunResources(x) && m.c.Now.Before(x.since.Add(m.timeouts.Grace))
	})
}

// HasUnheard reports whether a member has yet to answer or be fenced.
func (m *Machine) HasUnheard() bool {
	for _, x := range m.members {
		if m.isBack(x) || !x.IsReady() && m.isOnline(x.Member) {
			return true
		}
	}
	return m.HasStartingMember() || len(m.ListSilent()) > 0
}

// minorityFactor lengthens the grace period of an acting DC that reaches fewer votes than it misses. It is probably the
// one that is cut off, and the others have to fence first.
const minorityFactor = 3

// stallFactor lengthens the grace period of a crmd that times out instead of refusing connections. It may be slow or
// hung, and its supervisor restarts it only after 30 s.
const stallFactor = 2

// grace is how long a member's crmd may be silent.
func (m *Machine) grace(silent *Member) time.Duration {
	grace := m.timeouts.Grace
	if silent.isStalled && m.mayFail(silent) {
		grace *= stallFactor
	}
	if m.role.IsActing() && countVotes(&m.c.View, m.members, true) < countVotes(&m.c.View, m.members, false) {
		return minorityFactor * grace
	}
	return grace
}

// countVotes sums the votes of the members that are ready, or of the others. The quorum device counts if it votes for
// one of them: a side without it would lose quorum by its own fence.
func countVotes(v *api.View, members map[string]*Member, isReady bool) int {
	votes, device := 0, 0
	for _, x := range members {
		if (x.phase == ready) == isReady {
			if votes += x.Votes; v.HasDeviceVote(x.Member) {
				device = v.Quorum.Device.Votes
			}
		}
	}
	return votes + device
}

// IsSettled reports whether a plan could be made since this node became the DC.
func (m *Machine) IsSettled() bool { return m.settled }

// checkSettled reports whether a plan can be made. Before the first one, every member must have joined or have had the
// time for it, and every configured node the time to boot.
func (m *Machine) checkSettled(now time.Time) (ok bool, until time.Time) {
	if m.role.IsOutdated() {
		return false, time.Time{} // no member has been asked yet
	}
	for _, x := range m.members {
		if until := m.delaysPlanUntil(now, x); now.Before(until) {
			return false, until
		}
	}
	if m.settled {
		return true, time.Time{}
	}
	boot := m.role.BootDeadline()
	for _, n := range m.c.View.Nodes {
		if !m.c.View.Has(n.ID) && m.c.Status.Find(status.NodeOf(n.ID, n.Name)) == nil && now.Before(boot) {
			return false, boot
		}
	}
	return true, time.Time{}
}

// delaysPlanUntil returns until when a plan waits for a member to join, zero if it does not.
func (m *Machine) delaysPlanUntil(now time.Time, x *Member) time.Time {
	if x.phase != joining || m.incarnations.IsFenced(x.Member) {
		return time.Time{}
	}
	// It may be running resources of which this DC knows none. A busy node needs a while; a silent one is fenced.
	grace := x.since.Add(m.timeouts.Grace)
	if !x.HasJoined && m.remembers(x.Member) && !m.isOnline(x.Member) && now.Before(grace) {
		return grace
	}
	// What was stopped without quorum would start without the members that have restored it, and stay where it is.
	restoredQuorum := !x.HasJoined && now.Before(m.quorateAt.Add(m.timeouts.Plan))
	// Another DC may have started things on a suspect member. If this node follows one, a member may have shut down
	// under it. That one looks as if it had to be fenced, and so does one that is back.
	if !m.settled || restoredQuorum || x.suspect || x.Name == m.c.Node || m.isBack(x) {
		return x.since.Add(m.timeouts.Plan)
	}
	return time.Time{}
}
