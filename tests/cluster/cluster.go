// Package cluster simulates whole clusters in virtual time: the membership, the resource manager and the fencer of every
// node, with agents, a power switch and a network that fail. What decides is the daemons' own code. What carries it out, and
// the replication of the configuration, is this package's.
//
// A history is made by its seed: the same seed gives the same events, in the same order.
package cluster

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/tests/simnet"
)

// Cluster is a simulated cluster with the world that it is in.
type Cluster struct {
	net     *simnet.World
	nodes   []*node
	remotes remoteWorld
	size    int // number of nodes in the cluster file: the first ones
	rng     *rand.Rand
	site    site
	mistake mistake // planted, "" for none
	names   int     // unique names that were given
	groups  int     // of writes that were committed together

	agents agents
	supply supply
	// isSwitchDead outlasts the faults.
	isSwitchDead bool
	admin        admin
	harmless     harmlessState
	leaders      map[office]string    // of the log
	ordered      map[string]time.Time // by order: when a DC has given it
	wires        []*wire              // faults of the network
	traps        []trap
	until        time.Time               // there are faults until then, also after the last event
	delays       []time.Duration         // of the next orders to start something
	ambushes     []func(controller.Send) // what happens when the next such orders are given
	differs      map[string]int          // how many times in a row a node showed another status than its DC
	broken       []string
	trace        func(format string, args ...any)
	inputs       func(name string, doc *cibxml.Element) // gets what the schedulers get, unless it is nil
	happened     func(d *crm, ev incident.Event)        // gets what the incident machines get, unless it is nil
	// meter is called before work of a crmd, and its result afterwards.
	meter      func(*crm, cost) (stop func())
	history    uint64 // digest of everything that was traced
	lastAction action
	calm       bool // the faults are over
	routine    bool // nothing happens that needs a stop or a fence
}

// cost is a kind of work that a benchmark measures.
type cost int

const (
	controllerCost cost = iota
	schedulerCost
)

// newCluster makes a cluster that is switched off. Every node has the configuration.
func newCluster(seed uint64, s site, trace func(string, ...any)) *Cluster {
	c := &Cluster{leaders: make(map[office]string), differs: make(map[string]int), ordered: make(map[string]time.Time), rng: rand.New(rand.NewPCG(seed, 11)), site: s, trace: trace}
	c.meter = func(*crm, cost) func() { return func() {} }
	options := simnet.Options{Nodes: s.nodes, Seed: seed, Token: token, Grace: time.Second, Quorum: s.quorum}
	options.Suspicion = s.grace
	if s.harmless {
		options.Links, options.MaxPacket = 2, 1472
	}
	c.net = simnet.New(options)
	c.agents, c.admin = newAgents(c), newAdmin(c)
	first := s.log()
	for i, n := range c.net.Nodes {
		disk := first
		if i >= s.size {
			disk = replica{}
		}
		c.nodes = append(c.nodes, newNode(c, i, n, disk))
	}
	c.size = s.size
	c.addRemoteNodes()
	c.net.Resize(s.size, 0)
	c.net.At(lookEvery, c.look)
	c.net.Published = func(n *simnet.Node) { c.nodes[n.Index].published() }
	return c
}

func (c *Cluster) now() time.Time { return c.net.Now }

// note adds a line to the history.
func (c *Cluster) note(format string, args ...any) {
	what := fmt.Sprintf(format, args...)
	if len(c.traps) > 0 {
		c.spring(what)
	}
	text := fmt.Sprintf("%9.3f %s", c.net.Since().Seconds(), what)
	h := fnv.New64a()
	fmt.Fprintf(h, "%x %s", c.history, text)
	c.history = h.Sum64()
	if c.trace != nil {
		c.trace("%s", text)
	}
}

// fail records that something was not as it has to be.
func (c *Cluster) fail(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	c.note("BROKEN %s", text)
	c.broken = append(c.broken, fmt.Sprintf("%.3f s: %s", c.net.Since().Seconds(), text))
}

// between is a random time.
func (c *Cluster) between(from, to time.Duration) time.Duration {
	return from + time.Duration(c.rng.Int64N(int64(to-from)+1))
}

// name is a unique name in the form of a UUID.
func (c *Cluster) name() string {
	c.names++
	return fmt.Sprintf("00000000-0000-4000-8000-%012x", c.names)
}

// present are the configured nodes.
func (c *Cluster) present() []*node { return c.nodes[:c.size] }

func (c *Cluster) node(name string) *node {
	for _, n := range c.nodes {
		if n.name == name {
			return n
		}
	}
	if r := c.remotes.byName[name]; r != nil {
		return r.node
	}
	panic("no node " + name)
}
