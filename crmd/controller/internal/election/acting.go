package election

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// pollInterval is how often the candidates ask for each other's raft log positions. If a log has changed since, none
// may lead, or two until one of them is Contested.
const pollInterval = 5 * time.Second

// positions are the raft log positions of the members of one view.
type positions struct {
	viewAt            time.Time
	known             map[string]Position
	grownAt           time.Time // when the last member answered for the first time
	askedAt, askAgain time.Time // zero until they are needed
	asksAll           bool      // this node is ahead of the shortlist
}

// chooseActingDC decides who leads a partition in which raft cannot elect a leader.
func (m *Machine) chooseActingDC(now time.Time) {
	candidates := m.listCandidates(now)
	if m.awaitsBoot(now) || len(candidates) == 0 || len(candidates) > 1 && m.awaitsPositions(now, candidates) {
		m.undecided = !m.next.IsZero()
		return
	}
	if len(candidates) > 1 {
		m.next = deadline.Earliest(m.next, m.positions.askAgain)
	}
	// A learner stands in for a voter whose crmd does not answer only without quorum, to apply no-quorum-policy.
	if m.c.View.Quorum.Quorate && !m.c.IsVoter(m.c.Node) && slices.ContainsFunc(candidates, m.isSilentVoter) {
		candidates = slices.DeleteFunc(candidates, func(name string) bool { return !m.c.IsVoter(name) })
	}
	if best := slices.MaxFunc(candidates, m.compareCandidates); best != m.c.Node {
		m.resign(best + " leads this partition")
		return
	}
	m.lead(now, true)
}

// maxShortlist is how many members every node of a large cluster compares itself with.
const maxShortlist = 7

// listCandidates returns the members that this node has to compare itself with. Any member can be the best, because
// logs that differ may name different voters. But one better member is enough to resign, so a node asks all members
// only if it is ahead of a shortlist. Otherwise a cluster that is too busy to elect a leader would connect every pair.
func (m *Machine) listCandidates(now time.Time) []string {
	all, p := m.c.View.ListMemberNames(), &m.positions
	if len(all) <= maxShortlist {
		return all
	}
	shortlist := slices.Clone(all)
	slices.SortStableFunc(shortlist, func(a, b string) int { return compareBools(m.c.IsVoter(b), m.c.IsVoter(a)) })
	shortlist = slices.DeleteFunc(shortlist[:maxShortlist], func(name string) bool { return name == m.c.Node })
	isAhead := !p.askedAt.IsZero()
	for _, name := range shortlist {
		if _, isKnown := p.known[name]; isKnown {
			isAhead = isAhead && m.compareCandidates(m.c.Node, name) > 0
		} else {
			isAhead = isAhead && (p.asksAll || !now.Before(p.askedAt.Add(m.timeouts.Position)))
		}
	}
	if isAhead && !p.asksAll {
		p.askedAt, p.askAgain = now, now
	}
	if p.asksAll = isAhead; isAhead {
		return all
	}
	return append(shortlist, m.c.Node)
}

// awaitsBoot reports whether this is a cold start, and the missing nodes may still be booting.
func (m *Machine) awaitsBoot(now time.Time) bool {
	missing := func(n api.ConfiguredNode) bool { return !m.c.View.Has(n.ID) && !m.IsGivenUp(n.Name) }
	if m.leads || m.everLed || !slices.ContainsFunc(m.c.View.Nodes, missing) {
		return false
	}
	due := m.positions.viewAt.Add(m.c.BootTimeout())
	if now.Before(due) {
		m.next = due
	} else if m.c.View.Quorum.Quorate {
		m.coldStart = m.positions.viewAt
	}
	return now.Before(due)
}

// awaitsPositions asks the other candidates, and reports whether an answer is still to come.
func (m *Machine) awaitsPositions(now time.Time, candidates []string) bool {
	p := &m.positions
	if p.askedAt.IsZero() {
		p.askedAt, p.known, p.askAgain = now, make(map[string]Position), time.Time{}
	}
	others := slices.DeleteFunc(slices.Clone(candidates), func(name string) bool { return name == m.c.Node })
	if !now.Before(p.askAgain) {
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

func (m *Machine) isSilentVoter(node string) bool {
	_, hasAnswered := m.readPosition(node)
	return !hasAnswered && m.c.IsVoter(node)
}

// compareCandidates prefers the longer log, then a node that can store it, then the newer configuration, then a voter,
// then the lower id.
func (m *Machine) compareCandidates(a, b string) int {
	x, _ := m.readPosition(a)
	y, _ := m.readPosition(b)
	return cmp.Or(cluster.ComparePositions(x.At, y.At), compareBools(!x.Volatile, !y.Volatile),
		compareApplied(x.Applied, y.Applied), compareBools(m.c.IsVoter(a), m.c.IsVoter(b)),
		cmp.Compare(m.c.NodeID(b), m.c.NodeID(a)))
}

// compareApplied orders nodes with equal logs. One of them may not have heard that its last entry is committed, and
// would plan without an acknowledged write. An older version ties with any, because it does not compare this either.
func compareApplied(a, b cib.Version) int {
	if a == (cib.Version{}) || b == (cib.Version{}) {
		return 0
	}
	return a.Compare(b)
}

func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// deadlockTimeout is how long voters that all answer may fail to elect a leader. After that their logs count as
// incompatible, as they can be after disks were restored.
const deadlockTimeout = 30 * time.Second

// CanElect reports whether more than half of the voters are members and have the raft log on their disks, as far as
// this acting DC knows. lostLog are members that have said otherwise when they joined.
func (m *Machine) CanElect(lostLog []string) bool {
	if p := m.positions; len(p.known) >= max(1, len(m.c.View.Members)-1) && m.c.Now.Sub(p.grownAt) >= deadlockTimeout {
		return false
	}
	able := 0
	for _, name := range m.c.Raft.Voters {
		p, isKnown := m.positions.known[name]
		lacksLog := slices.Contains(lostLog, name) || isKnown && (p.Volatile || p.At == api.LogPosition{})
		if m.c.Member(name) != nil && !lacksLog {
			able++
		}
	}
	return 2*able > len(m.c.Raft.Voters)
}

func (m *Machine) readPosition(node string) (p Position, isKnown bool) {
	if node == m.c.Node {
		return Position{Node: node, At: m.c.Raft.Last, Volatile: m.c.IsVolatile(node),
			Applied: cib.VersionOf(m.c.Config)}, true
	}
	p, isKnown = m.positions.known[node]
	return p, isKnown
}
