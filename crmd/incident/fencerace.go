package incident

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// In a split brain, both sides record the other's loss. The record of the side that was fenced is about a node that
// kept running, so it must not explain the outage.

// fencedLoss is the loss of a node whose fence was confirmed.
type fencedLoss struct {
	author             string
	started, confirmed int64
}

// fencedLosses has the last one of each node.
type fencedLosses map[string]fencedLoss

func (f fencedLosses) add(in *api.Incident) {
	if at := findConfirmation(in); in.Kind == api.IncidentLoss && at > f[in.Subject].confirmed {
		f[in.Subject] = fencedLoss{findAuthor(in), in.Started, at}
	}
}

// hasLostRace reports whether the subject of a loss has fenced its author while it counted as lost.
func (f fencedLosses) hasLostRace(in *api.Incident) bool {
	winner := f[findAuthor(in)]
	if in.Kind != api.IncidentLoss || winner.author != in.Subject || findConfirmation(in) != 0 ||
		winner.confirmed+skew.Milliseconds() < in.Started {
		return false
	}
	back, apart := findCode(in, api.LossRestarted), time.Duration(winner.started-in.Started)*time.Millisecond
	return apart.Abs() <= witnessWindow && (back == nil || back.At > winner.started)
}

// findConfirmation returns when the fence of an incident's subject was confirmed, or 0.
func findConfirmation(in *api.Incident) int64 {
	for _, a := range in.Actions {
		if isFence(a) && a.Subject == in.Subject && a.OK {
			return a.Done
		}
	}
	return 0
}

// findAuthor returns the node that has recorded a loss. The owner changes with the DC.
func findAuthor(in *api.Incident) string {
	if len(in.Evidence) == 0 {
		return in.Owner
	}
	return in.Evidence[0].Node
}

// markLostRaces runs at every step, because the two records arrive in any order.
func (m *Machine) markLostRaces(now time.Time) {
	mark := func(r *record) {
		if r.Isolated || !m.fenced.hasLostRace(&r.Incident) {
			return
		}
		r.Isolated, r.Headline = true, findAuthor(&r.Incident)+" lost contact with "+r.Subject+", which fenced it"
		if r.Ended != 0 {
			r.State = api.IncidentOver
		}
		if m.touch(now, r); findCode(&r.Incident, api.LossFenceRace) == nil {
			m.evidence(now, r, api.IncidentEvidence{At: now.UnixMilli(), Node: m.node, Code: api.LossFenceRace,
				Text: r.Headline})
		}
	}
	for _, r := range m.open {
		mark(r)
	}
	for _, r := range m.lost {
		mark(r)
	}
}
