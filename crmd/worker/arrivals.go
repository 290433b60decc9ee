package worker

import "github.com/holdfast-ha/holdfast/cib/lrm"

// arrivals are the resources that may have been live-migrated to this node, whatever its history says.
type arrivals map[string]Started

// find returns how to probe a resource. An older DC does not say that, and a connection does not exist before its
// migrate_from.
func (a arrivals) find(rsc string) (s Started, ok bool) {
	s = a[rsc]
	return s, s.Class != "" && !lrm.IsConnectionAgent(s.Class, s.Provider, s.Type)
}
