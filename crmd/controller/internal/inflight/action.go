package inflight

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// Action is an action that was dispatched, and whose result has not been reported.
type Action struct {
	Node, Task string
	Work       transition.Work
	// Order is what the node was sent. Of a fence it has only the key.
	Order api.Order
	// ID is the action's number in the transition with the number Transition, 0 if it belongs to none.
	ID, Transition int
	// Since is when the wait for the result began, zero if it begins with the next plan.
	Since time.Time
	// Outdated says that the running transition wants the same operation with other parameters. It waits for this one,
	// and a new plan dispatches the operation again.
	Outdated bool
	// Arrival is the migrate_from that has to follow a migrate_to.
	Arrival api.Order

	serial int // in the order of dispatch
}

// IsProbe reports whether the action is a monitor that does not recur.
func (a *Action) IsProbe() bool { return a.Task == "monitor" && a.Order.Interval == 0 }

// IsMigration reports whether the action is one half of a live migration.
func (a *Action) IsMigration() bool { return strings.HasPrefix(a.Task, "migrate_") }

// BelongsTo reports whether a transition waits for the action.
func (a *Action) BelongsTo(transition int) bool {
	return a != nil && a.ID != 0 && a.Transition == transition
}

// retry is what a node gets for an order that may have been lost. A start or a promotion is withdrawn, because it may
// be wrong by now.
func (a *Action) retry() api.Order {
	if o := a.Order; o.Kind == api.OrderOp && (o.Task == "start" || o.Task == "promote") {
		return api.Order{Kind: api.OrderWithdraw, Key: o.Key, Rsc: o.Rsc, Task: o.Task}
	}
	return a.Order
}

// describe returns the operation as the history and the scheduler know it.
func (a *Action) describe() lrm.InFlight {
	o := &a.Order
	key, _ := lrm.ParseKey(o.Key)
	return lrm.InFlight{Place: lrm.Place{Node: a.Node, Resource: o.Rsc}, Class: o.Class, Provider: o.Provider,
		Type: o.Type, Task: o.Task, Key: key, FeatureSet: o.FeatureSet,
		Digest:        lrm.Digest(lrm.DigestParams(o.Params, 0)),
		MigrateSource: o.Meta["migrate_source"], MigrateTarget: o.Meta["migrate_target"]}
}

// Unplanned returns the action for an order that no transition has.
func Unplanned(node string, o api.Order) Action {
	return Action{Node: node, Task: o.Task, Work: transition.ResourceWork(node, o.Rsc, o.Task, o.Meta), Order: o}
}

// NewLaunch prepares an operation of the running transition. waited is how long a job limit has delayed it.
func NewLaunch(c *cluster.State, a *graph.Action, waited time.Duration) Launch {
	o, node := NewOrder(c, a, waited), a.Node
	text := a.Key + " on " + node
	if waited > 0 {
		text += fmt.Sprintf(", after it waited %d ms for the throttle", waited.Milliseconds())
	}
	return Launch{Text: text,
		Action: Action{Node: node, Task: a.Task, Work: transition.WorkOf(a), ID: a.ID, Transition: c.Transition,
			Order: o},
		Began: &incident.Began{Key: o.Key, Task: a.Task, Resource: o.Rsc, Node: node, Waited: waited,
			Changes: o.Task != "monitor" && o.Task != graph.TaskNotify && o.Kind == api.OrderOp}}
}

// NewOrder returns what a node is sent for an operation of the running transition.
func NewOrder(c *cluster.State, a *graph.Action, waited time.Duration) api.Order {
	o := api.Order{Kind: api.OrderOp, Key: c.TransitionKey(a).String(), Rsc: a.Resource.ID, Class: a.Resource.Class,
		Provider: a.Resource.Provider, Type: a.Resource.Type, Task: a.Task, FeatureSet: c.FeatureSet, Ends: a.Ends,
		ShutdownLock: a.ShutdownLock, Waited: waited.Milliseconds(), OpParams: a.OpParams,
		Params: make(map[string]string), Meta: make(map[string]string)}
	for _, at := range slices.Concat(a.Attrs, a.Params) {
		if meta, ok := strings.CutPrefix(at.Name, "CRM_meta_"); ok {
			o.Meta[meta] = at.Value
		} else {
			o.Params[at.Name] = at.Value
		}
	}
	o.Interval, _ = strconv.ParseInt(o.Meta["interval"], 10, 64)
	o.Timeout, _ = strconv.ParseInt(o.Meta["timeout"], 10, 64)
	o.Delay, _ = strconv.ParseInt(o.Meta["start_delay"], 10, 64)
	switch a.Task {
	case graph.TaskCancel:
		o.Kind, o.Task = api.OrderCancel, o.Meta["operation"]
	case graph.TaskDelete:
		o.Kind = api.OrderDelete
	}
	return o
}
