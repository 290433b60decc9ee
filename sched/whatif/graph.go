package whatif

import (
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// steps are the actions of a plan with their dependencies. All indexes are those of Transition.Steps.
type steps struct {
	actions []*action.Action
	graph   *graph.Graph
	inputs  [][]int
	// dangling marks the steps that wait for an action which is not in the graph, because it cannot be carried out.
	dangling []bool
}

func newSteps(d *Decision) *steps {
	s := &steps{actions: d.Transition.Steps, graph: d.Transition.Graph(0)}
	index := map[int]int{}
	for i, x := range s.graph.Synapses {
		index[x.Action.ID] = i
	}
	s.inputs, s.dangling = make([][]int, len(s.actions)), make([]bool, len(s.actions))
	for i, x := range s.graph.Synapses {
		for _, in := range x.Inputs {
			if j, ok := index[in.ID]; ok {
				s.inputs[i] = append(s.inputs[i], j)
			} else if !isOnlySerialized(s.actions[i], in.ID) {
				s.dangling[i] = true
			}
		}
	}
	return s
}

// isOnlySerialized reports whether an action merely must not overlap another one. crmd does not wait for that one if
// it will not come.
func isOnlySerialized(a *action.Action, other int) bool {
	return slices.ContainsFunc(a.Before, func(l action.Link) bool {
		return l.Kept && l.Action.ID == other && l.Flags&^action.Then == action.Serialized
	})
}

// fenceTarget is the node that a step fences, "" for any other step.
func (s *steps) fenceTarget(i int) string {
	if a := s.graph.Synapses[i].Action; a.Task == graph.TaskFence && a.Meta("stonith_action") != "on" {
		return a.Node
	}
	return ""
}

// finishTimes returns for each step the longest path up to its end. A step in a cycle counts once.
func (s *steps) finishTimes(takes func(i int) time.Duration) []time.Duration {
	ends, seen := make([]time.Duration, len(s.inputs)), make([]bool, len(s.inputs))
	var visit func(i int) time.Duration
	visit = func(i int) time.Duration {
		if !seen[i] {
			seen[i] = true
			var begin time.Duration
			for _, j := range s.inputs[i] {
				begin = max(begin, visit(j))
			}
			ends[i] = begin + takes(i)
		}
		return ends[i]
	}
	for i := range s.inputs {
		visit(i)
	}
	return ends
}

// waitFor reports for each step whether it is the fence of a node or waits for it.
func (s *steps) waitFor(node string) []bool {
	return s.dependOn(func(i int) bool { return s.fenceTarget(i) == node })
}

// dependOn reports for each step whether it is one of some steps, or waits for one.
func (s *steps) dependOn(some func(i int) bool) []bool {
	waits := make([]bool, len(s.inputs))
	for i, end := range s.finishTimes(func(i int) time.Duration {
		if some(i) {
			return 1
		}
		return 0
	}) {
		waits[i] = end > 0
	}
	return waits
}

// recoveryTimes returns how long the plan takes until its last fence, start or promotion: with the last durations
// that the history has, and with the timeouts.
func (s *steps) recoveryTimes(last durations, fence func(string) time.Duration) (expected, limit time.Duration) {
	longest := func(takes func(i int) time.Duration) (end time.Duration) {
		for i, at := range s.finishTimes(takes) {
			if s.fenceTarget(i) != "" || slices.Contains([]string{"start", "promote"}, s.actions[i].Task) {
				end = max(end, at)
			}
		}
		return end
	}
	runs := func(i int) bool { return s.actions[i].Rsc != nil && s.graph.Synapses[i].Action.Kind != graph.Pseudo }
	expected = longest(func(i int) time.Duration {
		if node := s.fenceTarget(i); node != "" {
			return fence(node)
		} else if runs(i) {
			return last[operation{s.actions[i].Rsc.XMLID, s.actions[i].Task}]
		}
		return 0
	})
	limit = longest(func(i int) time.Duration {
		if node := s.fenceTarget(i); node != "" {
			return max(fence(node), time.Duration(s.graph.StonithTimeoutMs)*time.Millisecond)
		} else if runs(i) {
			return parseMillis(s.graph.Synapses[i].Action.Meta("timeout"))
		}
		return 0
	})
	return expected, limit
}

func (s *steps) listUnmeasured(last durations) (ids []string) {
	for _, a := range s.actions {
		isService := a.Rsc != nil && a.Rsc.Kind == model.Primitive && !a.Rsc.FenceDevice
		if !isService || a.Task != "start" && a.Task != "promote" {
			continue
		}
		if _, isKnown := last[operation{a.Rsc.XMLID, a.Task}]; !isKnown {
			ids = addOnce(ids, a.Rsc.XMLID)
		}
	}
	return ids
}

type operation struct{ resource, task string }

type durations map[operation]time.Duration

// lastDurations are the longest execution times of the successful operations in the history.
func lastDurations(m *model.Model) durations {
	out := durations{}
	for _, n := range m.Nodes {
		for _, h := range n.Records {
			for _, o := range h.Ops {
				if h.Rsc != nil && o.IntervalMs == 0 && o.RC == 0 {
					key := operation{h.Rsc.XMLID, o.Task}
					out[key] = max(out[key], parseMillis(o.XML.Get("exec-time")))
				}
			}
		}
	}
	return out
}

func parseMillis(text string) time.Duration {
	ms, _ := strconv.ParseInt(text, 10, 64) // 0 where it is not recorded
	return time.Duration(max(ms, 0)) * time.Millisecond
}
