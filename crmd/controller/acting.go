package controller

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// askPause is how often an acting DC asks the others how much of the log they have. Two of them may lead when one has
// got more of it since it was asked.
const askPause = 5 * time.Second

// actingDC chooses who leads a partition without a raft majority. wait is true while the choice cannot be made yet.
func (m *Machine) actingDC(now time.Time) (first string, wait bool) {
	r := &m.role
	if !r.leads && !r.wasLed && !m.complete() {
		// At a cold start, nodes that are still booting are waited for, as long as Pacemaker waits for a DC.
		if due := r.viewAt.Add(m.optionDuration("dc-deadtime", 20*time.Second)); now.Before(due) {
			r.next = due
			return "", true
		}
	}
	candidates := m.listCandidates()
	if len(candidates) == 0 {
		return "", true
	}
	if len(candidates) > 1 && r.askedAt.IsZero() {
		r.askedAt, r.progress, r.askAgain = now, make(map[string]Progress), time.Time{}
	}
	if len(candidates) > 1 && (r.askAgain.IsZero() || r.acting && !now.Before(r.askAgain)) {
		r.askAgain = now.Add(askPause)
		m.emit(AskProgress{slices.DeleteFunc(slices.Clone(candidates), func(n string) bool { return n == m.cfg.Node })})
	}
	if len(candidates) > 1 {
		due := r.askedAt.Add(m.cfg.Times.EnlistWait)
		for _, c := range candidates {
			if _, known := r.progress[c]; !known && c != m.cfg.Node && now.Before(due) {
				r.next = due
				return "", true
			}
		}
	}
	first = slices.MaxFunc(candidates, func(a, b string) int {
		// If the logs are equal, the node with the lower id leads, so it has to compare as larger.
		return cmp.Or(m.progressOf(a).compare(m.progressOf(b)), cmp.Compare(m.nodeID(b), m.nodeID(a)))
	})
	if first == m.cfg.Node && len(candidates) > 1 {
		r.next = deadline.Earliest(r.next, r.askAgain)
	}
	return first, false
}

// listCandidates returns the members that may become acting DC: the voters. A quorate partition without a voter is led
// by one of its other members, so that losing the only voter does not stop failover.
func (m *Machine) listCandidates() []string {
	var voters, all []string
	for _, x := range m.view.Members {
		all = append(all, x.Name)
		if slices.Contains(m.raft.Voters, x.Name) {
			voters = append(voters, x.Name)
		}
	}
	if len(voters) == 0 && m.view.Quorum.Quorate {
		return all
	}
	return voters
}

func (m *Machine) progressOf(node string) Progress {
	if node == m.cfg.Node {
		return m.raft.Last
	}
	return m.role.progress[node]
}
