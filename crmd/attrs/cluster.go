package attrs

import "github.com/holdfast-ha/holdfast/api"

// Values of the node api.ClusterScope belong to no member, so no departure deletes them. Every member repeats them and
// keeps them on disk. They are for state that changes too often for raft and the CIB, and whose older value is safe.

// ListClusterWide returns those entries with their deletions, sorted by name.
func (a *Attrs) ListClusterWide() (entries []Entry) {
	for _, name := range a.names() {
		if e := a.byName[name].values[api.ClusterScope]; e != nil {
			entries = append(entries, *e)
		}
	}
	return entries
}

// ClusterRevision changes with what ListClusterWide returns.
func (a *Attrs) ClusterRevision() uint64 { return a.clusterRevision }
