package postgres

import (
	"context"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// observation is what an action knows about its server, its files and its peers. Each part is valid only if its error
// is nil; otherwise that part is unknown.
type observation struct {
	facts     facts
	serverErr error

	config     configuration
	members    []arbitration.Member
	clusterErr error

	fullestDisk disk
	volumeErr   error
}

// observe collects the parts concurrently.
func (x supervisor) observe(ctx context.Context) (o observation) {
	var local sync.WaitGroup
	local.Go(func() { o.fullestDisk, o.volumeErr = x.diskWatch().disks(ctx), x.dir().checkVolumes() })
	local.Go(func() { o.facts, o.serverErr = x.awake(ctx) })
	o.clusterErr = together(
		func() (err error) { o.config, err = x.peers().configured(ctx); return err },
		func() error { return x.peers().loadReports(ctx) },
		func() (err error) { o.members, err = x.peers().members(ctx); return err })
	local.Wait()
	return o
}

// snapshot returns the input for the decisions of package arbitration, without the parts that only scores need.
func (x *instance) snapshot(c configuration, all []arbitration.Member) arbitration.Snapshot {
	return arbitration.Snapshot{Record: c.record, Members: all, Health: x.reports, Kinds: x.kinds, Fencing: c.fencing,
		Paused: c.paused}
}

// scoringSnapshot adds the failed promotions and, while there is no primary, the cluster's membership.
func (x scores) scoringSnapshot(ctx context.Context, c configuration, all []arbitration.Member,
) arbitration.Snapshot {
	s := x.snapshot(c, all)
	s.FailedPromotions, s.JustFailed = x.failures(ctx, c)
	if !slices.ContainsFunc(all, func(m arbitration.Member) bool { return m.Primary && !m.Dead }) {
		if here, _, err := x.stack.members(ctx); err == nil {
			s.Online = here
		}
	}
	return s
}
