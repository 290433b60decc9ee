package planner

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// protectedLoad is added to the load of a node that the administrator wants to win: more than any node can run.
const protectedLoad = 1 << 30

// computeLoad returns each node's weight in a fence race: 1 + priority for each active resource.
func computeLoad(m *model.Model, doc *cibxml.Element, now time.Time) map[string]int {
	load := make(map[string]int)
	for _, r := range m.All {
		if r.Kind != model.Primitive || r.FenceDevice {
			continue
		}
		for _, n := range m.State.Rsc(r).Running {
			load[n.Name] += 1 + max(0, r.Priority)
		}
	}
	for _, n := range listProtected(m, doc, now) {
		load[n.Name] += protectedLoad
	}
	return load
}

// listProtected returns the nodes whose fence the administrator has delayed, so that they win: by
// priority-fencing-delay, or else by a static delay of their devices.
func listProtected(m *model.Model, doc *cibxml.Element, now time.Time) []*model.Node {
	members := slices.DeleteFunc(slices.Clone(m.Nodes), func(n *model.Node) bool { return n.Kind != model.Member })
	if !slices.ContainsFunc(members, func(n *model.Node) bool { return m.State.Node(n).Unclean }) {
		return nil // there is no race, so the devices need not be read
	}
	if m.Options.PriorityDelay > 0 {
		if top := listHighest(members, func(n *model.Node) int { return m.State.Node(n).Priority }); top != nil {
			return top
		}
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
