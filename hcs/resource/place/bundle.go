package place

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

// resolveReplica finds the replica that a wish about the promoted role of a bundle means. The user may name the replica
// or its host. The scheduler applies such a constraint only if it names the replica's node.
func (w *wish) resolveReplica(st *state.Cluster) error {
	r := st.Find(w.resource)
	if r == nil || r.Kind != "bundle" || !w.promoted || w.node == "" {
		return nil
	}
	matches := slices.DeleteFunc(slices.Clone(r.Members), func(m state.Resource) bool {
		return m.ID != w.node && m.Replica.Host != w.node
	})
	switch {
	case len(matches) == 0 || matches[0].Replica.Host == "":
		return session.Fail(api.CodeUsage, "no replica of %s runs on %s; see: hcs resource status %[1]s", w.resource,
			w.node)
	case len(matches) > 1:
		return session.Fail(api.CodeUsage, "%s runs several replicas of %s; name one of them, such as %s", w.node,
			w.resource, matches[0].ID)
	}
	w.replica, w.node = matches[0].ID, matches[0].Replica.Host
	return nil
}
