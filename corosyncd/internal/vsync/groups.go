package vsync

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
)

// apply executes an ordered operation.
func (m *Machine) apply(op Operation) {
	p := op.Process
	if op.Kind == Multicast {
		i, _ := slices.BinarySearchFunc(m.processes, Process{p.Group, p.Node, 0}, compareProcesses)
		if i < len(m.processes) && m.processes[i].Group == p.Group && m.processes[i].Node == p.Node {
			m.out = append(m.out, Delivery{op})
		}
		return
	}
	before := len(m.processes)
	if m.processes = updateProcesses(m.processes, op); len(m.processes) != before {
		m.announce(op.Kind, []Process{p})
	}
}

// updateProcesses applies a join or a departure to a sorted list, in place.
func updateProcesses(list []Process, op Operation) []Process {
	i, found := slices.BinarySearchFunc(list, op.Process, compareProcesses)
	switch {
	case op.Kind == Join && !found:
		return slices.Insert(list, i, op.Process)
	case (op.Kind == Leave || op.Kind == ProcessDown) && found:
		return slices.Delete(list, i, i+1)
	}
	return list
}

// announce emits one GroupChange for each group in a sorted list.
func (m *Machine) announce(reason Kind, changed []Process) {
	for len(changed) > 0 {
		group := changed[0].Group
		same := membersOf(changed, group)
		m.out = append(m.out, GroupChange{group, reason, same, slices.Clone(m.Members(group))})
		changed = changed[len(same):]
	}
}

func membersOf(list []Process, g Group) []Process {
	first, _ := slices.BinarySearchFunc(list, Process{Group: g}, compareProcesses)
	end := first
	for end < len(list) && list[end].Group == g {
		end++
	}
	return list[first:end:end]
}

// splitProcesses separates the processes on the given nodes from the others.
func splitProcesses(list []Process, nodes []api.NodeID) (on, off []Process) {
	for _, p := range list {
		if slices.Contains(nodes, p.Node) {
			on = append(on, p)
		} else {
			off = append(off, p)
		}
	}
	return on, off
}
