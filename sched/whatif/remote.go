package whatif

import (
	"cmp"
	"math"
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// OnlineRemotes are the names of the remote nodes that are online and need no fencing, without guest and bundle nodes.
func (d *Decision) OnlineRemotes() (names []string) {
	for _, n := range d.Model.Nodes {
		if st := d.Model.State.Node(n); n.IsRemote() && st.Online && !st.Unclean {
			names = append(names, n.Name)
		}
	}
	return names
}

// IsRemote reports whether a node is a remote node that needs a fence device. Guest and bundle nodes need none.
func (d *Decision) IsRemote(node string) bool {
	n := d.Model.NodeNamed(node)
	return n != nil && n.IsRemote()
}

// IsGuest reports whether a node is fenced by stopping the virtual machine or container in which it runs.
func (d *Decision) IsGuest(node string) bool {
	n := d.Model.NodeNamed(node)
	return n != nil && n.IsGuest()
}

// withLostNode returns the document after any kind of node has failed. The loss of a remote, guest or bundle node is
// recorded as a failed monitor of its connection. A remote node stays down, whereas the cluster restarts a guest.
func (d *Decision) withLostNode(doc *cibxml.Element, node string, noQuorum bool) *cibxml.Element {
	n := d.Model.NodeNamed(node)
	if n.Connection == nil {
		return WithFailure(doc, node, noQuorum)
	}
	if noQuorum {
		doc = WithFailure(doc, "", true)
	}
	host, id := d.Model.State.Current(n.Connection), n.Connection.ID
	if host == nil {
		return doc
	}
	if n.IsRemote() {
		doc = overridden(doc, []string{id}, "target-role", "Stopped")
	}
	return editNodeState(doc, host.Name, func(state *cibxml.Element) *cibxml.Element {
		section := state.Child("lrm")
		all := section.Child("lrm_resources")
		history := all.Find("lrm_resource", id)
		if history == nil {
			return state
		}
		failed := history.WithChild(nil, newFailedMonitor(history, host.Name, d.Input.Now))
		return state.WithChild(section, section.WithChild(all, all.WithChild(history, failed)))
	})
}

// newFailedMonitor makes a failure of the recurring monitor in a history.
func newFailedMonitor(history *cibxml.Element, node string, now int64) *cibxml.Element {
	interval := int64(0)
	for e := range history.Tags("lrm_rsc_op") {
		interval = cmp.Or(interval, lrm.ParseOp(e).IntervalMs)
	}
	interval = cmp.Or(interval, 30000)
	op := lrm.Op{ID: history.ID() + "_last_failure_0", Key: lrm.OpKey(history.ID(), "monitor", interval),
		Task: "monitor", Node: node, IntervalMs: interval, RC: 1, CallID: math.MaxInt32 - 1, LastRCChange: now,
		Transition: lrm.Key{Action: 1, Transition: 1, UUID: lrm.NoUUID}}
	return op.XML()
}

// describeGuestFence says how a guest or bundle node among the failed nodes is fenced.
func (c *comparison) describeGuestFence(failed []string) {
	for _, n := range c.then.Transition.NodeChanges() {
		if n.Fence && n.Node.IsGuest() && slices.Contains(failed, n.Node.Name) && len(c.nodes) == 0 {
			c.out.Fence, c.out.NotFenced = "restart of "+n.Node.Connection.Container.ID, ""
		}
	}
}

// isImplied reports whether a change of a resource only follows from a failure that the forecast names anyway. That
// holds for the connection of a failed node or of a guest, and for the parts of a replica on a failed host.
func (c *comparison) isImplied(r *model.Resource) bool {
	if r.Internal || r.Connection && (r.Bundled() || slices.Contains(c.nodes, r.ID)) {
		return true
	}
	bundle := c.base.Model.Resource(r.Outermost().ID)
	if bundle == nil || bundle.Bundle == nil {
		return false
	}
	return slices.ContainsFunc(bundle.Bundle.List, func(rep *model.Replica) bool {
		parts := []*model.Resource{rep.IP, rep.Container, rep.Child}
		isPart := slices.ContainsFunc(parts, func(p *model.Resource) bool { return p != nil && p.ID == r.ID })
		return isPart && slices.ContainsFunc(c.base.Model.State.Rsc(rep.Container).Running, c.isNode)
	})
}

// bundle compares the replicas of a bundle, and reports them by their hosts.
func (c *comparison) bundle(r *model.Resource) {
	x := c.then.Model.Resource(r.ID)
	if x == nil || x.Kind != model.Bundle { // a file that was never validated can use the id twice
		return
	}
	var before, after, primaries int
	var demoted, promoted []string
	why, whyNotPromoted := "", "no other replica may be promoted"
	for i, rep := range r.Bundle.List {
		next, service := x.Bundle.List[i], cmp.Or(rep.Child, rep.Container)
		from, to := c.base.Model.State.Current(rep.Container), c.host(next.Container)
		ran := from != nil && c.base.Model.State.Current(service) != nil && !c.stopsAnyway(service)
		runs := to != nil && c.host(cmp.Or(next.Child, next.Container)) != nil
		wasPromoted := ran && c.base.Model.State.Rsc(service).Role == model.Promoted
		isPromoted := runs && next.Child != nil && c.role(next.Child) != ""
		switch {
		case ran && !runs && to == nil:
			why = cmp.Or(why, c.why(next.Container))
		case ran && !runs:
			why = cmp.Or(why, c.why(next.Child))
		case ran && c.isNode(from):
			c.out.Moves = append(c.out.Moves, Move{Resource: cmp.Or(rep.Remote, rep.Container).ID, From: from.Name,
				To: to.Name})
		}
		before, after, primaries = before+count(ran), after+count(runs), primaries+count(isPromoted)
		stays := wasPromoted && isPromoted && !c.isNode(from)
		if wasPromoted && !stays {
			demoted = append(demoted, from.Name)
		}
		if isPromoted && !stays {
			promoted = append(promoted, to.Name)
		}
		whyNotPromoted = cmp.Or(c.stuck[resourceTask{next.Child, "promote"}], whyNotPromoted)
	}
	switch {
	case before > 0 && after == 0:
		c.out.Lost = append(c.out.Lost, Loss{Resource: r.ID, Why: why})
		return
	case after < before:
		c.out.Fewer = append(c.out.Fewer, Fewer{Resource: r.ID, Before: before, After: after})
	}
	c.movePromotions(r.ID, demoted, promoted, primaries, whyNotPromoted)
}

func count(yes bool) int {
	if yes {
		return 1
	}
	return 0
}
