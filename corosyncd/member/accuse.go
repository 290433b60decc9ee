package member

// When several paths of one node fail, their grace periods end at different times. If the first one alone were
// reported, the node at its other end could be the one that has to leave. So heartbeats report all of them together.

// ReportsSilent says whether heartbeats report a node as silent, given the detector's finding.
func (m *Machine) ReportsSilent(i int, isSilent bool) bool {
	return isSilent && !m.withheld.Has(i) || m.seconded.Has(i) || m.Banned(i)
}

// alignReports decides which findings are withheld, and which suspects are reported early.
func (m *Machine) alignReports() {
	var suspects, accused, withheld Set
	for i := range m.view.All() {
		switch p := &m.peers[i]; {
		case i == m.self:
		case p.suspect && p.hasGrace:
			suspects.Add(i)
		case !p.alive && p.quiet.code == "": // without evidence, this node's own receiver may be at fault
			withheld.Add(i)
		case !p.accused.Has(m.self) && !m.reborn(i): // a restarted daemon has not waited for the grace period
			accused = accused.union(p.accused)
		}
	}
	if suspects.Empty() {
		withheld = Set{}
	}
	if seconded := suspects.And(accused); seconded != m.seconded || withheld != m.withheld {
		m.seconded, m.withheld = seconded, withheld
		m.changed()
	}
}
