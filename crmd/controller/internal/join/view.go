package join

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

func (m *Machine) logView(old api.View) {
	v := &m.c.View
	for _, x := range v.Members {
		if !old.Has(x.ID) {
			m.out.Notef("view", x.Name, "%s is a member of view %s", x.Name, v.Ring)
		}
	}
	for _, d := range v.Departed {
		if old.Has(d.ID) {
			kind := map[api.Departure]string{api.DepartureLost: "lost", api.DepartureLeft: "left"}[d.How]
			m.out.Notef(kind, d.Name, "%s %s: %s", d.Name, d.How, d.Reason)
		}
	}
	if old.Ring.Seq == 0 || old.Quorum.Quorate != v.Quorum.Quorate {
		m.out.Notef("quorum", m.c.Node, "%s", v.Quorum.Reason)
	}
}

func (m *Machine) takeView(now time.Time, old api.View) {
	if !m.role.Leads() {
		m.forgetFormerRecords()
		return
	}
	m.markRebooted(old)
	m.remembered = m.ListKnown() // the status may lose the record of a clean shutdown, as when the node is removed
	m.addNewMembers(now, old)
	switch q := m.c.View.Quorum; {
	case q.Quorate == old.Quorum.Quorate:
		return
	case q.Quorate:
		m.quorateAt = now
		m.out.Replan("Quorum gained")
		m.out.Trigger(api.CauseQuorum, "", "quorum was regained")
	default:
		m.out.Replan("Quorum lost")
		m.out.Trigger(api.CauseQuorum, "", "quorum was lost")
	}
	m.out.Record(incident.Quorum{Quorate: m.c.View.Quorum.Quorate, Reason: m.c.View.Quorum.Reason})
}

// forgetFormerRecords deletes what this node recorded about members while it was the DC. One that was fenced here, came
// back under another DC and is lost again would otherwise pass for down, whatever it runs.
func (m *Machine) forgetFormerRecords() {
	m.remembered = m.ListKnown() // a member may be about to leave, and then only its record says how
	for _, x := range m.c.View.Members {
		key := status.NodeOf(x.ID, x.Name)
		if m.c.Status.Find(key).State().Expected != livestatus.Member {
			m.c.Status.Remove(key)
		}
	}
}

// markRebooted records the loss and the return of each member that has rebooted too fast to leave the view.
func (m *Machine) markRebooted(old api.View) {
	for _, was := range old.Members {
		if m.c.HasRebooted(was) {
			m.markDeparted(api.Departed{ID: was.ID, Name: was.Name, Incarnation: was.Incarnation,
				How: api.DepartureLost, Reason: "it has rebooted"})
			m.out.Record(incident.Joined{Node: was.Name})
		}
	}
}

func (m *Machine) addNewMembers(now time.Time, old api.View) {
	for _, x := range m.c.View.Members {
		isNew := !old.Has(x.ID)
		if isNew {
			if !m.incarnations.IsFenced(x) {
				m.out.Add(Grown{})
			}
			same := func(d api.Departed) bool { return d.ID == x.ID && d.Incarnation == x.Incarnation }
			m.out.Record(incident.Joined{Node: x.Name, Same: slices.ContainsFunc(old.Departed, same)})
		}
		if known := m.members[x.Name]; known == nil ||
			known.Incarnation != x.Incarnation && (isNew || m.hasEnded(known)) {
			m.add(now, x)
		} else {
			known.Member = x // a corosyncd that has restarted in time is still the same member
			if known.phase == joining && hasResumed(old, m.c.View, x.ID) {
				known.since = now // its crmd could not answer so far
			}
		}
	}
}

// hasResumed reports whether a member is back from a pause. A few missed heartbeats do not count: on a lossy network,
// a dead crmd would never time out.
func hasResumed(old, current api.View, id api.NodeID) bool {
	return slices.ContainsFunc(current.Pauses, func(p api.Pause) bool {
		return p.ID == id && !slices.Contains(old.Pauses, p)
	})
}

// hasEnded reports whether a member has failed or was fenced. Its next incarnation does not inherit that, even if
// it never left the view.
func (m *Machine) hasEnded(x *Member) bool {
	return x.phase == failed || m.incarnations.IsFenced(x.Member)
}
