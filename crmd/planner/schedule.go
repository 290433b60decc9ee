package planner

import (
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/upgrade"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/compile"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/report"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// Schedule runs the scheduler on a live CIB. A scheduler that breaks on a document must not take the cluster
// with it: the resources go on as they are, and the error says what to report.
func Schedule(doc *cibxml.Element, now time.Time) (p Plan) {
	defer func() {
		if broken := recover(); broken != nil {
			p = Plan{Err: fmt.Errorf("the scheduler crashed on this CIB (please report it with the output of cibadmin -Q): %v\n%s", broken, debug.Stack())}
		}
	}()
	current, err := upgrade.ToCurrent(doc)
	if err != nil {
		return Plan{Err: err}
	}
	in := sched.Input{Doc: current, Now: now.Unix(), Zone: time.Local}
	d, awaitedStarts := postponeSwitchovers(in, whatif.Plan(in, sched.Options{}))
	m, r := d.Model, d.Result
	p = Plan{Graph: executable(r), Notes: account.Changes(r), Changes: changesOf(r), Banned: bannedBy(r)}
	p.Load, p.Managed, p.Unmanaged = computeLoad(r, current, now), managedBy(r), listUnmanagedNodes(r)
	p.Excluded, p.Instances = d.Excludes, instancesIn(r)
	p.Duplicates, p.FenceReasons = findDuplicates(m), fenceReasons(r)
	p.RemoteNodes, p.LeaseSteps, p.Relations = listRemoteNodes(r), listLeaseSteps(d), findRelations(r, p.Graph)
	p.Relations.BeforeSwitchover = pickActions(p.Graph, awaitedStarts)
	p.LeavesInactive, p.IsGain = leavesInactive(r), isGain(p.Graph)
	for _, w := range d.Withheld {
		p.Notes = append(p.Notes, api.Note{Subject: w.ID, Stage: "order", Why: w.Why()})
	}
	for _, log := range []*report.Log{m.World.Log, r.Log} {
		if log == nil {
			continue
		}
		for _, x := range log.Problems {
			if x.Config && x.Severity >= report.Warning {
				p.Warnings = append(p.Warnings, x.Text)
			}
		}
	}
	return p
}

// changesOf is what becomes of resources, for the incident.
func changesOf(r *sched.Result) []incident.Change {
	var out []incident.Change
	for _, c := range r.Transition.Changes() {
		x := incident.Change{Verb: c.Verb, Resource: c.Resource.Name(), Reason: account.PlainReason(c.Reason), Blocked: c.Blocked}
		x.Dispensable = (c.Verb == "Stop" || c.Blocked) && isDispensable(r, c)
		if c.From != nil {
			x.From = c.From.Name
		}
		if c.To != nil {
			x.To = c.To.Name
		} else if !c.Blocked {
			x.Why = account.Nowhere(r, c.Resource)
		}
		out = append(out, x)
	}
	return out
}

// isDispensable reports whether the cluster provides all its services although a resource does not run.
func isDispensable(r *sched.Result, c compile.Change) bool {
	for x := c.Resource; x != nil; x = x.Parent {
		if role, _ := x.TargetRole(); role == model.Stopped || x.FenceDevice || x.Orphan && x.Parent == nil {
			return true
		}
	}
	if !c.Resource.Top().Anonymous() {
		return false
	}
	active, promoted := instancesIn(r)(c.Resource.XMLID)
	return active > 0 && (c.Role != model.Promoted || promoted > 0)
}

// bannedBy tells whether a resource may not run on a node.
func bannedBy(r *sched.Result) func(resource, node string) bool {
	return func(resource, node string) bool {
		rsc, n := r.Model.Resource(resource), r.Model.NodeNamed(node)
		if rsc == nil || n == nil {
			return false
		}
		score, listed := r.Assignment.S.Rsc(rsc).Allowed.Score(n)
		return !listed || score < 0
	}
}

// managedBy tells whether the cluster acts on a resource that is active on a node. It does not on one that it does not
// know there.
func managedBy(r *sched.Result) func(resource, node string) bool {
	primitives := sync.OnceValue(func() map[string][]*model.Resource {
		byName := make(map[string][]*model.Resource)
		for _, x := range r.Model.All {
			if x.Kind == model.Primitive {
				byName[x.ID] = append(byName[x.ID], x)
				byName[x.HistoryName] = append(byName[x.HistoryName], x)
			}
		}
		return byName
	})
	return func(resource, node string) bool {
		for _, x := range primitives()[resource] {
			st := r.Assignment.S.Rsc(x)
			here := func(n *model.Node) bool { return n.Name == node }
			if slices.ContainsFunc(st.Running, here) {
				return st.Managed
			}
		}
		return false
	}
}

// listUnmanagedNodes returns the cluster nodes on which a shutdown would leave resources running. Fence devices and
// connections to remote nodes end with the daemons.
func listUnmanagedNodes(r *sched.Result) (nodes []string) {
	for _, x := range r.Model.All {
		st := r.Assignment.S.Rsc(x)
		if x.Kind != model.Primitive || st.Managed || x.FenceDevice || x.Node != nil {
			continue
		}
		for _, n := range st.Running {
			if n.Connection == nil && !slices.Contains(nodes, n.Name) {
				nodes = append(nodes, n.Name)
			}
		}
	}
	return nodes
}

// instancesIn counts the instances of a resource that a plan assigns to a node, and those that it promotes.
func instancesIn(r *sched.Result) func(resource string) (active, promoted int) {
	return func(resource string) (active, promoted int) {
		id, _, _ := strings.Cut(resource, ":")
		for _, x := range r.Model.All {
			if x.Kind != model.Primitive || x.XMLID != id {
				continue
			}
			switch role := r.Assignment.S.Rsc(x).NextRole; {
			case role == model.Promoted:
				active, promoted = active+1, promoted+1
			case role > model.Stopped:
				active++
			}
		}
		return active, promoted
	}
}
