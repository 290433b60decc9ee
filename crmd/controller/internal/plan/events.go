package plan

import (
	"time"

	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/evidence"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Input is an event for the machine.
type Input interface{ input() }

type (
	// Reset drops the transition, because the DC has changed.
	Reset struct{}
	// Replan asks for a new plan. Of several reasons, the first is shown.
	Replan effect.Replan
	// Trigger records an event that may explain the next plan. Triggers are dropped when the cluster is idle.
	Trigger effect.Trigger
	// Advance aborts the running transition if a new plan is needed, and otherwise dispatches what may start.
	Advance struct{}
	// Wake lets the timers expire. Due follows if a plan is needed.
	Wake struct{}
	// Settled answers Due: whether enough is known of the members and, if not, until when at most the plan waits.
	Settled struct {
		OK    bool
		Until time.Time
	}
	// Scheduled is the scheduler's answer to Schedule. Accepted follows, unless it is outdated.
	Scheduled struct {
		Run   int
		Graph *graph.Graph
		Err   error
		// Source is the file with the scheduler's input.
		Source       string
		Changes      []incident.Change
		Duplicates   []incident.MultiplyActive
		Load         map[string]int
		FenceReasons map[string]string
		Relations    evidence.Relations
		// Unmanaged are the nodes on which unmanaged resources are active.
		Unmanaged              []string
		LeavesInactive, IsGain bool
	}
	// Load follows Accepted, and makes the transition. Loaded follows.
	Load struct{ Scheduled }
	// Filter follows Loaded, once the in-flight actions are adopted.
	Filter struct{}
	// Start follows Filter, and dispatches the first actions.
	Start struct{}
	// Done is the result of an action of the running transition.
	Done effect.Done
	// Result is the result of any operation.
	Result inflight.Judged
	// Prolonged says that an in-flight action has a new timeout.
	Prolonged struct{}
	// NodeLost fails the actions on a node.
	NodeLost struct{ Node string }
	// NodeLeft is a clean shutdown. It aborts only a transition that needs the node.
	NodeLeft struct{ Node string }
	// Fenced says that the fence of a node is confirmed.
	Fenced struct{ Node string }
	// Joined says that a node takes actions again.
	Joined struct{ Node string }
	// ReportIdle tells the incident log if there is nothing left to do.
	ReportIdle struct{}
)

type (
	// Due says that a plan is needed, and that the scheduler is free.
	Due struct{}
	// Superseded hands over a transition that still has actions in flight.
	Superseded struct{ Engine *transition.Engine }
	// Schedule asks for a run of the scheduler.
	Schedule struct {
		Run             int
		NoLiveMigration bool
		IsFollowUp      bool
	}
	// Accepted says that a plan is going to be carried out.
	Accepted struct{ Scheduled }
	// Loaded has the actions of the new transition that are already in flight.
	Loaded struct{ Adopted []*graph.Action }
	// Run asks for an action to be carried out.
	Run transition.Run
	// Expired is an action without a result.
	Expired transition.Expired
	// Finished ends the transition. It returns as an input, after the outputs before it have taken effect.
	Finished transition.Finished
)

func (Reset) input()      {}
func (Replan) input()     {}
func (Trigger) input()    {}
func (Advance) input()    {}
func (Wake) input()       {}
func (Settled) input()    {}
func (Scheduled) input()  {}
func (Load) input()       {}
func (Filter) input()     {}
func (Start) input()      {}
func (Done) input()       {}
func (Result) input()     {}
func (Prolonged) input()  {}
func (NodeLost) input()   {}
func (NodeLeft) input()   {}
func (Fenced) input()     {}
func (Joined) input()     {}
func (ReportIdle) input() {}
func (Finished) input()   {}

func (Due) Effect()        {}
func (Superseded) Effect() {}
func (Schedule) Effect()   {}
func (Accepted) Effect()   {}
func (Loaded) Effect()     {}
func (Run) Effect()        {}
func (Expired) Effect()    {}
func (Finished) Effect()   {}
