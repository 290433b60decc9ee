package postgres

import (
	"context"
	"encoding/json"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// ProbeAction is the action that Probe runs.
const ProbeAction = api.DatabaseProbeAction

// Probe runs ProbeAction, which crmd calls while a load balancer checks this node. The action is not in
// the metadata, because it must not be configured as an operation.
func Probe(ctx context.Context, p ocf.Process) int {
	a := Agent()
	a.Actions = []ocf.Action{{Name: ProbeAction, Run: func(ctx context.Context, c *ocf.Call) error {
		return json.NewEncoder(p.Stdout).Encode(open(c).probeServer(ctx))
	}}}
	return ocf.Main(ctx, a, p)
}

// probeServer only reads, since it runs concurrently with the cluster's operations.
func (x *instance) probeServer(ctx context.Context) api.DatabaseProbe {
	if x.postmaster() == 0 {
		return api.DatabaseProbe{State: api.DatabaseStopped}
	}
	if x.empty() || x.mending() != nil {
		return api.DatabaseProbe{State: api.DatabaseCopying}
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
