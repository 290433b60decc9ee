package worker

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// Reset asks for the machine to be reset, because a resource has outlived its ticket and cannot be stopped.
type Reset struct{ Rsc string }

func (Reset) output() {}

// Expiry carries out the steps of expired leases on a remote node that no DC reaches. The zero value has begun none.
type Expiry struct{ begun map[begunStep]bool }

type begunStep struct{ rsc, task string }

// defaultStepTimeout, in ms, is for a resource that only a probe has found.
const defaultStepTimeout = 20000

// Advance begins the steps of the lowest stage that has not ended. It has to be called again after each result.
// isDone says that no result is to come.
func (e *Expiry) Advance(w *Worker, steps []api.LeaseStep) (out []Output, isDone bool) {
	if len(steps) == 0 {
		return nil, true
	}
	active := make(map[string][]*run)
	for _, rsc := range slices.Sorted(maps.Keys(w.runs)) {
		if name, _, _ := strings.Cut(rsc, ":"); !w.neverRanHere(rsc) {
			active[name] = append(active[name], w.runs[rsc])
		}
	}
	byStage := func(a, b api.LeaseStep) int { return cmp.Compare(a.Stage, b.Stage) }
	openStage, isDone := -1, true
	for _, step := range slices.SortedStableFunc(slices.Values(steps), byStage) {
		if openStage >= 0 && step.Stage > openStage {
			break
		}
		for _, l := range active[step.Resource] {
			task := e.chooseTask(w, l, step)
			switch {
			case w.isChanging(l.Resource):
				isDone = false
			case task == "":
				continue
			case !e.begun[begunStep{l.Resource, task}]:
				out, isDone = append(out, e.begin(w, l, task)...), false
			case step.Resets:
				return []Output{Reset{l.Resource}}, true
			}
			openStage = step.Stage
		}
	}
	return out, isDone
}

// chooseTask returns what a step still has to do. A failed demotion is followed by a stop.
func (e *Expiry) chooseTask(w *Worker, l *run, step api.LeaseStep) string {
	mayBePromoted := !w.hist.Answered(l.Resource) || w.hist.Promoted(l.Resource) || l.Unfinished != ""
	switch {
	case step.Task == "demote" && !mayBePromoted:
		return ""
	case e.begun[begunStep{l.Resource, "demote"}]:
		return "stop"
	}
	return step.Task
}

func (e *Expiry) begin(w *Worker, l *run, task string) []Output {
	if e.begun == nil {
		e.begun = make(map[begunStep]bool)
	}
	e.begun[begunStep{l.Resource, task}] = true
	w.ownOrders++
	key := lrm.Key{Action: w.ownOrders, Transition: -1, UUID: lrm.NoUUID}
	timeout := cmp.Or(l.Timeouts[task], defaultStepTimeout)
	return w.op(api.Order{Kind: api.OrderOp, Key: key.String(), Rsc: l.Resource, Class: l.Class, Provider: l.Provider,
		Type: l.Type, Task: task, Params: l.Params, Timeout: timeout, FeatureSet: cib.FeatureSet,
		Meta: map[string]string{"timeout": strconv.FormatInt(timeout, 10)}})
}
