package election

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// pollInterval is how often an acting DC asks for the others' raft log positions. Two may lead if one's log has grown
// since it was asked.
const pollInterval = 5 * time.Second

// positions are the raft log positions of the members of one view.
type positions struct {
	viewAt            time.Time
	known             map[string]api.LogPosition
	askedAt, askAgain time.Time // zero until they are needed
}

// chooseActingDC decides who leads a partition in which raft cannot elect a leader.
func (m *Machine) chooseActingDC(now time.Time) {
	candidates := m.listCandidates()
	if m.awaitsBoot(now) || len(candidates) == 0 || len(candidates) > 1 && m.awaitsPositions(now, candidates) {
		m.undecided = !m.next.IsZero()
		return
	}
	if slices.ContainsFunc(candidates, m.isAnsweringVoter) {
		candidates = slices.DeleteFunc(candidates, func(name string) bool { return !m.c.IsVoter(name) })
	}
	best := slices.MaxFunc(candidates, func(a, b string) int { // of equal logs, the lower id wins
		return cmp.Or(cluster.ComparePositions(m.positionOf(a), m.positionOf(b)),
			cmp.Compare(m.c.NodeID(b), m.c.NodeID(a)))
	})
	if best != m.c.Node {
		m.resign(best + " leads this partition")
		return
	}
	if len(candidates) > 1 {
		m.next = deadline.Earliest(m.next, m.positions.askAgain)
	}
	m.lead(now, true)
}

// awaitsBoot reports whether this is a cold start, and the missing nodes may still be booting.
func (m *Machine) awaitsBoot(now time.Time) bool {
	missing := func(n api.ConfiguredNode) bool { return !m.c.View.Has(n.ID) }
	if m.leads || m.everLed || !slices.ContainsFunc(m.c.View.Nodes, missing) {
		return false
	}
	due := m.positions.viewAt.Add(m.c.BootTimeout())
	if now.Before(due) {
		m.next = due
	}
	return now.Before(due)
}

// awaitsPositions asks the other candidates, and reports whether an answer is still to come.
func (m *Machine) awaitsPositions(now time.Time, candidates []string) bool {
	p := &m.positions
	if p.askedAt.IsZero() {
		p.askedAt, p.known, p.askAgain = now, make(map[string]api.LogPosition), time.Time{}
	}
	others := slices.DeleteFunc(slices.Clone(candidates), func(name string) bool { return name == m.c.Node })
	if p.askAgain.IsZero() || m.acting && !now.Before(p.askAgain) {
		p.askAgain = now.Add(pollInterval)
		m.out.Add(AskPositions{others})
	}
	due := p.askedAt.Add(m.timeouts.Position)
	for _, name := range others {
		if _, known := p.known[name]; !known && now.Before(due) {
			m.next = due
			return true
		}
	}
	return false
}

// listCandidates returns the members that may become acting DC: the voters or, if there is none, the learners. Without
// quorum a learner also stands in for voters whose crmd does not answer, because some DC must apply no-quorum-policy.
func (m *Machine) listCandidates() []string {
	var voters, all []string
	for _, x := range m.c.View.Members {
		if all = append(all, x.Name); m.c.IsVoter(x.Name) {
			voters = append(voters, x.Name)
		}
	}
	if len(voters) == 0 || !m.c.View.Quorum.Quorate && !m.c.IsVoter(m.c.Node) {
		return all
	}
	return voters
}

func (m *Machine) isAnsweringVoter(node string) bool {
	_, hasAnswered := m.positions.known[node]
	return hasAnswered && m.c.IsVoter(node)
}

func (m *Machine) positionOf(node string) api.LogPosition {
	if node == m.c.Node {
		return m.c.Raft.Last
	}
	return m.positions.known[node]
}
