package crmd

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/executor"
	"github.com/holdfast-ha/holdfast/crmd/internal/health"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/ring"
)

const (
	// precheckTimeout ends a precheck. After a longer fence, the duplicate address check hardly counts.
	precheckTimeout = 2 * time.Second
	// maxPrechecks bounds the processes, because overload also makes nodes suspect.
	maxPrechecks = 4
)

// precheckAddresses begins the duplicate check for the floating addresses of a node that has just become suspect, in
// case this node has to take them over. In a large cluster it seldom has to. Only the loop calls it.
func (d *Daemon) precheckAddresses(now time.Time, old, v *api.View) {
	if old == nil || len(old.Suspects) > 0 || len(v.Suspects) == 0 || ring.IsSparse(len(v.Members)) ||
		now.Before(d.precheckEnd) {
		return
	}
	d.precheckEnd = now.Add(precheckTimeout)
	doc, config := d.snaps.doc(), d.host.tuned.view
	d.tasks.spawn(func(context.Context) {
		addresses := listAddressesOn(doc, config, v.Suspects[0].Name)
		for _, r := range addresses[:min(len(addresses), maxPrechecks)] {
			op := executor.Op{Rsc: r.ID, Class: r.Agent.Class, Provider: r.Agent.Provider, Type: r.Agent.Type,
				Task: api.AddressPrecheckAction, Params: r.Params(config.Node(d.node, doc)).Map(),
				TimeoutMs: precheckTimeout.Milliseconds()}
			d.tasks.spawn(func(ctx context.Context) { d.exec.ByHand(ctx, op) }) // without it, the start is only slower
		}
	})
}

// listAddressesOn returns the resources of ocf:holdfast:vip that are active on a node.
func listAddressesOn(doc *cibxml.Element, config *effective.Config, node string) []*effective.Resource {
	if doc == nil || config == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(config.Primitives()), func(r *effective.Resource) bool {
		return r.Agent.Provider != "holdfast" || r.Agent.Type != "vip" || !health.IsStartedOn(doc, r.ID, node)
	})
}
