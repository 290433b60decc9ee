package attrs

import "github.com/holdfast-ha/holdfast/api"

// SetMembers names the incarnations to which the members' values belong from now on. That includes the present
// values, which outlast a restart of corosyncd.
func (a *Attrs) SetMembers(members []api.Member) {
	old := a.incarnations
	a.incarnations = make(map[string]api.Incarnation, len(members))
	for _, x := range members {
		a.incarnations[x.Name] = x.Incarnation
		if old[x.Name] == x.Incarnation {
			continue
		}
		for _, at := range a.byName {
			if e := at.values[x.Name]; e != nil {
				e.Incarnation = x.Incarnation
			}
		}
	}
}
