package transition

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Work identifies what an action does, and on which node. If two plans want the same thing, the Work is the same, although
// the numbers of the actions and of a clone's anonymous instances may differ.
type Work struct {
	Node     string
	Resource string // the name in the history; "" for cluster actions
	Task     string
	// Detail distinguishes works of the same task: the interval of a monitor, the subject of a notification, the key of a
	// cluster action.
	Detail string
}

// WorkOf returns the work of an action.
func WorkOf(a *graph.Action) Work {
	w := Work{Node: a.Node, Task: a.Task, Detail: a.Key}
	if a.Resource == nil {
		return w
	}
	meta := make(map[string]string)
	for _, at := range a.Attrs {
		if name, ok := strings.CutPrefix(at.Name, "CRM_meta_"); ok {
			meta[name] = at.Value
		}
	}
	return ResourceWork(w.Node, a.Resource.ID, a.Task, meta)
}

// ResourceWork returns the work of an operation with these meta attributes.
func ResourceWork(node, rsc, task string, meta map[string]string) Work {
	w := Work{Node: node, Resource: rsc, Task: task}
	switch task {
	case graph.TaskNotify:
		var said []string
		for name, value := range meta {
			if strings.HasPrefix(name, "notify_") {
				said = append(said, name+"="+value)
			}
		}
		slices.Sort(said)
		w.Detail = strings.Join(said, "\n")
	default:
		w.Detail = meta["operation"] + "/" + interval(meta["interval"])
	}
	return w
}

func interval(ms string) string {
	if ms == "0" {
		return ""
	}
	return ms
}

// adopt marks the actions as started whose work is already in flight. Their notifications count as sent.
func (e *Engine) adopt(inFlight []Work, now time.Time) {
	running := make(map[Work]bool, len(inFlight))
	for _, w := range inFlight {
		running[w] = true
	}
	if len(running) == 0 {
		return
	}
	for _, s := range e.synapses {
		if a := s.Action; a.Kind != graph.Pseudo && running[WorkOf(a)] && !e.begunAnew(s) {
			e.begin(now, s)
		}
	}
	for _, s := range e.synapses {
		if s.state == waiting && (e.announced(s) || e.tooLate(s)) {
			e.confirm(s)
		}
	}
}

// AdoptUndone makes a stop or demotion wait for the start or promotion in flight that it undoes, and adopts that. In
// the node's queue, it could not be withdrawn if its cause ended first. Only a connection's stop cancels its start.
// Call it before the first Step.
func (e *Engine) AdoptUndone(inFlight []Work, now time.Time) {
	unplanned := make(map[Work]bool)
	for _, w := range inFlight {
		unplanned[w] = true
	}
	for _, s := range e.inFlight {
		delete(unplanned, WorkOf(s.Action))
	}
	added := make(map[Work]int)
	for _, s := range e.synapses {
		if s.state != waiting || !ends(s.Action) || s.Action.Resource == nil || ofDevice(s.Action) {
			continue
		}
		for _, task := range []string{"start", "promote"} {
			w := ResourceWork(s.Action.Node, s.Action.Resource.ID, task, nil)
			if !unplanned[w] {
				continue
			}
			if added[w] == 0 {
				id := -1 - len(added) // the graph has no negative ones
				first := &synapse{index: len(e.synapses),
					Synapse: &graph.Synapse{Action: deriveAction(s.Action, id, task)}}
				added[w], e.byAction[id], e.synapses = id, first, append(e.synapses, first)
				e.begin(now, first)
			}
			s.missing++
			e.dependents[added[w]] = append(e.dependents[added[w]], s)
		}
	}
}

// deriveAction returns another operation of the same instance. Its real timeout is set with Prolong.
func deriveAction(from *graph.Action, id int, task string) *graph.Action {
	a := *from
	a.ID, a.Task, a.Key, a.InternalKey = id, task, lrm.OpKey(a.Resource.ID, task, 0), ""
	return &a
}

// begunAnew reports whether an action comes after its resource was stopped on the same node. Work of the same name that is
// in flight was then started before that stop, and is not this action's. Any other change of state also ends a monitor.
func (e *Engine) begunAnew(s *synapse) bool {
	a := s.Action
	if a.Resource == nil || ends(a) {
		return false
	}
	seen := make(map[int]bool)
	for next := slices.Clone(s.Inputs); len(next) > 0; {
		in := next[len(next)-1]
		next = next[:len(next)-1]
		if seen[in.ID] {
			continue
		}
		seen[in.ID] = true
		if supersedes(in, a) && in.Node == a.Node && in.Resource != nil && in.Resource.ID == a.Resource.ID {
			return true
		}
		if before := e.byAction[in.ID]; before != nil {
			next = append(next, before.Inputs...)
		}
	}
	return false
}

func supersedes(first, then *graph.Action) bool {
	return ends(first) || Class(then) == "monitor" && first.Kind == graph.Resource &&
		!slices.Contains([]string{"monitor", graph.TaskNotify, graph.TaskCancel}, first.Task)
}

func ends(a *graph.Action) bool {
	return a.Kind != graph.Pseudo && (a.Task == "stop" || a.Task == "demote")
}

// Adopted lists the actions that were already in flight when the graph was started, and that it waits for.
func (e *Engine) Adopted() []*graph.Action { return e.Pending() }

// Leave keeps actions of resources, fences and the shutdown of nodes from starting, because the graph was made without
// something that is known now, or will be soon. They may be done already, or not be needed.
func (e *Engine) Leave(outdated func(a *graph.Action) bool) {
	e.requeue()
	for _, s := range e.synapses {
		a := s.Action
		isDeferrable := a.Resource != nil || a.Task == graph.TaskShutdown || a.Task == graph.TaskFence
		if s.state == waiting && a.Kind != graph.Pseudo && isDeferrable && outdated(a) {
			s.outdated, s.deferred, e.hasOutdated = true, true, true
		}
	}
}

// ListWaiting returns the actions that have not begun.
func (e *Engine) ListWaiting() (actions []*graph.Action) {
	for _, s := range e.synapses {
		if s.state == waiting {
			actions = append(actions, s.Action)
		}
	}
	return actions
}

// Yield ends a transition for which another one is planned. Only the notifications still start that what is in flight, or has just
// ended, has to be followed by; no limit keeps them back.
func (e *Engine) Yield() {
	e.limits = Limits{}
	e.requeue()
	for _, s := range e.synapses {
		if s.state == waiting && s.Action.Kind != graph.Pseudo && (s.Action.Task != graph.TaskNotify || s.Action.Meta("notify_type") != "post") {
			s.outdated, e.hasOutdated = true, true
		}
	}
}
