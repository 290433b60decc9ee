package plan

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
)

// IsAsker reports whether this node is the one that asks the fence devices about a suspect: the first member that is
// heard and may use a device for it. A minority asks nothing, because it could not fence. So a switch that separates
// all nodes causes no requests.
func IsAsker(v *api.View, hasDevice func(member string) bool) bool {
	heard, all := 0, 0
	for _, m := range v.Members {
		if all += m.Votes; !v.IsSuspect(m.ID) {
			heard += m.Votes
		}
	}
	i := slices.IndexFunc(v.Members, func(m api.Member) bool { return !v.IsSuspect(m.ID) && hasDevice(m.Name) })
	return !v.Stale && v.Quorum.Quorate && 2*heard >= all && i >= 0 && v.Members[i].ID == v.Local
}

// ListLevels returns the devices of each fencing level of a target, nil if it has no levels.
func (f *Fencer) ListLevels(target string) (levels [][]string) {
	for _, l := range f.config.topology(target) {
		levels = append(levels, l.devices)
	}
	return levels
}
