package health

import (
	"cmp"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/worker"
)

// role is the state of an instance. Of two roles, the greater one serves more.
type role int

const (
	unknown role = iota
	stopped
	failed
	stopping
	demoting
	starting
	promoting
	started
	promoted
)

func (r role) String() string {
	return [...]string{"unknown", "stopped", "failed", "stopping", "demoting", "starting", "promoting", "started",
		"primary"}[r]
}

// pendingRoles are the roles during an operation.
var pendingRoles = map[string]role{"start": starting, "migrate_from": starting, "promote": promoting,
	"demote": demoting, "stop": stopping, "migrate_to": stopping}

// state is the role of a resource on a node, and how it got there.
type state struct {
	role role
	// assigned is set if the DC ordered the role. Otherwise a monitor found it, and another node may have it too.
	assigned bool
	// since is when the operation that assigned the role began, in Unix seconds.
	since int64
}

// stateOf evaluates the operation history of one instance.
func stateOf(x worker.Instance) state {
	if r, ok := pendingRoles[x.Pending]; ok {
		return state{role: r}
	}
	var change, monitor *lrm.Op // the newest operation that does not recur, and the newest one that does
	for e := range x.History.Tags("lrm_rsc_op") {
		op := lrm.ParseOp(e)
		switch r, changes := pendingRoles[op.Task]; {
		case op.Status == lrm.Pending && changes:
			return state{role: r}
		case op.Status == lrm.Pending && lrm.Reloads(op.Task): // its record has replaced the start or promote
			op.Status, op.RC = lrm.Done, lrm.RCOK
			change = newer(change, &op)
		case op.Status == lrm.Pending:
		case op.IntervalMs > 0:
			monitor = newer(monitor, &op)
		default:
			change = newer(change, &op)
		}
	}
	var s state
	if change != nil {
		s = state{role: roleAfter(change), assigned: change.Task != "monitor" && change.Origin != lrm.OriginPromoted,
			since: change.LastRCChange}
	}
	if monitor != nil && newer(change, monitor) == monitor && roleAfter(monitor) != s.role {
		s = state{role: roleAfter(monitor)}
	}
	return s
}

// newer picks the later of two records. The results of a recurring monitor share a call ID, and a failure that
// supervision has recorded has none. A failure wins a tie.
func newer(a, b *lrm.Op) *lrm.Op {
	if a == nil {
		return b
	}
	order := cmp.Compare(a.LastRCChange, b.LastRCChange)
	if a.CallID > 0 && b.CallID > 0 && a.CallID != b.CallID {
		order = cmp.Compare(a.CallID, b.CallID)
	}
	if order > 0 || order == 0 && roleAfter(a) < roleAfter(b) {
		return a
	}
	return b
}

func roleAfter(op *lrm.Op) role {
	rc := op.RC.Effective()
	switch {
	case op.Status != lrm.Done:
		return failed
	case op.Task == "monitor" && rc == lrm.RCPromoted:
		return promoted
	case op.Task == "monitor" && rc == lrm.RCNotRunning:
		return stopped
	case rc != lrm.RCOK:
		return failed
	case op.Task == "stop" || op.Task == "migrate_to":
		return stopped
	case op.Task == "promote" || op.Origin == lrm.OriginPromoted:
		return promoted
	}
	return started
}

// stateOfAll combines the primitives of a target: the best instance of each, and the worst primitive.
func stateOfAll(t Target, instances func(primitive string) []worker.Instance) (all state) {
	for i, primitive := range t.Primitives {
		var best state
		for _, x := range instances(primitive) {
			if s := stateOf(x); s.role > best.role {
				best = s
			}
		}
		if i == 0 {
			all = best
		}
		all = state{min(all.role, best.role), all.assigned && best.assigned, max(all.since, best.since)}
	}
	return all
}

// nodeState is the node_state of a node in a CIB, or nil.
func nodeState(doc *cibxml.Element, node string) *cibxml.Element {
	for n := range doc.Child("status").Tags("node_state") {
		if n.Get("uname") == node {
			return n
		}
	}
	return nil
}

// reportedRole is the role of a target on a node according to the status section.
func reportedRole(doc *cibxml.Element, t Target, node string) role {
	resources := nodeState(doc, node).Child("lrm").Child("lrm_resources")
	return stateOfAll(t, func(primitive string) (list []worker.Instance) {
		for r := range resources.Tags("lrm_resource") {
			if id, _, _ := strings.Cut(r.ID(), ":"); id == primitive {
				list = append(list, worker.Instance{History: r})
			}
		}
		return list
	}).role
}

// IsStartedOn reports whether the status section shows a primitive as started on a node.
func IsStartedOn(doc *cibxml.Element, resource, node string) bool {
	for n := range doc.Child("status").Tags("node_state") {
		if n.Get("uname") == node {
			history := n.Child("lrm").Child("lrm_resources").Find("lrm_resource", resource)
			return stateOf(worker.Instance{History: history}).role == started
		}
	}
	return false
}
