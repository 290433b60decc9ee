package attrs

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// These attributes record that a node was unfenced, and with which devices. Without them, the scheduler unfences it
// again and restarts its resources.
const (
	Unfenced      = "#node-unfenced"
	DigestsAll    = "#digests-all"
	DigestsSecure = "#digests-secure"
)

// Shutdown asks the DC to stop a node's resources, and then its daemons.
const Shutdown = "shutdown"

// NewInitialEntries returns what a node starts with after a boot or a clean shutdown: the deletion of its shutdown
// request. A peer may still hold that request, and cannot tell that it is stale if an older version has sent or stored
// it. The node repeats the deletion to every member, where it wins as the newer value.
func NewInitialEntries(now time.Time, node string) []Entry {
	return []Entry{{Name: Shutdown, Node: node, Deleted: true, Version: Version{readCounter(now), node}}}
}

// IsUnfencing reports whether an entry is part of that record.
func (e Entry) IsUnfencing() bool {
	return e.Name == Unfenced || e.Name == DigestsAll || e.Name == DigestsSecure
}

func (a *Attrs) isOwnUnfencing(e Entry) bool { return e.Node == a.local && e.IsUnfencing() }

// SetMembers names the incarnations to which the members' values belong from now on. That includes the present
// values, which outlast a restart of corosyncd. One exception is this node's record of unfencing: only its peers can
// tell whether it was fenced in between, and they send the record back if it was not. The other is a shutdown request,
// which only its node can renew.
func (a *Attrs) SetMembers(members []api.Member) {
	old := a.incarnations
	a.incarnations = make(map[string]api.Incarnation, len(members))
	for _, x := range members {
		a.incarnations[x.Name] = x.Incarnation
		if old[x.Name] == x.Incarnation {
			continue
		}
		for name, at := range a.byName {
			switch e := at.values[x.Name]; {
			case e == nil || e.Incarnation == x.Incarnation || name == Shutdown && e.Incarnation != 0:
			case a.isOwnUnfencing(*e):
				a.drop(name, x.Name)
			default:
				e.Incarnation = x.Incarnation
			}
		}
	}
}
