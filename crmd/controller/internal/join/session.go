package join

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

// closeRequest returns the member if it was asked to join, and may.
func (m *Machine) closeRequest(node string) *Member {
	x := m.Member(node)
	if x == nil || !x.asked {
		return nil
	}
	m.queueRemote(x)
	if x.asked = false; m.incarnations.IsFenced(x.Member) {
		return nil
	}
	return x
}

func (m *Machine) takeRefusal(now time.Time, in Refused) {
	x := m.closeRequest(in.Node)
	if x == nil {
		return
	}
	if x.Problem, x.nextTry = in.Err.Error(), now.Add(m.timeouts.Retry); x.IsRemote {
		if m.HasUnheard() { // its record may need that member, which is no fault of the node
			x.since = now
		}
		return
	}
	x.isStalled = x.isStalled || in.IsTimeout
	// A crmd that answers may follow another DC, so only silence leads to a join timeout.
	if in.IsRunning && !m.mayRunResources(x) && !m.isBack(x) {
		if x.since = now; m.c.StatusOf(x.Name).HasTimedOut() {
			m.c.EditStatus(x.Name).Update(livestatus.State{Join: livestatus.Down, Origin: "member_seen"})
			m.out.Replan("Node join: " + x.Name)
		}
	}
	m.out.Add(Rejected{})
}

func (m *Machine) takeAnswer(in Answered) {
	x := m.closeRequest(in.Node)
	if x == nil || x.generation != m.role.Generation() {
		return // it is asked again, because actions must carry the present generation
	}
	m.IsColdStart = m.IsColdStart && (x.HasJoined || len(in.Remembered) == 0)
	m.remembered = append(m.remembered, in.Remembered...)
	m.absentees.addReport(m.c, m.remembered, in.Down)
	m.adoptTimeouts(in.Remembered)
	m.remembered = m.ListKnown()
	x.LacksRemoteNodes = in.LacksRemoteNodes
	same := x.HasJoined && x.Session == in.Session
	if x.HasJoined && !same {
		m.out.Notef("crm-restarted", in.Node, "%s restarted; its resources are probed again", x.DescribeDaemon())
	}
	if !same && (x.HasJoined || !x.IsRemote) { // a new session has not received any earlier action
		m.out.Replan("Node join: " + in.Node)
		m.out.Add(effect.NodeLost{Node: in.Node})
		if !x.HasJoined && !x.inherited && in.Node != m.c.Node {
			m.out.Trigger(api.CauseNodeJoined, in.Node, in.Node+" has joined the cluster")
		}
	}
	m.out.Add(Accepted{SameSession: same})
}

func (m *Machine) markJoined(now time.Time, in Joined) {
	x, a := m.Member(in.Node), in.Answer
	if !x.HasJoined && m.c.StatusOf(in.Node).State().IsLeaving() { // an earlier DC has told it to shut down
		x.leavingSession = a.Session
	}
	x.phase, x.since, x.Problem, x.suspect, x.inherited, x.isStalled = ready, now, "", false, false, false
	x.HasJoined, x.JoinedAt, x.Session, x.sequence = true, now, a.Session, a.Seq
	x.Mode, x.Cores, x.Jobs = throttle.ParseMode(a.Mode), a.Cores, a.Jobs
	x.LostLog = a.Fresh && m.c.IsVoter(in.Node)
}

// takeReport passes each update on once.
func (m *Machine) takeReport(now time.Time, up api.Updates) {
	if !m.Accepts(up.Node, up.Session) {
		if m.remotes[up.Node] != nil { // it has no mirror whose end would tell
			m.markDisconnected(now, Disconnected{Node: up.Node, Reason: "it has restarted"})
		}
		return
	}
	x := m.Member(up.Node)
	if mode := throttle.ParseMode(up.Mode); mode != x.Mode {
		m.out.Notef("throttle", up.Node, "throttle mode of %s: %s (was %s)", up.Node, mode, x.Mode)
		x.Mode = mode
	}
	x.Jobs = up.Jobs
	if up.Lost {
		m.markDisconnected(now, Disconnected{up.Node, up.Session, "its queue of undelivered reports overflowed"})
		return
	}
	for _, u := range up.Updates {
		if u.Seq > x.sequence {
			x.sequence = u.Seq
			m.out.Add(Update{up.Node, u})
		}
	}
}

// markDisconnected gives a member's crmd time to come back.
func (m *Machine) markDisconnected(now time.Time, in Disconnected) {
	x := m.Member(in.Node)
	if !x.IsReady() || in.Session != "" && x.Session != in.Session {
		return
	}
	// A node that has stalled joins, but refuses actions. Without a pause that would repeat at the network's speed.
	x.nextTry, x.goneAt = x.goneAt.Add(m.timeouts.Retry), now
	if x.nextTry.Before(now) {
		x.nextTry = now
	}
	x.phase, x.since, x.Problem = joining, now, in.Reason
	m.queueRemote(x)
	m.out.Notef("crm-away", in.Node, "%s does not answer: %s", x.DescribeDaemon(), in.Reason)
	if in.Node == m.c.Node && in.Session == "" { // it follows another DC, and so may every member
		m.rejoinAll(now, x.nextTry)
		m.out.Replan("Another DC")
	}
}
