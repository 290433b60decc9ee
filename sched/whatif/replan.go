package whatif

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched/action"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// maxPlans bounds the plans that a forecast follows after a failure.
const maxPlans = 3

// isIncomplete reports whether a plan does not reach its goal, so that crmd plans again from what it has achieved.
func (c *comparison) isIncomplete() bool {
	return len(c.stuck) > 0 || slices.ContainsFunc(c.then.Model.All, func(r *model.Resource) bool {
		wanted := r.Kind == model.Primitive && c.then.Assignment.S.Rsc(r).NextRole == model.Promoted
		return wanted && c.role(r) == ""
	})
}

// operationOrder is the order in which one plan changes a resource on a node.
var operationOrder = []string{"demote", "migrate_to", "stop", "migrate_from", "start", "promote"}

// withResults returns the document after the operations of the plan that can be carried out, nil if there are none.
func (c *comparison) withResults(doc *cibxml.Element) *cibxml.Element {
	var done []*action.Action
	for i, a := range c.steps.actions {
		executed := a.Rsc != nil && a.Node != nil && c.steps.graph.Synapses[i].Action.Kind != graph.Pseudo
		if executed && slices.Contains(operationOrder, a.Task) && c.happens(a.Rsc, a.Task) {
			done = append(done, a)
		}
	}
	if len(done) == 0 {
		return nil
	}
	slices.SortStableFunc(done, func(a, b *action.Action) int {
		return slices.Index(operationOrder, a.Task) - slices.Index(operationOrder, b.Task)
	})
	for _, a := range done {
		doc = editNodeState(doc, a.Node.Name, func(state *cibxml.Element) *cibxml.Element {
			return c.withResult(state, a)
		})
	}
	for i := range c.steps.actions {
		target := c.steps.fenceTarget(i)
		if target != "" && !slices.Contains(c.unfenceable, target) {
			doc = editNodeState(doc, target, func(state *cibxml.Element) *cibxml.Element {
				return state.WithAttr("expected", "down").WithChildren(nil)
			})
		}
	}
	return doc
}

// withResult replaces the history of a resource on a node with the success of an operation.
func (c *comparison) withResult(state *cibxml.Element, a *action.Action) *cibxml.Element {
	r, conf := a.Rsc, c.then.Transition.B.Conf
	id := r.ID
	if !r.Unique && r.Top().Anonymous() {
		id = r.XMLID
	}
	task := cmp.Or(map[string]string{"migrate_to": "stop", "migrate_from": "start", "demote": "start"}[a.Task], a.Task)
	op := lrm.Op{ID: id + "_last_0", Key: lrm.OpKey(id, task, 0), Task: task, Node: a.Node.Name, CallID: math.MaxInt32,
		LastRCChange: c.then.Input.Now,
		Transition:   lrm.Key{Action: 1, Transition: 1, UUID: lrm.NoUUID},
		Digest:       conf.Compute(r, conf.Op(r, task, 0, a.Node), a.Node, "", nil, false).All}
	history := cibxml.New("lrm_resource", "id", id, "class", r.Agent.Class, "type", r.Agent.Type).Append(op.XML())
	if r.Agent.Provider != "" {
		history.Set("provider", r.Agent.Provider)
	}
	all := cibxml.New("lrm_resources").Append(history)
	for other := range state.Child("lrm").Child("lrm_resources").Tags("lrm_resource") {
		if other.ID() != id {
			all.Append(other)
			continue
		}
		for old := range other.Tags("lrm_rsc_op") { // without it, the record on the other node is a partial migration
			if strings.HasPrefix(old.Get("operation"), "migrate_") && old.ID() != op.ID {
				history.Append(old)
			}
		}
	}
	return state.WithChild(state.Child("lrm"), cibxml.New("lrm", "id", state.ID()).Append(all))
}

func editNodeState(doc *cibxml.Element, node string, edit func(*cibxml.Element) *cibxml.Element) *cibxml.Element {
	status := doc.Child("status")
	for state := range status.Tags("node_state") {
		if state.Get("uname") == node {
			return doc.WithChild(status, status.WithChild(state, edit(state)))
		}
	}
	return doc
}
