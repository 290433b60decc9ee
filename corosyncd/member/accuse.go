package member

import "time"

// When several paths of one node fail, their grace periods end at different times. If the first one alone were
// reported, the node at its other end could be the one that has to leave. So heartbeats report all of them together.

// ReportsSilent says whether heartbeats report a node as silent, given the detector's finding.
func (m *Machine) ReportsSilent(i int, isSilent bool) bool {
	return isSilent && !m.withheld.Has(i) || m.seconded.Has(i) || m.Banned(i)
}

// alignReports decides which findings are withheld, and which members are reported early.
func (m *Machine) alignReports(now time.Time) {
	var withheld, seconded Set
	hasSuspect, members := false, m.listMembers()
	for i := range members.All() {
		switch p := &m.peers[i]; {
		case i == m.self:
		case !p.alive:
			if p.quiet.code == "" { // without evidence, this node's own receiver may be at fault
				withheld.Add(i)
			}
		case m.reborn(i) && now.Sub(p.aliveSince) < p.said.Grace: // it has not waited for the grace period
		case !p.accused.Has(m.self):
			seconded = seconded.union(m.blameBrokenPaths(i, members))
		}
		hasSuspect = hasSuspect || m.peers[i].suspect && m.peers[i].hasGrace
	}
	if !hasSuspect {
		withheld = Set{}
	}
	if seconded != m.seconded || withheld != m.withheld {
		m.seconded, m.withheld = seconded, withheld
		m.changed()
	}
}

// blameBrokenPaths takes sides where a member rejects others: the end to which this node has the worse path is at
// fault.
func (m *Machine) blameBrokenPaths(i int, members Set) (blamed Set) {
	for j := range m.peers[i].accused.union(m.listKeptOut(i)).And(members).All() {
		switch near, far := m.ratePath(i), m.ratePath(j); {
		case !m.peers[j].alive:
		case near.isClearlyWorse(far) && m.peers[i].accused.Has(j): // keeping a node out takes the consent of others
			blamed.Add(i)
		case far.isClearlyWorse(near):
			blamed.Add(j)
		}
	}
	return blamed
}

// PathState rates the recent round trips to a node that is heard, from the best to the worst.
type PathState int

const (
	HealthyPath  PathState = iota
	LossyPath              // heartbeats were lost or late
	DegradedPath           // a round trip has exceeded the token
)

// isClearlyWorse needs a margin, or in a lossy network the members would blame different ends and evict both.
func (s PathState) isClearlyWorse(other PathState) bool {
	return s == DegradedPath && other == HealthyPath
}

func (m *Machine) ratePath(i int) PathState {
	switch p := &m.peers[i]; {
	case p.said.Grace == 0 && !p.hasGrace: // all paths of a node time out together
		return HealthyPath
	case p.suspect:
		return DegradedPath
	default:
		return p.said.Path
	}
}
