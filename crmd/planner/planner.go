// Package planner runs the scheduler on a CIB and says why it decided what it decided. It also keeps what the scheduler
// was given, for crm_simulate and for support.
package planner

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Plan is what the scheduler makes of a CIB.
type Plan struct {
	Graph    *graph.Graph
	Notes    []api.Note
	Warnings []string // mistakes in the configuration that the scheduler survived
	// Load is each node's weight in a fence race. See computeLoad.
	Load map[string]int
	// Changes are what becomes of resources.
	Changes []incident.Change
	// Duplicates are the resources that are active on more nodes than allowed.
	Duplicates []incident.MultiplyActive
	// FenceReasons say why each node is fenced.
	FenceReasons map[string]string
	// Banned tells whether constraints keep a resource away from a node.
	Banned func(resource, node string) bool
	// Excluded tells whether location constraints alone keep a resource off a node. Failures, standby and colocations
	// do not count: they end the monitoring of a fence device, but not its use.
	Excluded func(resource, node string) bool
	// Managed tells whether the cluster would act on a resource that is active on a node.
	Managed func(resource, node string) bool
	// Unmanaged are the cluster nodes on which unmanaged resources are active.
	Unmanaged []string
	// Instances counts the instances of a resource that will be active, and how many of them will be promoted.
	Instances func(resource string) (active, promoted int)
	// RemoteNodes are the remote and guest nodes.
	RemoteNodes []controller.RemoteNode
	// LeaseSteps say by ticket what a remote node has to do when that is lost.
	LeaseSteps map[string][]api.LeaseStep
	// Relations say which decisions depend on the state of which resources.
	Relations controller.Relations
	// LeavesInactive and IsGain are those of controller.Planned.
	LeavesInactive, IsGain bool
	Err                    error
}

// Answer is the plan as the controller takes it.
func (p *Plan) Answer(run int) controller.Planned {
	return controller.Planned{Run: run, Graph: p.Graph, Load: p.Load, Changes: p.Changes, Duplicates: p.Duplicates,
		FenceReasons: p.FenceReasons, RemoteNodes: p.RemoteNodes, LeaseSteps: p.LeaseSteps, Relations: p.Relations,
		Unmanaged: p.Unmanaged, LeavesInactive: p.LeavesInactive, IsGain: p.IsGain, Err: p.Err}
}

// Planner runs the scheduler and remembers its last run.
type Planner struct {
	schedule func(doc *cibxml.Element, now time.Time) Plan
	inputs   *inputFiles
	log      *slog.Logger
	// explain says why; nil says nothing.
	explain func(doc *cibxml.Element, now time.Time, changes []incident.Change) []api.Note
	// recovery is what explaining has to wait for.
	recovery *recovery

	mu    sync.Mutex
	notes []api.Note      // of the last run that decided something
	doc   *cibxml.Element // of the last run
	at    time.Time
}

// New makes a planner that keeps the scheduler's inputs in a directory. schedule is package sched unless a test has its own.
func New(dir string, schedule func(doc *cibxml.Element, now time.Time) Plan, log *slog.Logger) *Planner {
	if schedule == nil {
		schedule = Schedule
	}
	r := &recovery{}
	return &Planner{schedule: schedule, explain: explain, log: log, recovery: r, inputs: openInputs(dir, log, r)}
}

// Run writes the scheduler's inputs to the disk until ctx ends, and then those that are left.
func (p *Planner) Run(ctx context.Context) { p.inputs.run(ctx) }

// Plan makes the plan that the controller asks for.
func (p *Planner) Plan(o controller.Plan) controller.Planned {
	now := time.Now()
	r := p.schedule(o.Doc, now)
	out := r.Answer(o.Run)
	if o.IsFollowUp && !r.IsGain { // the controller discards it
		return out
	}
	p.mu.Lock()
	p.doc, p.at = o.Doc, now
	if len(r.Notes) > 0 {
		p.notes = r.Notes
	}
	p.mu.Unlock()
	for _, w := range r.Warnings {
		p.log.Warn("the scheduler found a configuration error", "mistake", w)
	}
	if r.Graph != nil && len(r.Graph.Synapses) > 0 {
		out.Source = p.inputs.save(o.Doc, now)
	}
	return out
}

// Preview is what the cluster would do with a CIB now. Nothing follows from it.
func (p *Planner) Preview(doc *cibxml.Element) Plan { return p.schedule(doc, time.Now()) }

// Recovering announces work that brings resources back, until done is called. What only explains waits for it.
func (p *Planner) Recovering() (done func()) { return p.recovery.begin() }

// recoveryTail covers the work that follows the loss of a node or a fence, and that no task of this node announces.
const recoveryTail = 150 * time.Millisecond

// ExtendRecovery has diagnostics wait a moment longer.
func (p *Planner) ExtendRecovery() { time.AfterFunc(recoveryTail, p.recovery.begin()) }

// AwaitRecovery returns when diagnostics may use the CPU and the disk, after one second at the latest.
func (p *Planner) AwaitRecovery() { p.recovery.wait() }

// Notes are the reasons of the last run that decided something.
func (p *Planner) Notes() []api.Note {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.notes
}

// Reasons say why the last plan changes what it changes: the scores of the nodes for each of these resources. They
// take another run of the scheduler, which must not delay the first.
func (p *Planner) Reasons(changes []incident.Change) []api.Note {
	p.mu.Lock()
	doc, at := p.doc, p.at
	p.mu.Unlock()
	if p.explain == nil || doc == nil {
		return nil
	}
	p.recovery.wait()
	return p.explain(doc, at, changes)
}

// Keep saves a CIB among the scheduler's inputs and returns the name of its file. It does not wait for the disk.
func (p *Planner) Keep(doc *cibxml.Element) string { return p.inputs.save(doc, time.Now()) }

// Input is the content of a file that holds what the scheduler was given.
func (p *Planner) Input(file string) ([]byte, error) { return p.inputs.read(file) }
