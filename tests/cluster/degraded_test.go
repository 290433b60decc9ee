package cluster

import (
	"testing"
	"time"
)

// startWithoutCRM starts only corosyncd on a node that has left.
func (n *node) startWithoutCRM() {
	n.c.note("--- start corosyncd on %s", n.name)
	n.left = false
	n.net.Start()
}

// secondFaults happen while a member's crmd does not start. Each reports whether it applies to the cluster.
var secondFaults = map[string]func(c *Cluster, pending *node) bool{
	"the DC loses power": func(c *Cluster, _ *node) bool {
		c.findDC().staysOff = true
		c.findDC().cut("an accident")
		return c.size > 2
	},
	"the DC reboots": func(c *Cluster, _ *node) bool {
		dc := c.findDC()
		dc.cut("an accident")
		c.net.At(time.Second, dc.boot)
		return c.size > 2
	},
	"every crmd restarts": func(c *Cluster, _ *node) bool {
		c.restartCRMs(time.Second, c.present()...)
		return true
	},
	"resources are disabled and enabled": func(c *Cluster, _ *node) bool {
		for _, role := range []string{"Stopped", "Started"} {
			for _, r := range c.site.resources {
				if !r.bundled {
					c.admin.setRole(r, role)
				}
			}
			c.net.Run(20 * time.Second)
		}
		return true
	},
	"resources die": func(c *Cluster, _ *node) bool {
		for _, r := range c.site.resources {
			c.agents.die(r.id)
		}
		return true
	},
}

// checkRecovered checks that every service is back within a minute.
func (c *Cluster) checkRecovered() {
	c.net.Run(time.Minute)
	for _, r := range c.site.resources {
		if len(c.agents.where(r.id)) == 0 || r.promotable && c.agents.promoted(r.id) != 1 {
			c.fail("%s is not back", r.id)
		}
	}
}

func TestDCWithoutFenced_LetsAnotherNodeRecover(t *testing.T) {
	forEachSticky(t, 6, func(_ uint64, c *Cluster) {
		if dc := c.findDC(); c.size > 2 {
			victim := c.nodes[(dc.index+1)%c.size]
			dc.killFencer(time.Hour)
			victim.staysOff = true
			victim.cut("an accident")
			c.checkRecovered()
		}
	})
}

func TestPendingMember_DelaysNoRecovery(t *testing.T) {
	for name, happen := range secondFaults {
		t.Run(name, func(t *testing.T) {
			forEachSticky(t, 6, func(seed uint64, c *Cluster) {
				pending := c.nodes[c.rng.IntN(c.size)]
				c.shutDown(pending)
				c.admin.refresh(&resource{}) // the scheduler wants to probe everything there
				c.net.Run(20 * time.Second)
				pending.startWithoutCRM()
				c.net.Run(30 * time.Second)
				if !happen(c, pending) {
					c.broken = nil
					return
				}
				c.checkRecovered()
				if !pending.cutAt.IsZero() {
					c.fail("%s was fenced", pending.name)
				}
			})
		})
	}
}

// restarts make a node forget some of what it knows.
var restarts = []func(n *node){
	func(n *node) {
		n.cut("an accident")
		n.c.net.At(n.c.between(0, 30*time.Second), n.boot)
	},
	func(n *node) { n.restart(n.c.between(0, 10*time.Second), func() {}) },
	func(n *node) { n.killCRM(time.Second) },
	func(n *node) { n.killCorosync(time.Second) },
}

// The BMC of a node that is down may be down too, so a second fence could block every recovery.
func TestNodeThatIsDown_IsNotFencedWhenTheOthersRestartInTurn(t *testing.T) {
	forEachSticky(t, 12, func(seed uint64, c *Cluster) {
		if c.size < 3 {
			return
		}
		retired := c.nodes[c.rng.IntN(c.size)]
		if retired.staysOff = true; seed%2 == 0 {
			c.shutDown(retired)
		}
		retired.cut("an accident")
		c.checkRecovered()
		retired.isRetired = true
		for range 6 {
			if n := c.nodes[c.rng.IntN(c.size)]; n != retired {
				restarts[c.rng.IntN(len(restarts))](n)
				c.net.Run(time.Minute)
				c.checkRecovered()
			}
		}
	})
}

func TestRemoteNodes_OutlastTheCRMOfOneNodeInTwo(t *testing.T) {
	s, _ := (&history{seed: findFullSite()}).site()
	s.nodes, s.size = 2, 2
	c := newCluster(1, s, nil)
	c.form()
	c.supply.brokenUntil = c.now().Add(40 * time.Second) // the silent member outlasts the grace period
	c.findDC().killCRM(time.Hour)
	c.net.Run(2 * time.Minute)
	if far := c.remotes.byName["far1"]; !far.cutAt.IsZero() || len(c.broken) > 0 {
		t.Errorf("far1 was fenced: %v; %v", !far.cutAt.IsZero(), c.broken)
	}
}

func TestColdStart_AsksARemoteNodeButFencesNoneWithoutStartupFencing(t *testing.T) {
	for _, isOff := range []bool{false, true} {
		s, _ := (&history{seed: findFullSite()}).site()
		c := newCluster(1, s, nil)
		c.form()
		c.admin.write("startup", "false", modify("crm_config", `<crm_config>
<cluster_property_set id="cib-bootstrap-options"><nvpair id="startup" name="startup-fencing" value="false"/>
</cluster_property_set></crm_config>`))
		c.awaitIdle()
		far := c.remotes.byName["far1"]
		if isOff {
			far.staysOff = true
			far.cut("an accident")
			c.agents.proven(far.node) // as the administrator promises
		}
		c.blackOut(time.Second)
		for _, n := range c.present() {
			c.agents.proven(n)
		}
		c.routine = true
		c.net.Run(time.Minute)
		if on := c.agents.where("r1"); len(on) != 1 || (on[0] == far.name) == isOff || len(c.broken) > 0 {
			t.Errorf("far1 is off: %v; r1 runs on %v; %v", isOff, on, c.broken)
		}
	}
}
