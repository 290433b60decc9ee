// Package worker is the part of the cluster resource manager that serves the DC on each node. It takes orders from the DC,
// keeps the operation history, and reports what has happened.
package worker

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/history"
)

// Output is something that the owner of the worker has to do, in order.
type Output interface{ output() }

// Submit runs the operation of an order on this node. Secrets are the values of parameters that are kept out of the CIB, if
// they are known since the resource was started.
type Submit struct {
	Order   api.Order
	Secrets map[string]string
}

// Cancel ends a recurring operation. The executor then reports it as cancelled, or says that there is none.
type Cancel struct {
	Rsc, Task string
	Interval  int64
}

// Unregister removes everything that the executor has for a resource.
type Unregister struct{ Rsc string }

// Leave ends this node's membership, after its resources were stopped.
type Leave struct{}

func (Submit) output()     {}
func (Cancel) output()     {}
func (Unregister) output() {}
func (Leave) output()      {}

// Result is what the executor reports of a submitted order.
type Result struct {
	Order      api.Order
	CallID     int
	Status     lrm.Status
	RC         lrm.RC
	ExitReason string
	Output     string
	// LastChange is in seconds since the epoch, ExecMs and QueueMs in milliseconds.
	LastChange      int64
	ExecMs, QueueMs int64
	// Again is set for a later run of a recurring operation, whose result has changed.
	Again bool
	Agent history.Parameters
	// Hang is what the agent or the service was doing when it did not answer in time.
	Hang *api.Hang
	// Fatal makes the failure count so much that the resource leaves the node.
	Fatal bool
	// Secrets are the values that were used for parameters that are kept out of the CIB.
	Secrets map[string]string

	inconclusive  bool // a probe that distrustProbe has turned into a failure
	waitedForDisk bool // a process of the agent was in uninterruptible sleep at the timeout
}

// maxUnsent bounds the updates that are kept while the DC does not take them. If there are more, the node asks to be
// enlisted again, which sends the whole history instead.
const maxUnsent = 10000

// maxSeen is how many order keys are remembered to recognise an order that arrives twice.
const maxSeen = 8192

// Worker is the machine. One goroutine owns it.
type Worker struct {
	node    string
	session string
	cores   int

	dc      string
	gen     api.Generation
	leaving bool // its resources were stopped, and it is about to say goodbye
	hist    *history.History
	// running are the submitted orders whose operation has not given its first result.
	running map[string]api.Order
	// recurring are the orders whose recurring operation is active, by resource and operation key.
	recurring map[string]map[string]api.Order
	// cancels are the keys of cancel orders that wait for the executor, by operation key.
	cancels map[string]string
	// limits bound the time for operations that end a resource whose processes hang, in ms, by resource.
	limits map[string]int64
	// calls is the highest call ID that the executor has reported, by resource.
	calls map[string]int
	// runs is what was started here, by resource. probes has the first answers of resources that are probed twice, by order
	// key.
	runs   map[string]*run
	probes map[string]Result
	// ordered are the original parameters of orders that end something, by order key.
	ordered map[string]map[string]string
	// refusals are the resources that could not be started or probed on this node.
	refusals map[string]*refusal
	// during is what has happened on this node while an operation was under way, by order key.
	during map[string]events
	// deletions wait for the end of the operations that change the resource, by resource.
	deletions map[string][]api.Order

	// told are notifications before an operation, until the ones after it come.
	told openNotifications

	seen     map[string]bool
	seenKeys []string
	expects  arrivals

	ownOrders int // numbers the operations that no DC has sent

	seq      uint64
	unsent   []api.NodeUpdate
	overflow bool
	mode     string
	jobs     int
}

// New makes the worker of a node. session identifies this run of crmd.
func New(node, session string, cores int) *Worker {
	return &Worker{node: node, session: session, cores: cores, hist: history.New(node), mode: "negligible",
		running: make(map[string]api.Order), recurring: make(map[string]map[string]api.Order),
		cancels: make(map[string]string), limits: make(map[string]int64),
		runs: make(map[string]*run), probes: make(map[string]Result), refusals: make(map[string]*refusal), ordered: make(map[string]map[string]string),
		during: make(map[string]events), deletions: make(map[string][]api.Order), told: make(openNotifications), seen: make(map[string]bool),
		expects: make(arrivals), calls: make(map[string]int)}
}

// DC is the node from which this one takes orders; "" before the first DC.
func (w *Worker) DC() string { return w.dc }

// SetLoad sets the throttle mode and the number of jobs that this node takes at the same time. Updates report both.
func (w *Worker) SetLoad(mode string, jobs int) { w.mode, w.jobs = mode, jobs }

// Enlist makes dc this node's DC. A DC with an older generation than the present one is refused.
func (w *Worker) Enlist(e api.Enlist) (api.Enlisted, error) {
	if w.dc != "" && e.DC != w.dc && e.Generation.Before(w.gen) {
		return api.Enlisted{}, fmt.Errorf("%s follows the DC %s, which is newer than %s", w.node, w.dc, e.DC)
	}
	if w.leaving { // a DC that has taken over would see a member that is lost a moment later, and have it fenced
		return api.Enlisted{}, fmt.Errorf("%s is leaving the cluster", w.node)
	}
	w.dc, w.gen = e.DC, e.Generation
	answer := api.Enlisted{Node: w.node, Session: w.session, Seq: w.seq, Cores: w.cores, Mode: w.mode, Jobs: w.jobs, FeatureSet: cib.FeatureSet}
	w.hist.EndMigrations()
	for _, rsc := range w.hist.Known() {
		answer.History = append(answer.History, w.hist.Element(rsc).Compact())
	}
	answer.Unseen, answer.Sent, answer.Told = w.unseen(), w.sent(), w.told.listOrders()
	for _, o := range w.running {
		answer.Running = append(answer.Running, o)
	}
	slices.SortFunc(answer.Running, func(a, b api.Order) int { return slices.Compare([]byte(a.Key), []byte(b.Key)) })
	for _, u := range w.unsent {
		if u.Event != nil {
			answer.Unsent = append(answer.Unsent, *u.Event)
		}
	}
	// Unsent updates are kept, because the answer may get lost. By their numbers, the DC skips those that the answer
	// already contained.
	w.overflow = false
	return answer, nil
}

// Orders takes orders. If the sender is not this node's DC, all of them are refused.
func (w *Worker) Orders(in api.Orders) ([]Output, error) {
	if in.DC != w.dc || in.Generation != w.gen {
		return nil, fmt.Errorf("%s follows the DC %s, not %s: it must join that DC first", w.node, w.dc, in.DC)
	}
	if in.Session != "" && in.Session != w.session {
		return nil, fmt.Errorf("cannot accept the actions: %s has restarted since they were sent", w.node)
	}
	var out []Output
	for _, o := range in.Orders {
		if o.Key == "" || !w.known(o.Key) {
			out = append(out, w.order(o)...)
		} else if w.answered(o) {
			w.takenBack(o) // another DC may have got the result
		}
	}
	return out, nil
}

// answered reports whether an operation has ended and a DC has acknowledged that.
func (w *Worker) answered(o api.Order) bool {
	_, runs := w.running[o.Key]
	return (o.Kind == api.OrderOp || o.Kind == api.OrderWithdraw) && !runs &&
		!slices.ContainsFunc(w.unsent, func(u api.NodeUpdate) bool { return u.Event != nil && u.Event.Key == o.Key })
}

// known remembers a key and reports whether it was known before.
func (w *Worker) known(key string) bool {
	if w.seen[key] {
		return true
	}
	if len(w.seenKeys) >= maxSeen {
		delete(w.seen, w.seenKeys[0])
		w.seenKeys = w.seenKeys[1:]
	}
	w.seen[key] = true
	w.seenKeys = append(w.seenKeys, key)
	return false
}

func (w *Worker) order(o api.Order) []Output {
	switch o.Kind {
	case api.OrderOp:
		return w.op(o)
	case api.OrderCancel:
		return w.cancel(o)
	case api.OrderDelete:
		return w.delete(o)
	case api.OrderClearFail:
		return clearFailure(w, o)
	case api.OrderExpect:
		w.report(o.Rsc, &api.OpEvent{Key: o.Key, Rsc: o.Rsc})
		return w.expects.add(o)
	case api.OrderWithdraw:
		w.takenBack(o)
		return nil
	case api.OrderFail:
		w.failOnOrder(o)
		return nil
	case api.OrderShutdown:
		w.leaving = true
		return append(endBlocks(w.runs), Leave{})
	default:
		// This version does not know the order of a newer DC. It must not look as if it had been carried out.
		w.report(o.Rsc, &api.OpEvent{Key: o.Key, Rsc: o.Rsc, Op: lrm.Op{Key: lrm.OpKey(o.Rsc, o.Task, o.Interval), Task: o.Task,
			IntervalMs: o.Interval, Status: lrm.NotSupported, RC: lrm.RCUnimplemented, CallID: -1,
			ExitReason: "this node does not support the request type " + strconv.Quote(o.Kind)}})
		return nil
	}
}

func (w *Worker) op(o api.Order) []Output {
	ordered := o.Timeout
	if ends(o.Task) {
		w.ordered[o.Key] = o.Params
	} else if o.Task == "notify" {
		w.told.trackOrder(o)
	}
	submit, out := w.begin(o)
	if begins(o.Task) || o.Task == "stop" {
		out = append(out, w.expects.remove(o.Rsc)...)
	}
	w.limit(&submit.Order)
	o = submit.Order
	w.running[o.Key] = o
	if o.Interval > 0 {
		if w.recurring[o.Rsc] == nil {
			w.recurring[o.Rsc] = make(map[string]api.Order)
		}
		key := lrm.OpKey(o.Rsc, o.Task, o.Interval)
		if old, isAwaited := w.running[w.recurring[o.Rsc][key].Key]; isAwaited && old.Key != o.Key {
			w.takenBack(old) // the executor merges the two, and answers only the new one
		}
		w.recurring[o.Rsc][key] = o
	} else if submit.Op().EndsRecurring() {
		w.endRecurring(o.Rsc)
	}
	if o.Meta["record_pending"] != "false" && w.hist.Begin(w.result(Result{Order: o})) {
		w.report(o.Rsc, nil)
	}
	if o.Timeout > ordered {
		w.report(o.Rsc, nil)
		w.unsent[len(w.unsent)-1].Longer = &api.Longer{Key: o.Key, Timeout: o.Timeout}
	}
	return append(out, submit)
}

func (w *Worker) endRecurring(rsc string) { delete(w.recurring, rsc) }

// forget drops the operations in flight for a resource. Their results will not count.
func (w *Worker) forget(rsc string) {
	for _, key := range slices.Sorted(maps.Keys(w.running)) {
		if o := w.running[key]; o.Rsc == rsc {
			w.takenBack(o)
		}
	}
	w.endRecurring(rsc)
}

// takenBack tells the DC that an order, for whose result it waits, will give none.
func (w *Worker) takenBack(o api.Order) {
	delete(w.running, o.Key)
	delete(w.probes, o.Key)
	delete(w.ordered, o.Key)
	delete(w.during, o.Key)
	w.report(o.Rsc, &api.OpEvent{Key: o.Key, Rsc: o.Rsc, Cancelled: true,
		Op: lrm.Op{Key: lrm.OpKey(o.Rsc, o.Task, o.Interval), Task: o.Task, IntervalMs: o.Interval, Status: lrm.Cancelled, CallID: -1}})
}

func (w *Worker) cancel(o api.Order) []Output {
	key := lrm.OpKey(o.Rsc, o.Task, o.Interval)
	if _, active := w.recurring[o.Rsc][key]; !active {
		w.cancelled(key, o.Key, o)
		return nil
	}
	w.cancels[key] = o.Key
	return []Output{Cancel{o.Rsc, o.Task, o.Interval}}
}

// cancelled confirms the end of a recurring operation.
func (w *Worker) cancelled(opKey, orderKey string, o api.Order) {
	w.hist.EndRecurring(o.Rsc, o.Task, o.Interval)
	delete(w.recurring[o.Rsc], opKey)
	w.report(o.Rsc, &api.OpEvent{Key: orderKey, Rsc: o.Rsc, Cancelled: true,
		Op: lrm.Op{Key: opKey, Task: o.Task, IntervalMs: o.Interval, Status: lrm.Cancelled, CallID: -1}})
}

// NothingToCancel says that the executor had no such recurring operation.
func (w *Worker) NothingToCancel(c Cancel) {
	opKey := lrm.OpKey(c.Rsc, c.Task, c.Interval)
	if orderKey, asked := w.cancels[opKey]; asked {
		delete(w.cancels, opKey)
		w.cancelled(opKey, orderKey, api.Order{Rsc: c.Rsc, Task: c.Task, Interval: c.Interval})
	}
}

// report queues the resource's present history for the DC.
func (w *Worker) report(rsc string, ev *api.OpEvent) {
	w.seq++
	u := api.NodeUpdate{Seq: w.seq, Rsc: rsc, Event: ev}
	if e := w.hist.Element(rsc); e != nil {
		u.XML = e.Compact()
	}
	if len(w.unsent) >= maxUnsent {
		w.unsent, w.overflow = nil, true
	}
	w.unsent = append(w.unsent, u)
}

// Unsent are the updates to send to the DC, oldest first.
func (w *Worker) Unsent() api.Updates {
	return api.Updates{Node: w.node, Session: w.session, Updates: slices.Clone(w.unsent), Mode: w.mode, Jobs: w.jobs, Lost: w.overflow}
}

// Sent removes the updates that the DC has acknowledged.
func (w *Worker) Sent(seq uint64) {
	i := 0
	for i < len(w.unsent) && w.unsent[i].Seq <= seq {
		i++
	}
	w.unsent = slices.Clone(w.unsent[i:])
}
