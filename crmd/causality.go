package crmd

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/orders"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// causality lets an agent read what earlier actions have written on any node. Agents rely on that, because Corosync
// orders all of Pacemaker's messages. Here actions, attributes, the status and raft entries can overtake each other.
type causality struct {
	control *control
	snaps   *snapshots
	barrier atomic.Pointer[readBarrier]
}

// readBarrier is the version of the CIB with which a DC has sent its latest actions to this node.
type readBarrier struct {
	dc      string
	version cib.Version
	// deadline is shared by all reads, so that the loss of the DC delays an agent only once.
	deadline time.Time
}

// makeContext returns what has to go with the next actions on a channel. Only the DC's loop calls it.
func (c *causality) makeContext(channel attrs.Channel) orders.CausalContext {
	return orders.CausalContext{CIBVersion: controller.ReadVersion(c.control.machine).String(),
		Attributes: controller.TakeAttrChanges(c.control.machine, channel)}
}

// applyContext comes before the actions themselves. An agent's query of attributes follows it through the loop.
func (c *causality) applyContext(dc string, in orders.CausalContext) {
	if len(in.Attributes) > 0 {
		c.control.report(controller.AttrReceived{Entries: in.Attributes})
	}
	if version, err := cib.ParseVersion(in.CIBVersion); err == nil { // an older DC sends none
		c.raiseBarrier(dc, version)
	}
}

// raiseBarrier keeps a higher version, because the actions for this node and for its remote nodes are not ordered.
func (c *causality) raiseBarrier(dc string, version cib.Version) {
	for {
		now, old := time.Now(), c.barrier.Load()
		if old.isActive(now, dc) && old.version.Compare(version) > 0 ||
			c.barrier.CompareAndSwap(old, &readBarrier{dc, version, now.Add(lagLimit)}) {
			return
		}
	}
}

func (b *readBarrier) isActive(now time.Time, dc string) bool {
	return b != nil && b.dc == dc && now.Before(b.deadline)
}

// awaitStatus delays an agent's read until this node's status section is recent enough. A node that has that section
// also knows whether it has to ask the DC for the configuration. Other clients do not wait: in a large transition,
// each of their reads would.
func (c *causality) awaitStatus(ctx context.Context) {
	c.awaitBarrier(ctx, func(s *snapshot, version cib.Version) bool {
		return s.doc != nil && s.statusVersion.Compare(version) >= 0 || !isAgent(ctx)
	})
}

// awaitCIB delays a remote node's read, which is never forwarded to the DC, until both sections are recent enough.
func (c *causality) awaitCIB(ctx context.Context) {
	c.awaitBarrier(ctx, func(s *snapshot, version cib.Version) bool {
		configuration := cib.VersionOf(s.doc)
		configuration.NumUpdates = version.NumUpdates
		return s.statusVersion.Compare(version) >= 0 && configuration.Compare(version) >= 0
	})
}

// awaitBarrier gives up at the deadline or with a new DC. An old answer is then better than a failed operation.
func (c *causality) awaitBarrier(ctx context.Context, mayRead func(*snapshot, cib.Version) bool) {
	if b := c.barrier.Load(); b != nil {
		_, _ = c.snaps.await(ctx, time.Until(b.deadline),
			func(s *snapshot) bool { return !b.isActive(time.Now(), s.dc) || mayRead(s, b.version) })
	}
}

// isAgent reports whether a request comes from a resource agent on this node.
func isAgent(ctx context.Context) bool {
	peer, isLocal := ipc.Peer(ctx)
	if !isLocal {
		return false
	}
	resource, _ := proc.Environ(int(peer.PID), "OCF_RESOURCE_INSTANCE")
	return resource != ""
}
