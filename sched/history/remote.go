package history

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// restoreConnection keeps a node that is in use although its connection was deleted. As an orphan, it is drained or
// fenced, even if no history has the connection any more.
func (r *reader) restoreConnection(state *cibxml.Element) {
	if name := state.Get("uname"); state.Get(lrm.AttrInUse) == "true" && r.m.Resource(name) == nil {
		r.b.AddOrphan(cibxml.New("lrm_resource", "id", name, "class", "ocf", "provider", "pacemaker", "type", "remote"))
	}
}

// applyReachability adds what only Holdfast's DC knows of a remote node. The connection stays off the cluster nodes
// that cannot reach it. If another DC may have started resources there, it is fenced unless it can be connected and
// asked.
func (r *reader) applyReachability(n *model.Node) {
	if n.Connection == nil || !n.IsRemote() && !n.Connection.Bundled() {
		return
	}
	for _, name := range strings.Fields(n.State.Get(lrm.AttrUnreachableFrom)) {
		if host := r.m.NodeNamed(name); host != nil {
			r.st.Ban(n.Connection, host)
		}
	}
	if !n.IsRemote() {
		return
	}
	st, connection := r.st.Node(n), r.st.Rsc(n.Connection)
	if r.m.Options.Fencing && connection.Managed && !st.Online && !st.Unclean && !st.Maintenance &&
		slices.Contains(r.input.Unconfirmed, n.Name) {
		st.Unclean, st.Unseen = true, !connection.Failed
	}
	if st.Unclean && connection.Failed && connection.NoMigration && r.hasOwnMigration(n.Connection.ID) {
		// The target of a move was lost, which says nothing about the node. A new connection revokes the fence.
		st.Unseen = true
	}
}

// hasOwnMigration reports whether Holdfast has recorded a live migration of a resource, and no failure since.
// Pacemaker's histories keep Pacemaker's plans.
func (r *reader) hasOwnMigration(resource string) bool {
	return slices.ContainsFunc(r.states, func(s *nodeState) bool {
		return slices.ContainsFunc(s.records, func(h *model.History) bool {
			return h.ID == resource && slices.ContainsFunc(h.Ops, func(move *model.Op) bool {
				hasFailedSince := func(o *model.Op) bool { return o.Task == "asyncmon" && o.CallID > move.CallID }
				return move.XML.Get("crm-debug-origin") == lrm.OriginMigration &&
					!slices.ContainsFunc(h.Ops, hasFailedSince)
			})
		})
	})
}
