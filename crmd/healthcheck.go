package crmd

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/executor"
	"github.com/holdfast-ha/holdfast/crmd/internal/health"
	"github.com/holdfast-ha/holdfast/crmd/internal/healthserver"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/daemon/views"
)

// healthChecks gives the server for the health checks of load balancers the state of this node.
type healthChecks struct {
	node       string
	control    *control
	operations *operations
	views      *views.Follower
	snaps      *snapshots
	file       *clusterFile
	server     *healthserver.Server
	rejoin     health.Rejoin // the loop owns it
}

// wire makes the server.
func (h *healthChecks) wire() {
	h.server = healthserver.New(healthserver.Config{Node: h.node, Settings: h.settings, Doc: h.snaps.doc,
		Sample: h.sample, Probe: h.probeDatabase, Spawn: h.operations.tasks.spawn, Log: h.operations.log})
}

func (h *healthChecks) settings() (address, resource string) {
	f := h.file.load()
	if self := f.Node(h.node); self != nil { // else it is being removed
		address = f.HealthCheck.Address(self.Links)
	}
	return address, f.HealthCheck.Resource
}

// trackRejoin is called by the loop for each CIB that it publishes, and with nil for each view.
func (h *healthChecks) trackRejoin(now time.Time, doc *cibxml.Element) {
	h.rejoin.Step(now, h.views.Load(), doc)
}

func (h *healthChecks) sample(ctx context.Context, t health.Target) (health.Facts, error) {
	return loop.Ask(ctx, h.control.calls, func() health.Facts {
		now := time.Now()
		h.views.Doubt(now) // this process may have stalled since the loop last checked
		f := health.Facts{Node: h.node, Doc: h.control.machine.Document(), View: h.views.Load(),
			Fenced: h.operations.fenced, Instances: map[string][]worker.Instance{}}
		h.trackRejoin(now, f.Doc)
		f.Rejoin = h.rejoin
		for _, primitive := range t.Primitives {
			f.Instances[primitive] = h.operations.worker.Instances(primitive)
		}
		if t.Database != "" {
			f.Members, _ = h.control.machine.Attrs(health.MembersAttribute(t.Database), "")
		}
		return f
	})
}

// databaseProbeTimeout bounds a probe of a database server that hangs.
const databaseProbeTimeout = 4 * time.Second

// probeDatabase has the agent ask the local server. It bypasses the queue of operations, and so delays none.
func (h *healthChecks) probeDatabase(ctx context.Context, database string) (probe api.DatabaseProbe) {
	params, _ := loop.Ask(ctx, h.control.calls, func() map[string]string { // nil when crmd ends
		return maps.Clone(h.operations.worker.Parameters(database))
	})
	if params == nil {
		return probe
	}
	out := h.operations.exec.ByHand(ctx, executor.Op{Rsc: database, Class: "ocf", Provider: "holdfast",
		Type: "postgres", Task: api.DatabaseProbeAction, Params: params, Meta: map[string]string{"on_node": h.node},
		TimeoutMs: databaseProbeTimeout.Milliseconds()})
	if json.Unmarshal([]byte(out.Stdout), &probe) != nil || probe.State == api.DatabaseUnknown {
		h.operations.log.Debug("a database did not answer the probe of a health check", "resource", database,
			"reason", out.ExitReason, "output", out.Stderr)
		return api.DatabaseProbe{}
	}
	return probe
}

func (h *healthChecks) listener(*http.Request) (any, error) { return h.server.Listener(), nil }
