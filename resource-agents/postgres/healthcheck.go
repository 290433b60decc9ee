package postgres

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// ProbeAction is the action that Probe runs.
const ProbeAction = api.DatabaseProbeAction

// Probe runs ProbeAction, which crmd calls while a load balancer checks this node. The action is not in
// the metadata, because it must not be configured as an operation.
func Probe(ctx context.Context, p ocf.Process) int {
	a := Agent()
	a.Actions = []ocf.Action{{Name: ProbeAction, Run: func(ctx context.Context, c *ocf.Call) error {
		return json.NewEncoder(p.Stdout).Encode(open(c).prober().probeServer(ctx))
	}}}
	return ocf.Main(ctx, a, p)
}

// probeServer only reads, since it runs concurrently with the cluster's operations.
func (x prober) probeServer(ctx context.Context) api.DatabaseProbe {
	if x.process().postmaster() == 0 {
		return api.DatabaseProbe{State: api.DatabaseStopped}
	}
	if x.dir().empty() || x.resyncer().mending() != nil {
		return api.DatabaseProbe{State: api.DatabaseCopying}
	}
	if why := x.findUnreachable(ctx); why != "" {
		return api.DatabaseProbe{State: api.DatabaseUnknown, Unreachable: why}
	}
	f, err := x.engine.facts(ctx)
	switch {
	case err != nil:
		x.call.Logf("%v", err)
		return api.DatabaseProbe{State: api.DatabaseUnknown}
	case f.primary:
		return api.DatabaseProbe{State: api.DatabasePrimary}
	}
	return api.DatabaseProbe{State: api.DatabaseReplica, Received: f.position, Replayed: f.replayed,
		Streaming: f.streaming}
}

// findUnreachable says why the other nodes cannot connect to this server. It is "" if they can, or if that is unknown.
func (x prober) findUnreachable(ctx context.Context) string {
	if x.peers().loadReports(ctx) != nil {
		return ""
	}
	hasFailed := func(p arbitration.Probe) bool { return p.Node == x.node && p.Error != "" }
	for _, h := range x.reports {
		if h.Refusal != "" || slices.ContainsFunc(h.Probes, hasFailed) { // else the other queries can be saved
			c, err := x.peers().configured(ctx)
			all, unknown := x.peers().members(ctx)
			if err != nil || unknown != nil {
				return ""
			}
			return x.snapshot(c, all).Readiness().Unreachable(x.node)
		}
	}
	return ""
}
