package matrix

import (
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
)

// These states and events break one of two links, so they justify no fence and no restart. All other network faults
// affect both links. The clients stay connected.

var blackHole = fabric.Impairment{Loss: 1}

// impairPath impairs one direction between two machines, on each link that the state has not broken.
func (r *rig) impairPath(from, to *lab.Node, how fabric.Impairment) {
	for link := range r.lab.Net.Links() {
		if link > 0 || r.brokenLink == nil || how == blackHole {
			r.must(r.lab.Net.Impair(from.ID, to.ID, link, how))
		}
	}
}

// healNetwork ends all network faults but the state's broken link.
func (r *rig) healNetwork() {
	r.must(r.lab.Net.Heal())
	if r.brokenLink != nil {
		for _, n := range r.nodes {
			r.impairLink(n, 0, inbound, *r.brokenLink)
		}
	}
}

// impairLink impairs one link between a node and its peers.
func (r *rig) impairLink(n *lab.Node, link int, affected direction, how fabric.Impairment) {
	for _, peer := range r.nodes {
		if peer != n && affected&inbound != 0 {
			r.must(r.lab.Net.Impair(peer.ID, n.ID, link, how))
		}
		if peer != n && affected&outbound != 0 {
			r.must(r.lab.Net.Impair(n.ID, peer.ID, link, how))
		}
	}
}

// breakLink impairs the first link between all nodes. It is never repaired.
func breakLink(how fabric.Impairment) func(*rig) {
	return func(r *rig) {
		r.brokenLink = &how
		r.healNetwork()
		r.sleep(long)
	}
}

// degradeLink impairs a node's first link for longer than a crmd may be silent.
func degradeLink(affected direction, how fabric.Impairment) action {
	return func(r *rig, n *lab.Node) {
		r.disruptDatabase(n)
		r.impairLink(n, 0, affected, how)
		r.sleep(4 * long)
		r.healNetwork()
	}
}

// alternateLinks fails each link as soon as the other one is back, as a rolling restart of the switches does.
func alternateLinks(span time.Duration) action {
	return func(r *rig, n *lab.Node) {
		r.disruptDatabase(n)
		for turn := range int(4 * long / span) {
			r.impairLink(n, turn%2, inbound|outbound, blackHole)
			r.sleep(span)
			r.healNetwork()
		}
	}
}

// pullCable also cuts the node off from the clients, so its services have to move.
func pullCable(r *rig, n *lab.Node) {
	r.disrupt(n)
	r.tryRun(n, `cibadmin --create -o constraints -X '<rsc_colocation id="follow-address" rsc="db-clone"
		rsc-role="Promoted" with-rsc="service" score="INFINITY"/>'`) // that primary has no address of its own
	r.must(r.lab.Net.Pull(n.ID, 0, true))
	r.sleep(4 * long)
	r.healNetwork()
}

// disruptDatabase allows the demotion of a primary that no replica reaches on the clients' network.
func (r *rig) disruptDatabase(n *lab.Node) {
	if r.hasDatabase && len(r.nodes) > 2 {
		r.disrupt(n)
	}
}
