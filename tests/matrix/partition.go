package matrix

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

// isolateNode cuts a node off from its peers. The quorum device and the fence device stay reachable.
func isolateNode(span time.Duration, dropped direction) action {
	return func(r *rig, n *lab.Node) {
		if r.justifiesFence(span) {
			r.takeOut(n)
			if len(r.nodes) == 2 { // the partition is symmetric
				r.takeOut(r.nodes...)
			}
		}
		r.dropTraffic(n, dropped)
		r.sleep(span)
		r.healNetwork()
	}
}

// isolateGradually cuts a node's last path just before the grace period of an sbd cluster ends for its first one. The
// others then declare it lost long before it does the same with them.
func isolateGradually(r *rig, n *lab.Node) {
	first := r.nodes[slices.IndexFunc(r.nodes, func(peer *lab.Node) bool { return peer != n })]
	r.takeOut(n, first)
	r.dropTrafficBetween(n, first, inbound|outbound)
	r.sleep(sbdTolerance - 300*time.Millisecond)
	isolateNode(long, inbound|outbound)(r, n)
}

// failSwitch cuts all machines off from each other, including the BMCs and the quorum device.
func failSwitch(span time.Duration) action {
	return func(r *rig, _ *lab.Node) {
		if r.justifiesFence(span) {
			r.takeOut(r.nodes...)
		}
		r.must(r.lab.Net.Partition(len(r.lab.Nodes())))
		r.sleep(span)
		r.healNetwork()
	}
}

// failSwitchWithSelfFencing makes every node fence itself, through a BMC that it reaches only after the outage.
func failSwitchWithSelfFencing(r *rig, n *lab.Node) {
	r.tryRun(n, "crm_attribute -n no-quorum-policy -v suicide")
	failSwitch(long)(r, n)
	r.sleep(3 * long) // a fence may still be in its delay
}
