package history

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// applyReachability adds what only Holdfast's DC knows of a remote node. The connection stays off the cluster nodes that
// cannot reach it. If another DC may have started resources there, it is fenced unless it can be connected and asked.
func (r *reader) applyReachability(n *model.Node) {
	if !n.IsRemote() || n.Connection == nil {
		return
	}
	for _, name := range strings.Fields(n.State.Get(lrm.AttrUnreachableFrom)) {
		if host := r.m.NodeNamed(name); host != nil {
			r.st.Ban(n.Connection, host)
		}
	}
	st, connection := r.st.Node(n), r.st.Rsc(n.Connection)
	if r.m.Options.Fencing && connection.Managed && !st.Online && !st.Unclean && !st.Maintenance &&
		slices.Contains(r.input.Unconfirmed, n.Name) {
		st.Unclean, st.Unseen = true, !connection.Failed
	}
}
