package tasks

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/hcs/database"
	"github.com/holdfast-ha/holdfast/hcs/incidents"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/status"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

const (
	week            = 7 * 24 * time.Hour
	recentIncidents = 5
	// forecastTimeout bounds what the overview waits for a forecast.
	forecastTimeout = 1500 * time.Millisecond
)

func (h *helper) query(ctx context.Context, q protocol.Query) (json.RawMessage, error) {
	if q.Topic == protocol.TopicExplain || q.Topic == protocol.TopicIncident || q.Topic == protocol.TopicRevision {
		if err := protocol.CheckOperand("subject", q.Subject); err != nil {
			return nil, err
		}
	}
	switch q.Topic {
	case protocol.TopicOverview:
		return encode(h.readOverview(ctx))
	case protocol.TopicForecast:
		ctx, cancel := context.WithTimeout(ctx, forecastTimeout)
		defer cancel()
		return encode(get[api.Readiness](ctx, h.s.CRM(), api.PathReadiness+"?quick=1"))
	case protocol.TopicReadiness:
		return encode(h.readReadiness(ctx))
	case protocol.TopicResources:
		return json.Marshal(listResources(h.secrets.Hide(h.secrets.doc.Child("configuration"))))
	case protocol.TopicExplain:
		e, err := readJSON[status.Explanation](ctx, h, "explain", q.Subject)
		if e.Node != nil {
			h.secrets.hideAttributes(e.Node)
		}
		return encode(e, err)
	case protocol.TopicDatabases:
		return encode(readJSON[[]database.Server](ctx, h, "database", "status"))
	case protocol.TopicAlarms:
		return encode(get[api.AlarmStatus](ctx, h.s.CRM(), api.PathAlarms))
	case protocol.TopicFencing:
		return json.Marshal(h.readFencing(ctx))
	case protocol.TopicIncidents:
		return encode(incidents.List(ctx, h.s, incidents.Query{Since: h.s.Now().Add(-cmp.Or(q.Window, week))}))
	case protocol.TopicIncident:
		return encode(incidents.Get(ctx, h.s, q.Subject))
	case protocol.TopicVitals:
		return encode(h.readVitals(ctx, q.Window))
	case protocol.TopicHistory:
		return encode(readJSON[api.History](ctx, h, "config", "history", "--limit", "100"))
	case protocol.TopicRevision:
		return encode(readJSON[protocol.RevisionDiff](ctx, h, "config", "diff", q.Subject))
	}
	return nil, session.Fail(api.CodeUsage, "invalid topic %q", q.Topic)
}

func (h *helper) readOverview(ctx context.Context) (*protocol.Overview, error) {
	// A role may deny the alarms and the incidents, which are then left out.
	var alarms api.AlarmStatus
	var recent []api.Incident
	var extras sync.WaitGroup
	extras.Go(func() { alarms, _ = get[api.AlarmStatus](ctx, h.s.CRM(), api.PathAlarms) })
	extras.Go(func() { recent, _ = incidents.List(ctx, h.s, incidents.Query{Since: h.s.Now().Add(-week)}) })
	st, err := readJSON[status.Overview](ctx, h, "status")
	extras.Wait()
	if err != nil {
		return nil, err
	}
	if st.Cluster == nil {
		return nil, session.Fail(api.CodeNotConnected, "this node has no configuration yet")
	}
	for i := range st.Cluster.Nodes {
		h.secrets.hideAttributes(&st.Cluster.Nodes[i])
	}
	o := &protocol.Overview{Overview: st, Fencing: h.listFenceRoutes(ctx, st.Cluster), Digests: []api.Digest{}}
	for _, n := range alarms.Nodes {
		if n.Digest != nil {
			o.Digests = append(o.Digests, *n.Digest)
		}
	}
	// Overload raises several of these on each node, which would push the failover that it caused off the list.
	recent = slices.DeleteFunc(recent, func(in api.Incident) bool {
		return in.Kind == api.IncidentAlarm || in.Kind == api.IncidentThrottle || in.Kind == api.IncidentMonitor
	})
	o.Incidents = append([]api.Incident{}, recent[:min(len(recent), recentIncidents)]...)
	return o, nil
}

// listFenceRoutes judges the configured devices by the mappings that this node's fenced has checked. Unlike a
// forecast, that asks no other node, so it also works during a failover and on large clusters.
func (h *helper) listFenceRoutes(ctx context.Context, c *state.Cluster) []api.FenceRoute {
	routes := []api.FenceRoute{}
	if !c.Fencing || h.s.Blind(h.secrets.doc) {
		return routes
	}
	ctx, cancel := context.WithTimeout(ctx, fencedTimeout)
	defer cancel()
	coverage := devices.Coverage{Config: devices.Read(h.secrets.doc, h.s.Now()), Facts: &api.ReadinessFacts{}}
	health, unhealthy := get[api.FenceHealth](ctx, h.s.Fencer(), api.PathFenceHealth)
	fencer, _ := get[api.FenceStatus](ctx, h.s.Fencer(), api.PathFenceStatus) // only says whose watchdog is armed
	history, _ := h.readFenceHistory(ctx)                                     // it fails together with the health
	var online []string
	for _, n := range c.Nodes {
		if !n.Online || n.Unclean || n.Kind != "member" {
			continue
		}
		online = append(online, n.Name)
		if unhealthy == nil {
			coverage.Facts.Nodes = append(coverage.Facts.Nodes, api.NodeFacts{Node: n.Name,
				Fencing: &api.FenceHealth{Mappings: health.Mappings},
				Guarded: append(slices.Clone(fencer.Guarded), health.Node)})
		}
	}
	for _, n := range c.Nodes {
		if n.Kind == "member" || n.Kind == "remote" {
			others := slices.DeleteFunc(slices.Clone(online), func(name string) bool { return name == n.Name })
			route := coverage.Route
			if n.Remote != nil {
				route = coverage.RouteRemote
			}
			routes = append(routes, addDeviceFault(route(n.Name, others, c.Quorate), health, history))
		}
	}
	return routes
}

// readReadiness runs the passive checks of hcs doctor. Opening a page must not test fence devices.
func (h *helper) readReadiness(ctx context.Context) (api.Readiness, error) {
	r, err := get[api.Readiness](ctx, h.s.CRM(), api.PathReadiness)
	if !ipc.IsUnknownRoute(err) {
		return r, err
	}
	// A support bundle has no crmd to ask, but the scheduler can still say what the loss of a node would do.
	outcomes, err := readJSON[[]whatif.Outcome](ctx, h, "simulate")
	r.Unchecked = []string{"links, sites, outage times and latent faults: they need the running cluster"}
	for _, o := range outcomes {
		x := api.Scenario{Kind: api.ScenarioNode, Subject: o.Node, Survives: len(o.Lost) == 0,
			Remark: "it is fenced (" + o.Fence + ")"}
		if o.Fence == "" {
			x.Remark = "it is not fenced: " + o.NotFenced
		}
		for _, m := range o.Moves {
			x.Moves = append(x.Moves, api.ScenarioMove{Resource: m.Resource, To: m.To, Role: m.Role})
		}
		for _, l := range o.Lost {
			x.Lost = append(x.Lost, api.ScenarioLoss(l))
		}
		r.Scenarios = append(r.Scenarios, x)
	}
	return r, err
}
