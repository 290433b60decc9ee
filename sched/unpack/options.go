package unpack

import (
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/clusteropt"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// options reads crm_config. It also sets the health scores, because all scores that are read later may use their names.
func (b *Builder) options(config *cibxml.Element) {
	in := effective.ReadOptions(b.world, config, b.m.Doc.Get("validate-with"))
	for _, name := range clusteropt.Scheduler {
		if v, set := in.Lookup(name); set && !in.Has(name) {
			b.log.ConfigError("Using default value for cluster option '%s' because '%s' is invalid", name, v)
		}
	}
	o := &b.m.Options
	*o = model.Options{
		Raw: in.Properties, Symmetric: in.Symmetric, Maintenance: in.Maintenance,
		StartFatal: in.StartFailureIsFatal, StartupProbes: in.StartupProbes, ShutdownLock: in.ShutdownLock,
		Fencing: in.FencingEnabled, StartupFencing: in.FencingEnabled && in.StartupFencing,
		FenceAction: in.FenceAction, FenceTimeout: in.Text("stonith-timeout"),
		Watchdog: in.HaveWatchdog, ParallelFencing: in.ConcurrentFencing,
		PriorityDelay: int64(in.PriorityDelay / time.Second), PendingLimit: int64(in.PendingTimeout / time.Second),
		ClusterName: in.ClusterName, ClusterDelay: in.Text("cluster-delay"),
		BatchLimit: in.Text("batch-limit"), MigrationLimit: in.Text("migration-limit"),
		StopAll: in.StopAll, StopOrphans: in.StopOrphans,
		CancelOrphans: in.CancelOrphans, RemoveAfterStop: in.RemoveAfterStop,
		HealthStrategy: in.Text("node-health-strategy"), Health: in.Health, HealthBase: in.HealthBase,
	}
	if o.ShutdownLock {
		o.LockLimit = int64(in.ShutdownLockLimit / time.Second)
	}
	if in.Text("stonith-action") == "poweroff" {
		b.log.ConfigWarningOnce("Support for stonith-action of 'poweroff' is deprecated and will be removed in a future release (use 'off' instead)")
	}
	o.Placement = map[string]model.Placement{"utilization": model.PlaceUtilization, "minimal": model.PlaceMinimal,
		"balanced": model.PlaceBalanced}[in.Text("placement-strategy")]
	b.quorumPolicy(in.NoQuorum)
	b.world.Health = in.Health
	if o.Watchdog {
		b.m.HasFenceDevice = true
	}
}

func (b *Builder) quorumPolicy(policy effective.QuorumPolicy) {
	o := &b.m.Options
	switch policy {
	case effective.QuorumIgnore:
		o.NoQuorum = model.QuorumIgnore
	case effective.QuorumFreeze:
		o.NoQuorum = model.QuorumFreeze
	case effective.QuorumDemote:
		o.NoQuorum = model.QuorumDemote
	case effective.QuorumFence:
		switch {
		case !o.Fencing:
			b.log.ConfigError("Resetting no-quorum-policy to 'stop' because fencing is disabled")
		case !b.m.Quorum && !b.m.NoQuorumPanic:
			b.log.Notice("Resetting no-quorum-policy to 'stop' because cluster has never had quorum")
		default:
			o.NoQuorum = model.QuorumSuicide
		}
	}
}

// wantsUnfencing reports whether any meta attribute of a resource, or resource default, asks for unfencing. Like Pacemaker
// it looks only for the words and ignores rules, so it may also find a setting that does not apply.
func wantsUnfencing(resources, defaults *cibxml.Element) bool {
	found := false
	look := func(meta *cibxml.Element) {
		for p := range meta.Tags("nvpair") {
			if name := p.Get("name"); (name == "provides" || name == "requires") && p.Get("value") == "unfencing" {
				found = true
			}
		}
	}
	resources.Walk(func(e *cibxml.Element) bool {
		if e.IsTag("meta_attributes") && e != resources {
			look(e)
		}
		return !found
	})
	for meta := range defaults.Tags("meta_attributes") {
		look(meta)
	}
	return found
}
