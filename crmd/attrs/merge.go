package attrs

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// Merge takes entries of another node: a broadcast, what that node repeats of its own, or all that it has.
func (a *Attrs) Merge(now time.Time, entries []Entry) []Output {
	var out []Output
	for _, e := range entries {
		a.counter = max(a.counter, e.Version.Counter)
		at := a.byName[e.Name]
		if at == nil {
			if a.count >= maxAttributes {
				continue
			}
			at = &attribute{set: e.Set, private: e.Private, values: make(map[string]*Entry)}
			a.byName[e.Name] = at
		}
		old := at.values[e.Node]
		if old != nil && !e.Version.Newer(old.Version) {
			if e.Version == old.Version && a.isOwnUnfencing(e) {
				old.Incarnation = e.Incarnation // a peer can see this node's new incarnation first
			}
			continue
		}
		at.dampen = time.Duration(e.Dampen) * time.Millisecond
		same := old != nil && old.Value == e.Value && old.Deleted == e.Deleted
		forgotten := old == nil && e.Settled
		e.Settled = false
		due, dirty := at.due, at.dirty
		a.store(now, at, e)
		if same || forgotten {
			at.due, at.dirty = due, dirty
		}
		if forgotten && a.writer && !at.private {
			out = append(out, Write{[]Entry{e}})
		}
	}
	return append(out, a.Wake(now)...)
}

// FeatureSet is the one attribute that no node repeats, because the DC sets it at each join.
const FeatureSet = "#feature-set"

// Own are the entries that this node repeats to one that may have forgotten them: its own, those of remote nodes,
// the cluster-wide ones, and those of the other nodes that are named.
func (a *Attrs) Own(others ...string) []Entry {
	var out []Entry
	for _, name := range a.names() {
		if name == FeatureSet {
			continue
		}
		out = slices.Grow(out, len(a.byName[name].sorted))
		for _, e := range a.byName[name].sorted {
			if name == Connected || e.Node == a.local || slices.Contains(others, e.Node) || a.isRemote(e.Node) ||
				e.Node == api.ClusterScope {
				out = append(out, *e)
				out[len(out)-1].Settled = true
			}
		}
	}
	if len(out) == 0 {
		return nil
	}
	return out
}

// OwnRevision changes with what Own returns.
func (a *Attrs) OwnRevision() uint64 { return a.own }

// Of are the entries of a node that have a value.
func (a *Attrs) Of(node string) []Entry {
	var out []Entry
	for _, name := range a.names() {
		if e := a.byName[name].values[node]; e != nil && !e.Deleted {
			out = append(out, *e)
		}
	}
	return out
}

// End deletes entries everywhere, as far as they have not changed since.
func (a *Attrs) End(now time.Time, entries []Entry) []Output {
	var ended []Entry
	for _, e := range entries {
		at := a.byName[e.Name]
		if at == nil || at.values[e.Node] == nil || at.values[e.Node].Version != e.Version {
			continue
		}
		if gone := a.change(now, at, e.Name, e.Node, api.AttrUpdate{Op: "delete"}); gone != nil {
			at.due = now
			ended = append(ended, *gone)
		}
	}
	if ended == nil {
		return nil
	}
	return append([]Output{Broadcast{ended}}, a.Wake(now)...)
}
