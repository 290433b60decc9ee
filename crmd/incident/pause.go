package incident

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// Paused is members that were silent for longer than the token, and have returned within the grace period.
type Paused struct {
	Pauses []api.Pause
	// IsBlackout is set if this node heard no other member meanwhile.
	IsBlackout bool
	// IsRemoteStall is set for a remote node whose kernel has answered meanwhile.
	IsRemoteStall bool
}

func (Paused) event() {}

// FindPause returns the pause that a new view ends, if this node is the one to record it. That is not the DC, which
// may be the node that paused, but the first member of the side that has at least half of them.
func FindPause(old, v *api.View) (Paused, bool) {
	if old == nil || len(old.Suspects) == 0 || len(v.Suspects) > 0 || len(v.Pauses) == 0 {
		return Paused{}, false
	}
	heard := slices.DeleteFunc(slices.Clone(v.Members), func(m api.Member) bool {
		return slices.ContainsFunc(v.Pauses, func(p api.Pause) bool { return p.ID == m.ID })
	})
	if 2*len(heard) < len(v.Members) {
		return Paused{Pauses: v.Pauses, IsBlackout: len(heard) == 1}, v.Members[0].ID == v.Local
	}
	return Paused{Pauses: v.Pauses}, heard[0].ID == v.Local
}

func (m *Machine) recordPause(now time.Time, ev Paused) {
	longest := slices.MaxFunc(ev.Pauses, func(a, b api.Pause) int { return int(b.Margin - a.Margin) })
	var names []string
	for _, p := range ev.Pauses {
		names = append(names, p.Name)
	}
	slices.Sort(names)
	who := strings.Join(names, ", ")
	r := m.start(now, api.IncidentPause, who, fmt.Sprintf("no heartbeat from %s for %s, %s before the end of the "+
		"grace period", who, span(fromMillis(longest.For)), span(fromMillis(longest.Margin))))
	r.Node, r.Started = longest.Name, longest.Ended-longest.For
	for _, p := range ev.Pauses {
		m.evidence(now, r, api.IncidentEvidence{At: p.Ended, Node: m.node, Text: p.Name + " was heard again",
			Facts: []api.Evidence{{Name: "silence", Value: span(fromMillis(p.For)),
				Limit: span(fromMillis(p.For + p.Margin))}}})
	}
	r.Cause = api.Cause{Name: api.Unknown, Confidence: api.Unknown,
		Text: who + " paused or was unreachable. A pause also raises the alarm heartbeat.stall there"}
	if ev.IsBlackout {
		r.Cause = api.Cause{Name: "heartbeat.network", Confidence: api.Likely,
			Text: m.node + " heard no other node, so its links or their switch were interrupted"}
	}
	if ev.IsRemoteStall {
		r.Cause = api.Cause{Name: string(api.LossRemoteDaemon), Confidence: api.Likely,
			Text: "the machine of " + who + " answered, but its holdfast-remote was stopped or starved"}
	}
	r.Advice = []string{"Look for a VM snapshot, a live migration or a switch event at that time.",
		"If longer pauses are expected, raise [totem] stall_grace; hcs doctor timeouts shows the value in force."}
	m.end(now, r, api.IncidentOver)
	m.pause = r
}

// explainPause finds the cause of the last pause in the silent node's own alarms, which arrive after it is back.
func (m *Machine) explainPause(now time.Time) {
	r := m.pause
	if r == nil || now.Sub(r.touched) > quiet {
		m.pause = nil
		return
	}
	for _, a := range m.alarms {
		if a.Node != r.Node || max(a.Raised, a.Updated) < r.Started || a.Raised > r.Ended+witnessWindow.Milliseconds() {
			continue
		}
		cause := api.Cause{Name: a.Name, Confidence: api.Likely,
			Because: []string{a.Node + " has reported: " + a.Summary}}
		switch {
		case a.Name == "heartbeat.stall" && a.Subject == "":
			cause.Text, m.pause = r.Node+" has paused", nil // that outranks a network alarm
		case a.Name == "heartbeat.network" && r.Cause.Name == api.Unknown:
			cause.Text = r.Node + " kept running, but was cut off"
		default:
			continue
		}
		r.Cause = cause
		m.touch(now, r)
	}
}

func fromMillis(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }
