package ophistory

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/attribute"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/configdiff"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// cleanUp deletes the histories that contain a failure or, for a refresh, all of them.
func (m *Machine) cleanUp(req api.CleanupRequest) api.CleanupReply {
	names := matchMembers(m.c.Section("resources"), req.Resource)
	m.out.Add(attribute.ClearFailures{Resources: names, Node: req.Node, Task: req.Operation, IntervalMs: req.Interval})
	cleaned := m.deleteHistories(req, names)
	if cleaned != nil {
		m.out.Trigger(api.CauseAsked, req.Node, "cleanup or refresh of "+configdiff.Shorten(cleaned))
	}
	return api.CleanupReply{Cleaned: cleaned}
}

func (m *Machine) deleteHistories(req api.CleanupRequest, names string) (cleaned []string) {
	asked := regexp.MustCompile("^(" + names + ")$")
	for _, n := range m.c.Status.Nodes() {
		node := n.Key().Name
		if req.Node != "" && !strings.EqualFold(req.Node, node) {
			continue
		}
		var ids []string
		for _, r := range n.Resources() {
			if (req.Resource == "" || asked.MatchString(r.ID())) && (req.Refresh || hasFailure(r, req)) &&
				!m.mustRetain(n, r, req) {
				ids, cleaned = append(ids, r.ID()), append(cleaned, r.ID()+" on "+node)
			}
		}
		m.deleteFromNode(node, ids)
	}
	if cleaned != nil {
		m.out.Replan("Resource history deleted")
	}
	return cleaned
}

// mustRetain reports whether a cleanup has to spare a history. A node that is absent, leaving or pending cannot be
// probed, so its history is the only record of what it may still be running, and of a shutdown lock. Naming the node
// releases the lock.
func (m *Machine) mustRetain(n *livestatus.Node, r *livestatus.Resource, req api.CleanupRequest) bool {
	if m.canProbe(n.Key().Name) {
		return false
	}
	return r.IsLocked() && req.Node == "" || r.IsActive() && !n.IsRemote() && m.c.IsFencingEnabled()
}

// matchMembers returns a pattern for the history names of a resource and all that belongs to it: the members of a
// group, the instances of a clone, the containers and addresses of a bundle. It is "" for all resources.
func matchMembers(resources *cibxml.Element, id string) string {
	if id == "" {
		return ""
	}
	const anyInstance = "(:[0-9]+)?"
	names := []string{regexp.QuoteMeta(id)}
	if !livestatus.IsInstance(id) {
		names[0] += anyInstance
	}
	resources.Walk(func(e *cibxml.Element) bool {
		if e.ID() != id {
			return true
		}
		if e.Name == "bundle" {
			names = append(names, regexp.QuoteMeta(id)+"-([a-z]+-)?[0-9.:a-f]+")
		}
		e.Walk(func(p *cibxml.Element) bool {
			if p.Name == "primitive" && p != e {
				names = append(names, regexp.QuoteMeta(p.ID())+anyInstance)
			}
			return true
		})
		return false
	})
	return strings.Join(names, "|")
}

func hasFailure(r *livestatus.Resource, req api.CleanupRequest) bool {
	return r.HasOp(func(op lrm.Op) bool {
		rc := op.RC.Effective()
		foundRunning := livestatus.IsProbe(op) && (rc == lrm.RCOK || rc == lrm.RCPromoted)
		return op.Failed() && !foundRunning &&
			(req.Operation == "" || op.Task == req.Operation && op.IntervalMs == req.Interval)
	})
}

func (m *Machine) clear(a *graph.Action) {
	resource := a.Resource.ID
	if a.Task == graph.TaskDeleteHistory { // its agent has changed: the new one must probe before anything starts
		m.c.EditStatus(a.Node).DeleteResource(resource)
		m.requestDeletion(Delete{Node: a.Node, Resource: resource})
		m.out.Add(effect.Replan{Reason: "Resource history deleted"}, effect.Abort{})
	} else {
		task := a.Meta("operation")
		interval, _ := strconv.ParseInt(a.Meta("interval"), 10, 64)
		m.out.Add(
			attribute.ClearFailures{Resources: regexp.QuoteMeta(resource), Node: a.Node, Task: task,
				IntervalMs: interval},
			effect.Send{Node: a.Node, Order: api.Order{Kind: api.OrderClearFail, Key: m.c.TransitionKey(a).String(),
				Rsc: resource, Task: task, Interval: interval}})
	}
	m.out.Add(effect.Done{Action: a.ID, OK: true})
}
