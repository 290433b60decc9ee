package cluster

import (
	"os"
	"slices"
	"testing"
	"time"
)

// routineStep is something that an administrator or a package upgrade does to a healthy cluster.
type routineStep struct {
	name string
	do   func(c *Cluster, n *node)
}

var routineSteps = []routineStep{
	{"restart crmd", func(c *Cluster, n *node) { n.killCRM(c.between(0, 3*time.Second)) }},
	{"restart every crmd", func(c *Cluster, _ *node) {
		for _, n := range c.present() {
			n.killCRM(c.between(0, 3*time.Second))
		}
	}},
	{"restart fenced", func(c *Cluster, n *node) { n.killFencer(c.between(0, 3*time.Second)) }},
	{"restart corosyncd", func(c *Cluster, n *node) {
		c.interrupt(token/2, func(length time.Duration) { n.killCorosync(length) })
	}},
	{"pause", func(c *Cluster, n *node) {
		c.interrupt(defaultGrace/2, func(length time.Duration) { c.pauseFor(n.index, length) })
	}},
	{"refresh", func(c *Cluster, _ *node) { c.admin.refresh(c.site.resources[c.rng.IntN(len(c.site.resources))]) }},
	{"refresh everything", func(c *Cluster, _ *node) { c.admin.refresh(&resource{}) }},
	{"write", func(c *Cluster, _ *node) { c.admin.mark() }},
}

// interrupt stops a node's heartbeats, but only while every other node has a complete view.
func (c *Cluster) interrupt(limit time.Duration, begin func(length time.Duration)) {
	isComplete := !slices.ContainsFunc(c.present(), func(n *node) bool {
		return n.paused || !n.net.Up || n.net.View == nil || n.net.View.Stale || len(n.net.View.Members) < c.size
	})
	if isComplete {
		begin(c.between(0, limit))
	}
}

// runRoutine makes a few steps, of which some overlap.
func (c *Cluster) runRoutine() {
	for range c.rng.IntN(5) {
		step, n := routineSteps[c.rng.IntN(len(routineSteps))], c.nodes[c.rng.IntN(c.size)]
		c.note("--- %s (%s)", step.name, n.name)
		step.do(c, n)
		c.net.Run(c.between(0, []time.Duration{100 * time.Millisecond, 5 * time.Second}[c.rng.IntN(2)]))
	}
}

func (c *Cluster) shutDown(nodes ...*node) {
	for _, n := range nodes {
		if n.crm != nil {
			n.stop()
		}
	}
	c.await("the nodes have left", func() bool {
		return !slices.ContainsFunc(nodes, func(n *node) bool { return !n.left || n.net.Up })
	})
}

// startStacks returns as soon as the nodes are members, which is before their crmds have started.
func (c *Cluster) startStacks(nodes []*node, maxDelay time.Duration) {
	for _, n := range nodes {
		n.startWithoutCRM()
		n.again(c.between(0, maxDelay), n.startStack)
	}
	c.await("the nodes are members", func() bool { return c.leader() != nil && len(c.leader().view.Members) == c.size })
}

func (c *Cluster) await(what string, happened func() bool) {
	if c.net.RunUntil(c.now().Add(recovery), func() bool { return len(c.broken) > 0 || happened() }); !happened() {
		c.fail("timeout: %s: %s", what, c.unsettled())
	}
}

func (c *Cluster) awaitIdle() {
	c.net.Run(5 * time.Second)
	c.await("the cluster is idle", func() bool { return c.unsettled() == "" })
}

func (c *Cluster) setMaintenance(value bool) {
	c.admin.maintain(value)
	c.await("the write is acknowledged", func() bool { return len(c.admin.writes) == 0 })
}

// restartInMaintenance ends the maintenance while the last nodes are pending, and sometimes long before they join.
func (c *Cluster) restartInMaintenance() {
	c.setMaintenance(true)
	for range 1 + c.rng.IntN(3) {
		c.runRoutine()
		c.awaitIdle()
		from := c.rng.IntN(c.size)
		nodes := c.nodes[from : from+1+c.rng.IntN(c.size-from)]
		c.shutDown(nodes...)
		c.runRoutine()
		c.startStacks(nodes, 3*time.Second)
	}
	if n := c.nodes[c.rng.IntN(c.size)]; c.rng.IntN(2) == 0 {
		c.awaitIdle()
		c.shutDown(n) // no steps follow: a new DC would fence a member whose crmd stays down for so long
		c.startStacks([]*node{n}, time.Minute)
		c.setMaintenance(false)
		c.awaitIdle()
	}
	c.setMaintenance(false)
}

func (c *Cluster) makeSticky() {
	c.admin.write("sticky", "100", modify("configuration", `<configuration><rsc_defaults>
<meta_attributes id="defaults"><nvpair id="sticky" name="resource-stickiness" value="100"/></meta_attributes>
</rsc_defaults></configuration>`))
	c.awaitIdle()
}

// forEachSticky runs a check on settled clusters with stickiness, half of which have remote nodes. SIMULATE_SEED shows
// one of them.
func forEachSticky(t *testing.T, count uint64, check func(seed uint64, c *Cluster)) {
	seeds, trace := []uint64{number(t, "SIMULATE_SEED", 0)}, t.Logf
	if os.Getenv("SIMULATE_SEED") == "" {
		seeds, trace = nil, nil
		for i := range number(t, "SIMULATE_SEEDS", count) {
			i += number(t, "SIMULATE_FIRST", 0)
			seeds = append(seeds, firstGraceSeed+i, firstRemoteSeed+i)
		}
	}
	for _, seed := range seeds {
		s, _ := (&history{seed: seed}).site()
		s.grace = defaultGrace
		c := newCluster(seed, s, trace)
		c.inputs = saveInputs(t)
		c.form()
		c.makeSticky()
		if check(seed, c); len(c.broken) > 0 {
			t.Errorf("seed %d: %s", seed, c.broken[0])
		}
	}
}

func TestRoutine_StopsAndFencesNothing(t *testing.T) {
	forEachSticky(t, 30, func(seed uint64, c *Cluster) {
		if c.routine = true; seed%2 == 0 {
			c.restartInMaintenance()
		}
		c.runRoutine()
		c.net.Run(30 * time.Second)
		c.awaitIdle()
	})
}

// formFullSite returns a settled cluster with stickiness, a remote machine, a guest and a bundle.
func formFullSite(seed uint64) *Cluster {
	s, _ := (&history{seed: findFullSite()}).site()
	c := newCluster(seed, s, nil)
	c.form()
	c.makeSticky()
	return c
}

func TestRefresh_RestartsNoGuestWhoseHostRestartsInMaintenance(t *testing.T) {
	for seed := range uint64(12) {
		c := formFullSite(seed)
		c.routine = true
		c.setMaintenance(true)
		host := c.nodes[seed%3]
		c.shutDown(host)
		if isHostDown := seed%2 == 0; isHostDown {
			c.net.Run(5 * time.Second)
			c.admin.refresh(&resource{})
			c.net.Run(5 * time.Second)
			host.startStack()
		} else {
			host.startStack()
			c.await("the host has joined", func() bool {
				return c.findDC().crm.machine.Takes(host.name, host.session())
			})
			c.admin.refresh(&resource{})
		}
		c.net.Run(time.Minute)
		why := c.unsettled()
		c.setMaintenance(false)
		if c.awaitIdle(); why != "" || len(c.broken) > 0 {
			t.Errorf("seed %d: in maintenance: %q; afterwards: %v", seed, why, c.broken)
		}
	}
}

func TestRefresh_NeitherFencesNorDelaysTheRecoveryOfABundle(t *testing.T) {
	for seed := range uint64(24) {
		c := formFullSite(seed)
		n := c.nodes[seed%3] // its replica moves to where a plan without histories would not place it
		c.admin.standby(n, "on")
		c.net.Run(20 * time.Second)
		c.admin.standby(n, "off")
		c.awaitIdle()
		for _, s := range c.agents.services {
			s.failed = s.failed || s.rsc == "db" && s.promoted
		}
		task := []string{"demote", "stop", "start", "promote"}[seed/3%4]
		c.await("db is recovered", func() bool {
			return slices.ContainsFunc(c.agents.runs, func(r *agentRun) bool { return r.op.Task == task })
		})
		c.admin.refresh(&resource{})
		began := c.now()
		for range 10 { // each write causes a new plan
			c.net.Run(c.between(0, 200*time.Millisecond))
			c.admin.mark()
		}
		c.awaitIdle()
		if took := c.now().Sub(began); took > 20*time.Second || len(c.broken) > 0 {
			t.Errorf("seed %d: idle %v after a refresh during a %s; %v", seed, took, task, c.broken)
		}
	}
}

func TestShutdown_EndsAlthoughAWriteInterruptsItsLiveMigration(t *testing.T) {
	for seed := range uint64(8) {
		s := site{nodes: 3, size: 3, resources: []*resource{{id: "vm", agent: "Service", migrates: true}}}
		c := newCluster(seed, s, nil)
		c.form()
		host := c.node(c.agents.where("vm")[0])
		host.stop()
		c.await("the migration has begun", func() bool {
			return slices.ContainsFunc(c.agents.runs, func(r *agentRun) bool { return r.op.Task == "migrate_to" })
		})
		c.admin.mark()
		if c.net.Run(time.Minute); !host.left || len(c.broken) > 0 {
			t.Errorf("seed %d: %s has left: %v; %v", seed, host.name, host.left, c.broken)
		}
	}
}

func TestSwitchover_DoesNotRestartAnInstanceThatHasRecovered(t *testing.T) {
	db := &resource{id: "db", agent: "Service", clone: true, promotable: true}
	c := newCluster(1, site{nodes: 2, size: 2, resources: []*resource{db}}, nil)
	c.form()
	old := c.agents.services[slices.IndexFunc(c.agents.services, func(s *service) bool { return s.promoted })]
	old.failed = true
	c.awaitIdle()
	recovered := c.agents.find("db", old.n)
	if recovered == old || !recovered.promoted {
		t.Fatalf("db was not restarted and promoted on %s", old.n.name)
	}
	c.admin.write("ban", old.n.name, modify("constraints", `<constraints>
<rsc_location id="ban" rsc="db-clone" role="Promoted" node="%s" score="-INFINITY"/></constraints>`, old.n.name))
	c.awaitIdle()
	c.admin.mark() // the next plan
	if c.awaitIdle(); c.agents.find("db", old.n) != recovered || recovered.promoted || len(c.broken) > 0 {
		t.Errorf("db was restarted or not demoted on %s; %v", old.n.name, c.broken)
	}
}
