package graph

import "slices"

// FindPrerequisites returns the ids of some actions and of all that they wait for, directly or not.
func (g *Graph) FindPrerequisites(actions []*Action) map[int]bool {
	if len(actions) == 0 {
		return nil
	}
	inputs, found := make(map[int][]*Action, len(g.Synapses)), make(map[int]bool)
	for _, s := range g.Synapses {
		inputs[s.Action.ID] = s.Inputs
	}
	for queue := slices.Clone(actions); len(queue) > 0; queue = queue[1:] {
		if id := queue[0].ID; !found[id] {
			found[id], queue = true, append(queue, inputs[id]...)
		}
	}
	return found
}

// FindFenced returns the nodes that the graph fences. Unfencing does not count.
func (g *Graph) FindFenced() map[string]bool {
	fenced := make(map[string]bool)
	for _, s := range g.Synapses {
		if a := s.Action; a.Task == TaskFence && a.Meta("stonith_action") != "on" {
			fenced[a.Node] = true
		}
	}
	return fenced
}
