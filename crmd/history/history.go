// Package history keeps the operation history of one node, in the form that it has in the status section of the CIB.
package history

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// Resource names a resource and its agent.
type Resource struct {
	ID, Class, Provider, Type string
	// Container is the resource that contains it (bundles), "" for none.
	Container string
}

// Parameters says which parameters of an agent matter for what, from its metadata.
type Parameters struct {
	// Restart are those whose change needs a restart, when the agent can reload at all (Reloads).
	Reloads bool
	Restart []string
	// Private are those that are not shown.
	Private []string
}

// Result is what an operation came to, and what it was run with.
type Result struct {
	Resource Resource
	Op       lrm.Op // without ID, digests and Node
	// Params are the parameters of the action, CRM_meta_* included.
	Params map[string]string
	Agent  Parameters
	// Lock is the time to remember for a shutdown lock, "" for none.
	Lock string
}

type entry struct {
	Resource
	lock        string
	lastFailure *lrm.Op
	// stoppedAfter is the last failure that a successful stop has followed.
	stoppedAfter *lrm.Op
	// resolved is the last failure after which the same monitor has succeeded again, without a recovery.
	resolved   *lrm.Op
	last       *lrm.Op   // last operation that does not recur
	newest     *lrm.Op   // the same, or a later part of a migration
	recurring  []*lrm.Op // by record id
	migrations []*lrm.Op // migrate_to and migrate_from
}

// History is the record. One goroutine owns it.
type History struct {
	node       string
	resources  map[string]*entry
	tombstones map[string]*entry // see Delete
}

// New makes an empty record for a node.
func New(node string) *History {
	return &History{node: node, resources: make(map[string]*entry), tombstones: make(map[string]*entry)}
}

// Unrecorded are the tasks that leave no history.
func Unrecorded(task string) bool {
	return slices.Contains([]string{"notify", "cancel", "delete", "meta-data"}, task)
}

// Begin records that an operation is about to run. It returns false when the operation is never recorded as
// pending.
func (h *History) Begin(r Result) bool {
	if Unrecorded(r.Op.Task) {
		return false
	}
	op := r.Op
	op.Status, op.RC, op.CallID, op.ExecMs, op.ExitReason = lrm.Pending, lrm.RCUnknown, -1, 0, ""
	e := h.openEntry(r)
	if r.Lock != "" {
		e.lock = r.Lock // until the result says whether it still waits
	}
	h.put(e, r, op)
	return true
}

// Record stores a result.
func (h *History) Record(r Result) {
	if Unrecorded(r.Op.Task) || r.Op.Status == lrm.Cancelled {
		return
	}
	op := r.Op
	switch {
	case op.Status == lrm.Error && (op.RC == lrm.RCNotRunning || op.RC == lrm.RCPromoted || op.RC == lrm.RCDegraded || op.RC == lrm.RCDegradedPromoted):
		op.Status = lrm.Done // the agent did answer; the answer decides
	}
	op = op.Recorded()
	e := h.openEntry(r)
	delete(h.tombstones, e.ID)
	h.lock(e, r, op)
	h.put(e, r, op)
}

// lock keeps the time of a shutdown lock for as long as the resource stays stopped.
func (h *History) lock(e *entry, r Result, op lrm.Op) {
	stopped := op.Task == "stop" && op.Status == lrm.Done && op.RC == lrm.RCOK ||
		op.Task == "monitor" && op.IntervalMs == 0 && op.RC == lrm.RCNotRunning
	switch {
	case r.Lock != "" && stopped:
		e.lock = r.Lock
	case r.Lock != "":
		e.lock = "0"
	case op.IntervalMs == 0:
		e.lock = ""
	}
}

func (h *History) put(e *entry, r Result, op lrm.Op) {
	op.Node = h.node
	digests(r, &op)
	set := func(id string) *lrm.Op {
		o := op
		o.ID = id
		return &o
	}
	failure := op.Status != lrm.Pending && op.Failed()
	if failure && op.Task != "migrate_to" && op.Task != "migrate_from" {
		f := set(r.Resource.ID + "_last_failure_0")
		if op.IntervalMs == 0 && !foundRunning(op) { // that one has what a reload needs
			f.HasRestart, f.HasSecure = false, false
		}
		e.backdateBefore(f)
		e.lastFailure = f
	}
	switch {
	case op.Task == "migrate_to" || op.Task == "migrate_from":
		o := set(lrm.OpKey(r.Resource.ID, op.Task, 0))
		e.migrations = append(slices.DeleteFunc(e.migrations, func(m *lrm.Op) bool { return m.ID == o.ID }), o)
		e.newest = o
	case op.IntervalMs > 0:
		if failure { // the failure record alone shows it, but a monitor that this one has replaced is gone
			e.recurring = slices.DeleteFunc(e.recurring,
				func(m *lrm.Op) bool { return m.Key == op.Key && m.Transition != op.Transition })
			break
		}
		if f := e.lastFailure; f != nil && f.Key == op.Key && op.Status == lrm.Done && e.newest != nil &&
			f.CallID > e.newest.CallID {
			e.resolved = f
		}
		o := set(lrm.OpKey(r.Resource.ID, op.Task, op.IntervalMs))
		e.recurring = append(slices.DeleteFunc(e.recurring, func(m *lrm.Op) bool { return m.ID == o.ID }), o)
	default:
		if (lrm.Reloads(r.Op.Task) || op.Task == "asyncmon") && h.Promoted(e.ID) {
			op.Origin = lrm.OriginPromoted
		}
		e.last = set(r.Resource.ID + "_last_0")
		e.newest = e.last
		// A failure that no operation has caused may share its call ID with the recovery, and has to stay the older.
		if f := e.lastFailure; f != nil && f.CallID == op.CallID && f.Key != op.Key && op.LastRCChange > 0 {
			f.LastRCChange = min(f.LastRCChange, op.LastRCChange-1)
		}
		if op.Task == "stop" && op.Status == lrm.Done && !failure {
			e.stoppedAfter = e.lastFailure
		}
		if op.Task != "monitor" && !lrm.Reloads(r.Op.Task) {
			e.recurring = nil // they end with whatever changes the resource's state
		}
	}
}

// backdateBefore keeps a failure the newest record of its operation after the clock was set back. All results of a
// recurring operation share a call ID, so readers of the CIB can order them only by last-rc-change.
func (e *entry) backdateBefore(failure *lrm.Op) {
	for _, op := range e.recurring {
		if op.Key == failure.Key && failure.LastRCChange > 0 && op.LastRCChange > failure.LastRCChange {
			op.LastRCChange = failure.LastRCChange - 1
		}
	}
}

// foundRunning reports whether an operation is a probe that has found the resource.
func foundRunning(op lrm.Op) bool {
	rc := op.RC.Effective()
	return op.Task == "monitor" && op.IntervalMs == 0 && (rc == lrm.RCOK || rc == lrm.RCPromoted)
}

// digests adds the digests of the parameters.
func digests(r Result, op *lrm.Op) {
	params := lrm.DigestParams(r.Params, op.IntervalMs)
	op.Digest = lrm.Digest(params)
	if op.Task == "stop" {
		return
	}
	if r.Agent.Reloads && op.IntervalMs == 0 {
		op.HasRestart = true
		op.ForceRestart = nameList(r.Agent.Restart)
		op.RestartDigest = lrm.Digest(only(params, r.Agent.Restart, true))
	}
	if len(r.Agent.Private) > 0 {
		op.HasSecure = true
		op.SecureParams = nameList(r.Agent.Private)
		op.SecureDigest = lrm.Digest(only(params, r.Agent.Private, false))
	}
}

// nameList is the form of op-force-restart: names between double blanks at both ends.
func nameList(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "  " + strings.Join(names, " ") + "  "
}

// only keeps the named parameters, or all others.
func only(params map[string]string, names []string, keep bool) map[string]string {
	out := make(map[string]string)
	for n, v := range params {
		if slices.Contains(names, n) == keep {
			out[n] = v
		}
	}
	return out
}

// EndRecurring forgets a recurring operation that was cancelled, if its record still is of that transition.
// It reports whether there was one.
func (h *History) EndRecurring(rsc, task string, intervalMs int64) bool {
	e := h.resources[rsc]
	if e == nil {
		return false
	}
	id := lrm.OpKey(rsc, task, intervalMs)
	if f := e.lastFailure; f != nil && f == e.resolved && f.Key == id {
		e.lastFailure = nil // it would be the newest result again, and have a healthy resource restarted
	}
	n := len(e.recurring)
	e.recurring = slices.DeleteFunc(e.recurring, func(m *lrm.Op) bool { return m.ID == id })
	return len(e.recurring) < n
}

// EndMigrations forgets migrations that have succeeded and were followed by a stop or a start here. If the other node has lost
// its record of them, they would look interrupted, and the resource would be restarted.
func (h *History) EndMigrations() {
	for _, e := range h.resources {
		if e.last == nil || e.last.Failed() || e.last.Task != "stop" && e.last.Task != "start" {
			continue
		}
		e.migrations = slices.DeleteFunc(e.migrations, func(m *lrm.Op) bool { return !m.Failed() && m.CallID < e.last.CallID })
	}
}

// ClearFailure forgets the recorded failure of an operation, or of any when task is "".
func (h *History) ClearFailure(rsc, task string, intervalMs int64) bool {
	e := h.resources[rsc]
	if e == nil || e.lastFailure == nil {
		return false
	}
	if task != "" && (e.lastFailure.Task != task || e.lastFailure.IntervalMs != intervalMs) {
		return false
	}
	e.lastFailure = nil
	return true
}

// Known lists the resources with history, sorted.
func (h *History) Known() []string {
	out := make([]string, 0, len(h.resources))
	for id := range h.resources {
		out = append(out, id)
	}
	slices.Sort(out)
	return out
}

// Agent returns the agent of a resource that has history.
func (h *History) Agent(rsc string) (Resource, bool) {
	if e := h.resources[rsc]; e != nil {
		return e.Resource, true
	}
	return Resource{}, false
}

// Answered reports whether an operation of a resource has had a result.
func (h *History) Answered(rsc string) bool {
	e := h.resources[rsc]
	return e != nil && (e.last != nil && e.last.Status != lrm.Pending || e.lastFailure != nil || len(e.recurring) > 0 || len(e.migrations) > 0)
}

// Element is the lrm_resource of a resource, nil when it has no history.
func (h *History) Element(rsc string) *cibxml.Element {
	e := h.resources[rsc]
	if e == nil {
		return nil
	}
	x := cibxml.New("lrm_resource", "id", e.ID, "type", e.Type, "class", e.Class)
	if e.Provider != "" {
		x.Set("provider", e.Provider)
	}
	if e.Container != "" {
		x.Set("container", e.Container)
	}
	if e.lock != "" {
		x.Set("shutdown-lock", e.lock)
	}
	for _, op := range e.records() {
		record := op.XML()
		if op == e.stoppedAfter {
			record.Set(lrm.AttrStoppedSince, "true")
		}
		x.Append(record)
	}
	return x
}

// records are all records of a resource.
func (e *entry) records() []*lrm.Op {
	all := slices.Concat([]*lrm.Op{e.lastFailure, e.last}, e.migrations, e.recurring)
	return slices.DeleteFunc(all, func(op *lrm.Op) bool { return op == nil })
}

// LastCall is the newest call of a resource, 0 when there is none. It is what tells the order of its records.
func (h *History) LastCall(rsc string) int {
	last := 0
	if e := h.resources[rsc]; e != nil {
		for _, op := range e.records() {
			last = max(last, op.CallID)
		}
	}
	return last
}

// Promoted reports whether a resource is promoted on this node as far as its history tells.
func (h *History) Promoted(rsc string) bool {
	e := h.resources[rsc]
	if e == nil || e.last == nil {
		return false
	}
	if slices.ContainsFunc(e.recurring, func(op *lrm.Op) bool { return op.RC.Effective() == lrm.RCPromoted }) {
		return true
	}
	switch rc := e.last.RC.Effective(); e.last.Task {
	case "promote":
		return !e.last.Failed()
	case "demote":
		return e.last.Failed()
	case "monitor":
		return rc == lrm.RCFailedPromoted || e.last.LeavesPromoted()
	}
	return e.last.LeavesPromoted()
}

// Degraded returns the exit reason of a resource's recurring monitor, if its last result was degraded.
func (h *History) Degraded(rsc string) (reason string, ok bool) {
	if e := h.resources[rsc]; e != nil {
		for _, op := range e.recurring {
			if op.Status == lrm.Done && op.RC != op.RC.Effective() {
				return op.ExitReason, true
			}
		}
	}
	return "", false
}

// Active reports whether the last thing known of a resource is that it runs here, for the warning when a node
// leaves with resources.
func (h *History) Active(rsc string) bool {
	e := h.resources[rsc]
	if e == nil || e.newest == nil {
		return false
	}
	op := e.newest
	switch op.Task {
	case "stop", "migrate_to":
		return op.Failed()
	case "monitor":
		rc := op.RC.Effective()
		return rc == lrm.RCOK || rc == lrm.RCPromoted || rc == lrm.RCFailedPromoted ||
			op.Origin == lrm.OriginInconclusive
	default:
		return true
	}
}
