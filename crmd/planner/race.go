package planner

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// protectedLoad is added to the load of a node that the administrator wants to win: more than any node can run.
const protectedLoad = 1 << 30

// placement is where a resource is active.
type placement struct {
	nodes []*model.Node
	role  model.Role
}

// computeLoad returns each node's weight in a fence race: 1 + priority for each active resource. While a member is
// unclean, that is what the nodes run. Otherwise it is the weight for the next race: what they run after the plan,
// because no other plan may follow. More than two online members do not need that.
func computeLoad(r *sched.Result, doc *cibxml.Element, now time.Time) map[string]int {
	m := r.Model
	members := slices.DeleteFunc(slices.Clone(m.Nodes), func(n *model.Node) bool { return n.Kind != model.Member })
	isRace := slices.ContainsFunc(members, func(n *model.Node) bool { return m.State.Node(n).Unclean })
	online := slices.DeleteFunc(slices.Clone(members), func(n *model.Node) bool { return !m.State.Node(n).Online })
	if !isRace && len(online) > 2 {
		return nil
	}
	var planned map[*model.Resource]placement
	if !isRace {
		planned = listPlannedPlacements(r)
	}
	locate := func(x *model.Resource) placement {
		if p, isChanged := planned[x]; isChanged {
			return p
		}
		return placement{m.State.Rsc(x).Running, m.State.Rsc(x).Role}
	}
	load := make(map[string]int)
	for _, x := range m.All {
		if x.Kind != model.Primitive || x.FenceDevice {
			continue
		}
		for _, n := range locate(x).nodes {
			load[n.Name] += 1 + max(0, x.Priority)
		}
	}
	for _, n := range listProtected(members, sumPriorities(m, locate), doc, now) {
		load[n.Name] += protectedLoad
	}
	return load
}

// listPlannedPlacements returns the new placement of each resource that the plan is able to change.
func listPlannedPlacements(r *sched.Result) map[*model.Resource]placement {
	planned := make(map[*model.Resource]placement)
	for _, c := range r.Transition.Changes() {
		switch {
		case c.Blocked:
		case c.Verb == "Stop" || c.To == nil:
			planned[c.Resource] = placement{role: model.Stopped}
		default:
			planned[c.Resource] = placement{[]*model.Node{c.To}, c.NextRole}
		}
	}
	return planned
}

// sumPriorities returns the nodes' priorities for priority-fencing-delay, nil if that is off. A promoted instance
// counts one more, and a guest's resources count for its host.
func sumPriorities(m *model.Model, locate func(*model.Resource) placement) map[*model.Node]int {
	if m.Options.PriorityDelay <= 0 {
		return nil
	}
	priorities := make(map[*model.Node]int)
	for _, x := range m.All {
		if x.Kind != model.Primitive || x.Priority == 0 {
			continue
		}
		p, priority := locate(x), x.Priority
		if p.role == model.Promoted {
			priority++
		}
		for _, n := range p.nodes {
			hosts := []*model.Node{n}
			if n.IsGuest() {
				hosts = locate(n.Connection.Container).nodes
			}
			for _, host := range hosts {
				priorities[host] += priority
			}
		}
	}
	return priorities
}

// listProtected returns the members whose fence the administrator has delayed, so that they win: by
// priority-fencing-delay, or else by a static delay of their devices.
func listProtected(members []*model.Node, priorities map[*model.Node]int, doc *cibxml.Element,
	now time.Time) []*model.Node {
	if top := listHighest(members, func(n *model.Node) int { return priorities[n] }); top != nil {
		return top
	}
	all := devices.Read(doc, now).Devices
	return listHighest(members, func(n *model.Node) int { return int(devices.StaticDelay(all, n.Name).Milliseconds()) })
}

// listHighest returns the nodes of the highest rank, nil if all have the same.
func listHighest(nodes []*model.Node, rank func(*model.Node) int) (top []*model.Node) {
	highest := 0
	for _, n := range nodes {
		if r := rank(n); top == nil || r > highest {
			top, highest = []*model.Node{n}, r
		} else if r == highest {
			top = append(top, n)
		}
	}
	if len(top) == len(nodes) {
		return nil
	}
	return top
}
