package ophistory

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
)

// Delete tells a node to delete the history of a resource, which the status no longer has. Other parts ask for it as
// an output.
type Delete struct {
	Node, Resource string
	Meta           map[string]string // of the order
}

// RetryDeletions ends a join. It repeats the deletions that have not reached the node.
type RetryDeletions struct{ Node string }

func (Delete) input()         {}
func (RetryDeletions) input() {}
func (Delete) Effect()        {}

// requestDeletion sends the order, and remembers it until the node confirms it.
func (m *Machine) requestDeletion(in Delete) {
	if m.members.Member(in.Node) != nil {
		if m.unconfirmed[in.Node] == nil {
			m.unconfirmed[in.Node] = make(map[string]bool)
		}
		m.unconfirmed[in.Node][in.Resource] = true
	}
	m.out.Add(effect.Send{Node: in.Node, Order: api.Order{Kind: api.OrderDelete, Rsc: in.Resource, Meta: in.Meta}})
}

func (m *Machine) confirmDeletion(node string, event *api.OpEvent) {
	if event != nil && event.Op.Task == "delete" {
		delete(m.unconfirmed[node], event.Rsc)
	}
}

// reconcileDeletions follows a join. What remains unconfirmed are the histories that the node has brought back.
func (m *Machine) reconcileDeletions(node string, unsent []api.OpEvent) {
	for i := range unsent {
		m.confirmDeletion(node, &unsent[i])
	}
	maps.DeleteFunc(m.unconfirmed[node], func(id string, _ bool) bool { return m.c.StatusOf(node).Resource(id) == nil })
}

func (m *Machine) retryDeletions(node string) {
	var ids []string
	for _, r := range m.c.StatusOf(node).Resources() {
		if m.unconfirmed[node][r.ID()] {
			ids = append(ids, r.ID())
		}
	}
	if ids != nil && m.canProbe(node) {
		m.deleteFromNode(node, ids)
		m.out.Replan("Resource history deleted")
	}
}

// deleteFromNode deletes the histories of resources in the status and on their node.
func (m *Machine) deleteFromNode(node string, ids []string) {
	for _, id := range slices.Backward(ids) { // deleting from the end moves nothing
		// A reload in flight does not show whether the resource is promoted. Its result replaces the history.
		if !slices.ContainsFunc(m.flights.List(node, id), isReload) {
			m.forget(node, id)
		}
	}
	for _, id := range ids {
		m.requestDeletion(Delete{Node: node, Resource: id})
	}
}

func isReload(a *inflight.Action) bool { return lrm.Reloads(a.Task) }
