package cib

import "github.com/holdfast-ha/holdfast/cib/cibxml"

// pairInOrder is the fast path of pairUp for a long list with few changes, such as a node's operation history.
// It succeeds if the children keep their order, none are both created and deleted, and each one that differs has an
// id of its own. The pairing is then that of solve, which would index every child several times.
func (p *pairing) pairInOrder() bool {
	differing := map[string]*cibxml.Element{} // by id; the new element, unless it was deleted
	note := func(e *cibxml.Element) bool {
		id := e.ID()
		_, twice := differing[id]
		differing[id] = e
		return e.Kind == cibxml.Tag && id != "" && !twice
	}
	for i, j := 0, 0; i < len(p.old) || j < len(p.new); {
		both, surplus := i < len(p.old) && j < len(p.new), len(p.new)-j-(len(p.old)-i)
		switch {
		case both && (p.old[i] == p.new[j] || p.old[i].Name == p.new[j].Name && p.old[i].ID() == p.new[j].ID()):
			if p.old[i] != p.new[j] && (!note(p.new[j]) || !p.staysOne(p.old[i], p.new[j])) {
				return false
			}
			p.toNew[i], p.toOld[j] = j, i
			i, j = i+1, j+1
		case surplus > 0 && note(p.new[j]):
			p.toOld[j] = -1
			j++
		case surplus < 0 && note(p.old[i]):
			p.toNew[i] = -1
			i++
		default:
			return false
		}
	}
	for j, e := range p.new {
		if i := p.toOld[j]; i < 0 || p.old[i] != e {
			continue
		}
		if id := e.ID(); e.Kind != cibxml.Tag || id == "" || differing[id] != nil {
			return false
		}
	}
	p.moved = make([]bool, len(p.new))
	return true
}
