package database

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// Failover says whether a database could fail over now without losing an acknowledged commit.
type Failover struct {
	Possible   bool     `json:"possible"`
	Candidates []string `json:"candidates,omitempty"`
	Reason     string   `json:"reason,omitempty"` // why not
}

// Archive is the state of WAL archiving on a primary.
type Archive struct {
	State   string `json:"state"` // off, ok or failing
	Pending int    `json:"pending"`
	Failing string `json:"failing,omitempty"` // the file
}

// report returns what a running server has reported in its present role.
func (x *set) report(node string) (arbitration.Health, bool) {
	h, ok := x.health[node]
	if m := x.member(node); !ok || m == nil || m.Dead || m.Actual().Term == 0 || m.Primary != h.Primary {
		return arbitration.Health{}, false
	}
	return h, true
}

// addHealth completes a server with its report. Lags come from the primary where it has them, because two servers
// report at different times.
func (x *set) addHealth(s *Server) {
	h, ok := x.report(s.Node)
	if !ok {
		return
	}
	s.Kind, s.Stream, s.Replay = string(h.Kind), string(h.Stream), string(h.Replay)
	s.PendingRestart, s.Alarms, s.Notes = h.Config.PendingRestart, h.Alarms, slices.Clone(h.Notes)
	if len(h.Config.Overridden) > 0 {
		s.Notes = append(s.Notes, "a local setting overrides "+strings.Join(h.Config.Overridden, ", "))
	}
	if h.Primary {
		s.Archive = &Archive{State: "off", Pending: h.Archive.Pending, Failing: h.Archive.Failing}
		if h.Archive.Failing != "" {
			s.Archive.State = "failing"
		} else if h.Archive.Enabled {
			s.Archive.State = "ok"
		}
		for _, name := range x.unreplicatedSlots("") {
			s.Notes = append(s.Notes, "the slot "+name+" would not survive a failover")
		}
		return
	}
	if h.Retained { // its position may be on another timeline
		s.Lag, s.LagUnknown = 0, true
		return
	}
	primary, known := x.report(x.primary())
	flushed, replayed := h.Position, h.Replayed
	if i := slices.IndexFunc(primary.Senders, func(r arbitration.Sender) bool { return r.Node == s.Node }); i >= 0 {
		flushed, replayed = primary.Senders[i].Flushed, primary.Senders[i].Replayed
	}
	newest := max(primary.Position, flushed)
	if known {
		s.Lag = newest - flushed
	}
	if replayed != 0 && known {
		lag := newest - min(newest, replayed)
		s.ReplayLag = &lag
	}
}

// unreplicatedSlots are the primary's slots that a node lacks. With "" they are those that every replica lacks.
func (x *set) unreplicatedSlots(node string) (names []string) {
	primary, _ := x.report(x.primary())
	for _, slot := range primary.Slots {
		if !slices.ContainsFunc(x.members, func(m arbitration.Member) bool {
			h, _ := x.report(m.Node)
			return !m.Primary && cmp.Or(node, m.Node) == m.Node &&
				slices.ContainsFunc(h.Slots, func(o arbitration.Slot) bool {
					return o.Name == slot.Name && o.Logical == slot.Logical && o.Failover == slot.Failover
				})
		}) {
			names = append(names, slot.Name)
		}
	}
	return names
}

// healthState is the part of the column STATE that comes from the report.
func (s Server) healthState() (states []string) {
	states = append(states, s.Kind)
	if s.Replay != "" && s.Replay != s.Kind {
		states = append(states, "replay "+s.Replay)
	}
	if len(s.PendingRestart) > 0 {
		states = append(states, "restart pending for "+strings.Join(s.PendingRestart, ", "))
	}
	return states
}

func (a *Archive) text() string {
	switch {
	case a == nil:
		return ""
	case a.Pending > 0:
		return fmt.Sprintf("%s, %d pending", a.State, a.Pending)
	}
	return a.State
}

func (x *set) readiness() arbitration.Readiness {
	return arbitration.Readiness{Record: x.record, Members: x.members, Health: x.health, Fencing: x.fencing,
		Paused: x.paused}
}

// canFailOver asks the arbitration which servers are safe to promote, and the scheduler whether it would promote one.
func (x *set) canFailOver(s *session.Session) Failover {
	nodes, why := x.readiness().Candidates()
	switch outage := x.readiness().ForecastOutage([]string{x.primary()}, x.least); {
	case x.unmonitoredRole != "":
		nodes, why = nil, fmt.Sprintf("it has no enabled monitor for the role %s, so failures go unnoticed and this "+
			"status may be outdated; see: hcs resource config %s", x.unmonitoredRole, x.name)
	case why != "":
	case outage != "":
		nodes, why = nil, outage
	case !x.schedulerWouldPromote(s):
		nodes, why = nil, "the cluster would promote no other server; see: hcs explain "+x.clone()
	}
	return Failover{Possible: why == "", Candidates: nodes, Reason: why}
}

// findUnmonitoredRole returns a role that has no monitor, "" if both have one.
func findUnmonitoredRole(monitors []effective.Monitor) string {
	switch {
	case !slices.ContainsFunc(monitors, func(m effective.Monitor) bool { return m.IsForPromoted }):
		return "Promoted"
	case !slices.ContainsFunc(monitors, func(m effective.Monitor) bool { return !m.IsForPromoted }):
		return "Unpromoted"
	}
	return ""
}

// schedulerWouldPromote covers maintenance mode, constraints and failure counts. It is true where nothing can be
// foreseen, as with site_wait: replicas at another site get their scores only after the loss.
func (x *set) schedulerWouldPromote(s *session.Session) bool {
	isElsewhere := func(m arbitration.Member) bool { return m.Site != x.record.Site }
	if x.patient != "" && slices.ContainsFunc(x.members, isElsewhere) {
		return true
	}
	conf, err := edit.SetNode(x.conf, x.primary(), false, []build.Pair{{Name: "standby", Value: "on"}})
	if err != nil {
		return true
	}
	f := s.Foresee(x.doc.WithChild(x.conf, conf))
	return f == nil || slices.ContainsFunc(f.Effects, func(e session.Effect) bool {
		return x.isServer(e) && e.Role == "Promoted" && !e.Blocked && e.To != "" && e.To != x.primary()
	})
}

func (x *set) isServer(e session.Effect) bool {
	name, _, _ := strings.Cut(e.Resource, ":")
	return name == x.name
}

// printFindings prints the lines below the table.
func printFindings(s *session.Session, list []Server) {
	for i, x := range list {
		if i == 0 || list[i-1].Database != x.Database {
			answer := "no, " + x.Failover.Reason
			if x.Failover.Possible {
				answer = "yes, to " + strings.Join(x.Failover.Candidates, " or ")
			}
			s.Say("\n%s can fail over now without loss: %s", x.Database, answer)
		}
		for _, text := range x.Alarms {
			s.Say("Alarm on %s: %s", x.Node, text)
		}
		for _, text := range x.Notes {
			s.Say("Note on %s: %s", x.Node, text)
		}
	}
}
