package ophistory

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// unprobed are the resources that a node may be running although the status does not show them: its crmd has started
// them before it restarted, or their history was deleted.
type unprobed struct {
	resources map[string]*livestatus.Resource
	// rolesUnknown is set after a restart of the daemon, which reports starts but no promotions.
	rolesUnknown bool
}

func (m *Machine) addUnprobed(node string, r *livestatus.Resource) {
	u := m.unprobed[node]
	if u == nil || len(u.resources) == 0 {
		u = &unprobed{resources: make(map[string]*livestatus.Resource)}
		m.unprobed[node] = u
	}
	if u.resources[r.ID()] == nil {
		u.resources[r.ID()] = r
	}
}

// markProbed takes a node's report of a resource. A pending operation says nothing.
func (m *Machine) markProbed(node string, r *livestatus.Resource) {
	u := m.unprobed[node]
	if u != nil && u.resources[r.ID()] != nil && r.HasOp(func(op lrm.Op) bool { return op.Status != lrm.Pending }) {
		delete(u.resources, r.ID())
		m.out.Add(effect.Replan{Reason: "Resources were probed"}, effect.Abort{})
	}
}

// IsProbe reports whether an action is a monitor that does not recur.
func IsProbe(a *graph.Action) bool { return a.Resource != nil && transition.Class(a) == "probe" }

// canProbe reports whether a node is a member that has not been told to shut down.
func (m *Machine) canProbe(node string) bool {
	return m.members.Member(node) != nil && m.c.StatusOf(node).State().Expected != livestatus.Down
}

func (m *Machine) showRemoved() {
	var configured *catalogue
	for _, node := range slices.Sorted(maps.Keys(m.unprobed)) {
		u := m.unprobed[node]
		if m.members.Member(node) == nil {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(u.resources)) {
			if configured == nil {
				configured = newCatalogue(m.c.Effective())
			}
			switch shown := m.c.StatusOf(node).Resource(id); {
			case shown == u.resources[id] && configured.has(id) && m.canProbe(node): // it was added again
				m.c.EditStatus(node).DeleteResource(id)
			case shown == nil && !configured.has(id):
				m.c.EditStatus(node).SetResource(u.resources[id])
				m.out.Notef("removed", id, "%s was started on %s, but is no longer in the configuration", id, node)
			}
		}
	}
}

// catalogue finds the top-level resource of a primitive.
type catalogue struct {
	config  *effective.Config
	tops    map[string]*cibxml.Element
	bundles []string
}

func newCatalogue(config *effective.Config) *catalogue {
	c := &catalogue{config: config, tops: make(map[string]*cibxml.Element)}
	for top := range config.Section("resources").Tags() {
		if top.Name == "bundle" {
			c.bundles = append(c.bundles, top.ID())
		}
		top.Walk(func(e *cibxml.Element) bool {
			if e.IsTag("primitive") {
				c.tops[e.ID()] = top
				if guest := findGuestName(e); guest != "" {
					c.tops[guest] = e // its connection
				}
			}
			return !e.IsTag("primitive")
		})
	}
	return c
}

// findGuestName returns the guest node that runs in a primitive, "" if there is none.
func findGuestName(primitive *cibxml.Element) string {
	for set := range primitive.Tags("meta_attributes") {
		for nv := range set.Tags("nvpair") {
			if nv.Get("name") == "remote-node" {
				return nv.Get("value")
			}
		}
	}
	return ""
}

// has reports whether the configuration contains what the history knows under a name. Only instances of a globally
// unique clone have numbers there, so what has become one, or ceased to be one, is not probed under its old name.
func (c *catalogue) has(historyName string) bool {
	name, number, _ := strings.Cut(historyName, ":")
	top := c.tops[name]
	switch {
	case top == nil:
		return slices.ContainsFunc(c.bundles, func(id string) bool { return strings.HasPrefix(name, id+"-") })
	case top.Name == "bundle":
		return true
	case !c.config.Resource(top.ID()).IsGloballyUnique():
		return number == ""
	}
	instances, err := strconv.Atoi(c.config.Resource(top.ID()).Meta().Get("clone-max"))
	if err != nil {
		instances = len(slices.Collect(c.config.Section("nodes").Tags("node")))
	}
	n, err := strconv.Atoi(number)
	return err == nil && n < instances
}

// isPromotable reports whether a resource belongs to a promotable clone.
func (c *catalogue) isPromotable(historyName string) bool {
	top := c.tops[livestatus.TrimInstance(historyName)]
	return top != nil && c.config.Resource(top.ID()).IsPromotable()
}
