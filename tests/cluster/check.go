package cluster

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// starts checks that a resource may be started by an order.
func (c *Cluster) starts(s *service, order string) {
	if c.site.device(s.rsc) || s.proven {
		return
	}
	if n := s.n.net; n != nil && n.Up && n.View != nil && n.View.Stale {
		c.fail("%s is started on %s, which stood still and does not know what the others have done", s.rsc, s.n.name)
	}
	for _, o := range c.agents.services {
		switch {
		case o == s || o.rsc != s.rsc || c.site.resource(s.rsc).clone || c.ordered[order].Before(c.site.resource(s.rsc).singleFrom) || o.failed || o.proven:
		case o.dead:
			c.fail("%s is started on %s, but was on %s, of which nobody has proven that it is down", s.rsc, s.n.name, o.n.name)
		default:
			c.fail("%s is started on %s while it is on %s", s.rsc, s.n.name, o.n.name)
		}
	}
	if s.n.remote != nil {
		return // sites with remote nodes have no order constraints
	}
	if c.now().Sub(c.ordered[order]) > callTimeout {
		return // the order was late; what it needed may have ended since
	}
	dc := c.leader()
	if name := s.n.crm.worker.DC(); name != "" {
		dc = c.node(name).crm
	}
	for _, first := range c.site.resource(s.rsc).after {
		if c.agents.botched[first] && !c.managed(first) {
			continue // as in Pacemaker, it counts as active until it has been stopped
		}
		if !c.up(first, dc, c.ordered[order]) {
			c.fail("%s is started on %s before %s", s.rsc, s.n.name, first)
		}
	}
}

// orders checks that a DC may give an order.
func (c *Cluster) orders(dc *crm, o api.Order) {
	if o.Kind == api.OrderShutdown || o.Kind == api.OrderOp && o.Task != "monitor" {
		c.lastAction = action{c.now(), o.Kind + " " + o.Task + " " + o.Rsc}
	}
	if o.Kind == api.OrderOp && (o.Task == "start" || o.Task == "promote") && !c.site.device(o.Rsc) && !dc.received.Quorum.Quorate {
		c.fail("%s orders to %s %s without quorum", dc.n.name, o.Task, o.Rsc)
	}
}

// fences checks that a DC may have a node fenced. Without quorum that is only a member.
func (c *Cluster) fences(dc *crm, target *node) {
	c.lastAction = action{c.now(), "fence " + target.name}
	if c.harmless.active || c.routine || target.isRetired {
		c.fail("%s has %s fenced, which was not harmed", dc.n.name, target.name)
	}
	if target.remote != nil {
		c.checkRemoteFence(dc, target.remote)
		return
	}
	if !dc.received.Quorum.Quorate && !dc.received.Has(target.id) {
		c.fail("%s has %s fenced without quorum", dc.n.name, target.name)
	}
}

// promotes checks that an instance may be promoted.
func (c *Cluster) promotes(s *service) {
	for _, o := range c.agents.services {
		if o != s && o.rsc == s.rsc && o.promoted && !o.failed && !o.proven && !s.proven {
			c.fail("%s is promoted on %s while it is promoted on %s", s.rsc, s.n.name, o.n.name)
		}
	}
}

// up reports whether a resource was started, as far as a DC could know at a time: it learns only later that a node or a resource is dead.
func (c *Cluster) up(rsc string, dc *crm, then time.Time) bool {
	for _, s := range c.agents.services {
		if s.rsc == rsc && s.started && (!s.proven || dc != nil && dc.view.Has(s.n.id)) {
			return true
		}
	}
	for _, s := range c.agents.stopped {
		if s.rsc == rsc && dc != nil && (s.dc != dc.n.name || s.told.After(then)) && dc.view.Has(s.n.id) {
			return true
		}
	}
	return false
}

// stops checks that a resource may be stopped: what depends on it has to be stopped before, where both are members of one
// partition. Like Pacemaker, the scheduler restarts nothing else when an agent is replaced.
func (c *Cluster) stops(s *service) {
	replaced := func(s *service) bool { return !c.site.device(s.rsc) && s.agent != c.configured(s.rsc) }
	if s.n.remote != nil || s.n.crm.view == nil || slices.ContainsFunc(c.agents.services, replaced) {
		return
	}
	for _, o := range c.agents.services {
		for _, first := range c.site.resource(o.rsc).after {
			if first == s.rsc && c.managed(o.rsc) && !o.dead && !o.failed && o.started && !o.ending && s.n.crm.view.Has(o.n.id) && !c.site.resource(first).cloned() {
				c.fail("%s is stopped on %s before %s on %s", s.rsc, s.n.name, o.rsc, o.n.name)
			}
		}
	}
}

const (
	lookEvery = time.Second
	// maxDiffers is how many times in a row a node may show another status than its DC, while nothing is wrong between them.
	maxDiffers = int(mirrorPatience/lookEvery) + 2
)

// look checks every now and then that the nodes show the status that their DC has.
func (c *Cluster) look() {
	c.net.At(lookEvery, c.look)
	for _, n := range c.nodes {
		if !c.misled(n) {
			delete(c.differs, n.name)
		} else if c.differs[n.name]++; c.differs[n.name] == maxDiffers {
			c.fail("%s shows another status than its DC %s", n.name, n.crm.worker.DC())
		}
	}
}

func (c *Cluster) misled(n *node) bool {
	if n.crm == nil || n.crm.stands() || n.crm.machine.Leads() || n.crm.worker.DC() == "" || c.net.Faults.Loss > 0 {
		return false
	}
	dc := c.node(n.crm.worker.DC())
	if dc == n || dc.crm == nil || dc.crm.stands() || !dc.crm.machine.Takes(n.name, n.crm.session) || !c.connects(n, dc) {
		return false
	}
	own, its := n.crm.machine.Document(), dc.crm.machine.Document()
	return own != nil && its != nil && own.Child("status") != its.Child("status") && !expected(own).Equal(expected(its))
}

// expected is the status of the nodes that are expected to be members. A follower forgets the others when they join.
func expected(doc *cibxml.Element) *cibxml.Element {
	status := doc.Child("status")
	return status.WithChildren(slices.DeleteFunc(slices.Clone(status.Children), func(n *cibxml.Element) bool { return n.Get("expected") != "member" }))
}

// office is a term in an epoch of the log.
type office struct{ epoch, term uint64 }

// elected checks that a term has one leader.
func (c *Cluster) elected(r *raft) {
	o := office{r.disk.content().Epoch, r.disk.term}
	if other := c.leaders[o]; other != "" && other != r.n.name {
		c.fail("%s and %s lead the log in term %d", other, r.n.name, o.term)
	}
	c.leaders[o] = r.n.name
}
