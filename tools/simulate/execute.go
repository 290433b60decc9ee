package simulate

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/compile"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/scalar"
	"github.com/holdfast-ha/holdfast/tools/outline"
	"github.com/holdfast-ha/holdfast/tools/output"
)

// After is what a CIB would be when the cluster has done everything that it would do now.
func After(doc *cibxml.Element, now time.Time) *cibxml.Element {
	silent := &text{out: &outline.Writer{W: io.Discard}, to: output.New(output.None, io.Discard, io.Discard)}
	r := sched.Schedule(sched.Input{Doc: doc, Now: now.Unix(), Zone: time.Local}, sched.Options{})
	x := &executor{fake: newFake(doc), out: silent, m: r.Model, now: now.Unix(), all: true}
	x.run(r.Transition.Walk())
	return x.fake.doc
}

// executor carries out a transition in its mind.
type executor struct {
	fake  *fake
	out   reporter
	m     *model.Model // to know resources by their names
	now   int64
	fails []string // RSC_TASK_INTERVAL@NODE=RC
	errs  []string

	// all keeps the results of probes that found nothing where nothing was known; only who reads the CIB afterwards can
	// tell. In a large cluster they are most of the results.
	all bool

	first   []int32 // where the steps that wait for an action begin in waiting, by the action's number
	waiting []int32
	missing []int32 // inputs that are not confirmed yet, by step
	done    []bool
	abort   int // priority below which nothing is started any more
}

// run carries out a transition until nothing more can be done. It reports whether that was all.
func (x *executor) run(w compile.Walk) bool {
	x.link(w)
	for fired := true; fired; {
		fired = false
		for i := range w.Len() {
			if x.done[i] || x.missing[i] > 0 {
				continue
			}
			a := w.Action(i)
			if a.Kind != graph.Pseudo && w.Priority(i) < x.abort {
				continue
			}
			if impossible(a) {
				// Pacemaker starts nothing real any more, and takes the transition for complete.
				x.done[i], x.abort = true, graph.Infinity
				continue
			}
			x.done[i], fired = true, true
			x.confirm(w, a.ID, x.do(a))
		}
	}
	for i := range w.Len() {
		if !x.done[i] && x.abort == 0 {
			return false
		}
	}
	return true
}

// link notes which steps wait for which action.
func (x *executor) link(w compile.Walk) {
	x.missing = make([]int32, w.Len())
	x.done = make([]bool, w.Len())
	last := 0
	for i := range w.Len() {
		last = max(last, w.ID(i))
		w.Inputs(i, func(id int) { x.missing[i]++; last = max(last, id) })
	}
	x.first = make([]int32, last+2)
	for i := range w.Len() {
		w.Inputs(i, func(id int) { x.first[id+1]++ })
	}
	for id := range last + 1 {
		x.first[id+1] += x.first[id]
	}
	x.waiting = make([]int32, x.first[last+1])
	next := slices.Clone(x.first)
	for i := range w.Len() {
		w.Inputs(i, func(id int) { x.waiting[next[id]] = int32(i); next[id]++ })
	}
}

// confirm tells the steps that wait for an action. A failed one only lets those go on that finish what was begun.
func (x *executor) confirm(w compile.Walk, id int, failed bool) {
	for _, i := range x.waiting[x.first[id]:x.first[id+1]] {
		if !failed || w.Priority(int(i)) == graph.Infinity {
			x.missing[i]--
		}
	}
}

// do carries out one action and reports whether it failed.
func (x *executor) do(a *graph.Action) (failed bool) {
	switch {
	case a.Kind == graph.Pseudo:
		x.out.pseudo(a.Key, a.Node)
	case a.Task == graph.TaskFence:
		op := a.Meta("stonith_action")
		x.out.fencing(a.Node, op)
		if !strings.EqualFold(op, "on") {
			x.fake.join(a.Node, false)
			x.fake.forget(a.Node)
		}
	case a.Kind == graph.Cluster:
		rsc := ""
		if a.Resource != nil {
			rsc = a.Resource.ID
		}
		x.out.cluster(a.Task, rsc, a.Node)
	default:
		return x.operation(a)
	}
	return false
}

// impossible reports whether there is nothing that could carry out the action: the probe of a group without valid
// members.
func impossible(a *graph.Action) bool {
	return a.Kind == graph.Resource && a.Task != graph.TaskFence && a.Task != "probe_again" && a.Resource != nil && a.Resource.Tag != "primitive"
}

// operation carries out an operation of a resource.
func (x *executor) operation(a *graph.Action) (failed bool) {
	if a.Task == "probe_again" || a.Resource == nil {
		return false
	}
	configured := a.Resource.ID
	name := configured
	if x.m.Resource(name) == nil && a.Resource.LongID != "" && x.m.Resource(a.Resource.LongID) != nil {
		name = a.Resource.LongID
	}
	if a.Task == graph.TaskDelete || a.Task == "meta-data" {
		x.out.operation(name, a.Task, a.Node, 0)
		return false
	}
	id := a.NodeUUID
	if a.Router != "" {
		id = a.Node
	}
	s := x.fake.node(a.Node, id)
	r := &result{task: a.Task, now: x.now, reason: "User-injected result"}
	r.intervalMs = scalar.Millis(param(a, "CRM_meta_interval"))
	r.target = scalar.MinInt(param(a, "CRM_meta_op_target_rc"), 0)
	r.rc = r.target
	x.out.operation(name, a.Task, a.Node, r.intervalMs)
	if match, rc, ok := x.wanted(name, configured, r, a.Node); ok {
		r.rc = rc
		x.out.pretending(a.ID, rc)
		x.abort = graph.Infinity
		failed = true
		fail(x.out, x.m, s, match, r)
	}
	if !x.all && !failed && r.foundNothing() && !s.knows(name, configured) {
		return false
	}
	h := s.history(name, configured, agent{a.Resource.Class, a.Resource.Provider, a.Resource.Type})
	r.params = params(a)
	r.anew = s.ambiguous[h.ID()]
	r.record(h, configured)
	return failed
}

// params are everything that an action is run with.
func params(a *graph.Action) map[string]string {
	out := make(map[string]string, len(a.Attrs)+len(a.Params))
	for _, p := range a.Attrs {
		out[p.Name] = p.Value
	}
	for _, p := range a.Params {
		out[p.Name] = p.Value
	}
	return out
}

// param is one of them.
func param(a *graph.Action, name string) string {
	for _, p := range a.Params {
		if p.Name == name {
			return p.Value
		}
	}
	return a.Attr(name)
}

// wanted reports whether an operation is to fail, under which name of the resource, and how.
func (x *executor) wanted(name, configured string, r *result, node string) (match string, rc int, ok bool) {
	for _, spec := range x.fails {
		for _, rsc := range []string{name, configured} {
			key := fmt.Sprintf("%s_%s_%d@%s=", rsc, r.task, r.intervalMs, node)
			if len(spec) < len(key) || !strings.EqualFold(spec[:len(key)], key) {
				continue
			}
			_, text, _ := strings.Cut(spec, "=")
			n, err := strconv.Atoi(strings.TrimSpace(text))
			if err != nil {
				x.errs = append(x.errs, fmt.Sprintf("Invalid failed operation '%s' specified. Result code must be integer", spec))
				break
			}
			return rsc, n, true
		}
	}
	return "", 0, false
}
