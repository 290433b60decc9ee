package site

import (
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/show"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

const maxFenceEvents = 50

type fenceTarget struct {
	state.Node
	Route *api.FenceRoute
	// Last is the newest fence of the node that has ended.
	Last *api.FenceEvent
}

type fencingPage struct {
	protocol.Fencing
	Enabled bool
	Targets []fenceTarget
	Omitted int
}

func loadFencing(r *request) (p fencingPage, err error) {
	o, err := ask[protocol.Overview](r, protocol.Query{Topic: protocol.TopicOverview})
	if err != nil {
		return p, err
	}
	p.Fencing, err = ask[protocol.Fencing](r, protocol.Query{Topic: protocol.TopicFencing})
	p.Enabled = o.Cluster.Fencing
	for _, n := range show.SortNodes(o.Cluster.Nodes) {
		t := fenceTarget{Node: n}
		if i := slices.IndexFunc(o.Fencing, func(x api.FenceRoute) bool { return x.Target == n.Name }); i >= 0 {
			t.Route = &o.Fencing[i]
		}
		isLast := func(e api.FenceEvent) bool { return e.Target == n.Name && !e.Pending() }
		if i := slices.IndexFunc(p.History, isLast); i >= 0 {
			t.Last = &p.History[i]
		}
		p.Targets = append(p.Targets, t)
	}
	p.History, p.Omitted = p.History[:min(len(p.History), maxFenceEvents)], max(0, len(p.History)-maxFenceEvents)
	return p, err
}

// describeDevice calls a device working only if it answers and is verified for each of its nodes.
func describeDevice(d protocol.FenceDevice) badge {
	has := func(state api.MappingState) bool {
		return slices.ContainsFunc(d.Mappings, func(m api.FenceMapping) bool { return m.State == state })
	}
	switch {
	case d.Disabled:
		return badge{"disabled", "warn"}
	case d.Fault != "", has(api.MappingWrong):
		return badge{"failing", "bad"}
	case d.Probe == nil || !d.Probe.OK:
		return badge{"unknown", "warn"}
	case len(d.Mappings) == 0 || has(api.MappingUnverified):
		return badge{"answers, unverified", "warn"}
	}
	return badge{"works", "good"}
}
