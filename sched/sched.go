// Package sched is the scheduler. From a CIB and the time, it makes a plan of what the cluster has to do, with the reason
// for every decision.
package sched

import (
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/upgrade"
	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/compile"
	"github.com/holdfast-ha/holdfast/sched/constraint"
	"github.com/holdfast-ha/holdfast/sched/create"
	"github.com/holdfast-ha/holdfast/sched/history"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/opconf"
	"github.com/holdfast-ha/holdfast/sched/order"
	"github.com/holdfast-ha/holdfast/sched/place"
	"github.com/holdfast-ha/holdfast/sched/report"
	"github.com/holdfast-ha/holdfast/sched/score"
	"github.com/holdfast-ha/holdfast/sched/unpack"
)

// Input is everything on which the scheduler's decisions depend.
type Input struct {
	// Doc is the whole CIB. It is not changed.
	Doc *cibxml.Element
	// Now is the present time in seconds since the epoch. Zone is the time zone for date rules.
	Now  int64
	Zone *time.Location
	// Sanitized is set when the CIB is not from a running cluster, so that secret parameters may have been removed.
	Sanitized bool
}

// Options say what is recorded in addition to the plan.
type Options struct {
	Scores, Utilization bool
	Explain             bool
}

// Result is what the scheduler decided.
type Result struct {
	Model      *model.Model
	Assignment *place.Assignment
	Transition *compile.Transition
	Log        *report.Log
}

// Parse reads the cluster that a CIB describes. The model must not be changed.
func Parse(in Input) *model.Model { return parse(in, &report.Log{}) }

// Check finds the problems of a CIB, in the order in which the scheduler meets them. If the scheduler has to fence a node,
// that also counts as a possible problem of the configuration, as for Pacemaker's crm_verify. Orders that can never be kept
// do not count, because only this scheduler finds them and the exit status must be the same.
func Check(in Input) []report.Problem {
	log := &report.Log{}
	m := parse(in, log)
	r := Plan(m, in, Options{})
	log.Problems = append(log.Problems, r.Log.Problems...)
	for _, l := range Loops(m, in) {
		log.Error("Orders contradict each other, so that what is stopped will not start again: %s", l)
	}
	for _, c := range r.Transition.NodeChanges() {
		if c.Fence && c.Task != "on" && !c.Node.IsGuest() {
			log.ConfigWarning("Scheduling node %s for fencing", c.Node.Name)
		}
	}
	return log.Problems
}

func parse(in Input, log *report.Log) *model.Model {
	b := unpack.Configuration(unpack.Input{Doc: upgrade.Readable(in.Doc), Now: in.Now, Zone: in.Zone, Log: log})
	m := b.Model()
	conf := opconf.New(m, m.World)
	conf.Dated()
	history.Read(b, conf, unpack.Section(in.Doc, "status"))
	m.Recheck = m.World.Recheck
	return m
}

// Schedule decides what a cluster should do.
func Schedule(in Input, opt Options) *Result {
	return Plan(Parse(in), in, opt)
}

// Remarks returns the messages that are shown after a cluster has been read and before its status.
func Remarks(m *model.Model, in Input) []report.Shown {
	log := &report.Log{}
	begin(m, in, log)
	return log.Shown
}

// begin makes the actions that follow from the history of a cluster.
func begin(m *model.Model, in Input, log *report.Log) *action.Book {
	world := *m.World
	world.Log = log
	conf := opconf.New(m, &world)
	conf.Sanitized = in.Sanitized
	for _, c := range m.Compared {
		conf.DigestsOf(c.Rsc, c.Op, c.Node, "")
	}
	state := m.State.Clone()
	state.Log = log
	b := action.NewBook(m, state, conf, log)
	b.Replay(m.Requests)
	return b
}

// Plan decides what the cluster of a model has to do. Its log does not contain the Remarks again.
func Plan(m *model.Model, in Input, opt Options) *Result {
	r := plan(m, in, opt, nil)
	if !create.Begun(m) {
		return r
	}
	// Only the first run shows which operations are stopped, for whatever reason, and which continue.
	undone := create.UndoneBy(m, r.Transition.B)
	r = plan(m, in, opt, undone)
	// One that continues may have something restarted on which others depend.
	if more := create.AfterRestart(m, r.Transition.B, undone); len(more) > len(undone) {
		if more = create.UndoneBy(m, plan(m, in, opt, more).Transition.B); len(more) > len(undone) {
			r = plan(m, in, opt, more)
		}
	}
	return r
}

// plan makes one run. Unless undone is nil, operations that are in progress and continue become a part of the plan.
func plan(m *model.Model, in Input, opt Options, undone create.Undone) *Result {
	log := &report.Log{Explain: opt.Explain}
	b := begin(m, in, log)
	log.Shown = nil
	set := constraint.Read(b, unpack.Section(m.Doc, "constraints"))
	score.Apply(b, set)
	order.Imply(b, set)
	maker := create.New(b)
	maker.CompareHistory()
	back := create.Depart(b.S, m)
	a := place.All(b, set, place.Options{Scores: opt.Scores, Utilization: opt.Utilization})
	back()
	if undone != nil {
		maker.Resume(a, undone)
	}
	maker.All(a)
	maker.OrderRemotes()
	maker.FenceAndShutDown()
	solver := order.Solve(b, a)
	maker.Suspend()
	return &Result{Model: m, Assignment: a, Transition: compile.Build(solver, maker), Log: log}
}
