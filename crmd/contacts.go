package crmd

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/internal/contacts"
	"github.com/holdfast-ha/holdfast/internal/ring"
)

// updateContacts applies the choice of the nodes with which this one exchanges diagnostics. Only the loop calls it.
func (d *Daemon) updateContacts(now time.Time, latest *snapshot) {
	dc := latest.dc
	in := contacts.Input{View: d.views.Load(), DC: dc, IsVoter: slices.Contains(latest.status.Voters, d.node)}
	in.IsSuccessor = in.IsVoter && findSuccessor(in.View, dc, latest.status.Voters) == d.node
	if old := d.snaps.load(); old != nil && old.doc != latest.doc {
		d.contacts.NoteActivity(now)
	}
	for _, s := range d.file.load().watch.Detect {
		in.NeedsAllAlarms = in.NeedsAllAlarms || s.Action.Everywhere
	}
	for _, s := range d.contacts.Step(now, in) {
		d.neighbours.Watch(s.Watched)
		d.exchange.SetPeers(s.Recipients, s.Sources)
		select {
		case <-d.newContacts:
		default:
		}
		d.newContacts <- s.Recipients
		asked := s.Recipients
		if dc == d.node {
			asked = in.View.ListMemberNames()
		}
		d.abilities.meet(in.View, asked, dc)
		d.tasks.spawn(func(ctx context.Context) {
			for _, node := range s.Preconnect {
				d.peers.Connect(ctx, node)
			}
		})
	}
}

// findSuccessor returns the voter that campaigns first if the DC is lost, "" if there is none.
func findSuccessor(v *api.View, dc string, voters []string) string {
	for i := 0; v != nil && i < len(v.Members); i++ {
		if name := v.Members[i].Name; name != dc && slices.Contains(voters, name) {
			return name
		}
	}
	return ""
}

// diagnosticsTimeout is how long a node waits for diagnostics that it does not hold itself.
const diagnosticsTimeout = 2 * time.Second

// fetchFromDC asks the DC for diagnostics of which this node holds only a part, because the cluster is large. The
// caller's rights apply there too. It reports false if the local part has to do.
func fetchFromDC[T any](ctx context.Context, t toDC, path string) (reply T, ok bool) {
	s := t.snaps.load()
	if s.leads || s.dc == "" || !ring.IsSparse(len(s.status.View.Nodes)) {
		return reply, false
	}
	return fetchFrom[T](ctx, t, s.dc, path)
}

func fetchFrom[T any](ctx context.Context, t toDC, node, path string) (reply T, ok bool) {
	if t.forwarded {
		return reply, false
	}
	ctx, cancel := context.WithTimeout(ctx, diagnosticsTimeout)
	defer cancel()
	return reply, t.client(node).Call(ctx, http.MethodGet, pathClient+path, nil, &reply) == nil
}

// findWatcher returns a member that holds the vitals of a node, "" if this node is as good as any.
func (t toDC) findWatcher(node string) string {
	view := &t.snaps.load().status.View
	watchers := ring.New(view.ListNodeNames()).ListNeighbours(node)
	i := slices.IndexFunc(watchers, func(name string) bool { return hasMember(view, name) })
	if i < 0 || slices.Contains(watchers, t.node) {
		return ""
	}
	return watchers[i]
}

// completeAlarms adds the nodes that this one does not watch, by name. A member that the DC does not know either is
// listed as never heard.
func (t toDC) completeAlarms(ctx context.Context, nodes []api.NodeAlarms) []api.NodeAlarms {
	status, _ := fetchFromDC[api.AlarmStatus](ctx, t, api.PathAlarms)
	nodes = append(nodes, status.Nodes...)
	for _, m := range t.snaps.load().status.View.Members {
		nodes = append(nodes, api.NodeAlarms{Node: m.Name, Age: -1, Alarms: []api.Alarm{}})
	}
	slices.SortStableFunc(nodes, func(a, b api.NodeAlarms) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(uint64(a.Age), uint64(b.Age))) // -1 comes last
	})
	return slices.CompactFunc(nodes, func(a, b api.NodeAlarms) bool { return a.Node == b.Node })
}

// completeIncidents adds the incidents that the DC has and this node lacks, or has in an older version. The newest
// comes first.
func (t toDC) completeIncidents(ctx context.Context, heads []api.Incident) []api.Incident {
	more, ok := fetchFromDC[[]api.Incident](ctx, t, api.PathIncidents)
	if !ok {
		return heads
	}
	heads = append(heads, more...)
	slices.SortFunc(heads, func(a, b api.Incident) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(b.Seq, a.Seq), cmp.Compare(b.Ended, a.Ended))
	})
	heads = slices.CompactFunc(heads, func(a, b api.Incident) bool { return a.ID == b.ID })
	slices.SortFunc(heads, func(a, b api.Incident) int {
		return cmp.Or(cmp.Compare(b.Started, a.Started), cmp.Compare(b.ID, a.ID))
	})
	return heads
}
