package cluster

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// history is what a seed makes: a cluster and its faults.
type history struct {
	seed    uint64
	mistake mistake
	events  []event
	inputs  func(name string, doc *cibxml.Element)
	// checksIdle leaves the faults in place until the cluster is idle, for checkIdle.
	checksIdle bool
	// neverFences breaks the power switch for good, once the cluster has formed.
	neverFences bool
}

// These begin special histories, as offsets in each range of seeds.
const (
	firstBurstSeed    = 300_000_000 // each fault comes during the recovery from the last
	firstUnfencedSeed = 400_000_000 // no fence succeeds
)

// needsFencing are the faults that can end in a failed stop, or in the entry of a node that does not exist.
var needsFencing = []kind{"an agent goes wrong", "a stop fails on a remote node", "standby for a while"}

// newHistory makes the history of a seed.
func newHistory(seed uint64) history {
	h := history{seed: seed}
	s, rng := h.site()
	if h.events = events(rng, &s); seed >= firstRemoteSeed {
		h.events = makeRemoteEvents(rng, &s)
	}
	if s.grace > 0 {
		mixInSilences(rng, h.events)
	}
	h.events = appendRareFault(h.events, seed, &s)
	if offset := seed % firstGraceSeed; offset >= firstBurstSeed && offset < firstUnfencedSeed &&
		!s.gentle && !s.harmless {
		speedup := time.Duration(2 + rng.IntN(6))
		for i := range h.events {
			h.events[i].at /= speedup
		}
	}
	if h.neverFences = seed%firstGraceSeed >= firstUnfencedSeed; h.neverFences {
		h.events = slices.DeleteFunc(h.events, func(e event) bool { return slices.Contains(needsFencing, e.kind) })
	}
	return h
}

// site makes the cluster of the history, with the source of what else is random in it.
func (h *history) site() (site, *rand.Rand) {
	rng := rand.New(rand.NewPCG(h.seed, 5))
	if h.seed >= firstRemoteSeed {
		return newRemoteSite(rng), rng
	}
	s := newSite(rng)
	s.harmless = isHarmless(h.seed)
	if h.seed >= firstGraceSeed {
		s.harmless, s.adaptsRaceDelay, s.grace = false, true, defaultGrace
	}
	return s, rng
}

const (
	// recovery is how long a cluster may take, after the last fault, until everything runs.
	recovery = 4 * time.Minute
	// steady is how long it has to stay so.
	steady = 15 * time.Second
)

// run makes the history happen.
func (h *history) run(trace func(string, ...any)) *Cluster {
	s, _ := h.site()
	c := newCluster(h.seed, s, trace)
	c.mistake, c.inputs = h.mistake, h.inputs
	c.form()
	c.isSwitchDead = h.neverFences
	c.harmless = harmlessState{active: s.harmless,
		tickets: map[string]*ticketWrites{"site": {granted: []string{""}}, "other": {granted: []string{""}}}}
	c.remotes.guarded = s.gentle && !h.neverFences
	end := time.Duration(0)
	for _, e := range h.events {
		c.net.At(e.at, func() { c.happen(e) })
		end = max(end, e.at+e.last)
	}
	c.net.RunUntil(c.now().Add(end+time.Second), func() bool { return len(c.broken) > 0 })
	if c.now().Before(c.until) {
		c.net.RunUntil(c.until, func() bool { return len(c.broken) > 0 })
	}
	if len(c.broken) == 0 && h.checksIdle {
		c.checkIdle()
	}
	if len(c.broken) == 0 {
		c.settle()
	}
	c.broken = append(c.broken, c.net.Broken()...)
	return c
}

// form switches the nodes on, and waits until everything runs.
func (c *Cluster) form() {
	c.switchOn()
	c.net.RunUntil(c.now().Add(recovery), func() bool { return c.unsettled() == "" })
}

func (c *Cluster) switchOn() {
	for _, n := range c.present() {
		c.net.At(c.between(0, 50*time.Millisecond), n.boot)
	}
	for _, r := range c.remotes.listMachines() {
		r.powerOn()
	}
}

// settle ends the faults and waits until everything is as it should be.
func (c *Cluster) settle() {
	c.note("--- the faults are over")
	c.calm = true
	c.net.Heal()
	c.supply, c.wires, c.traps, c.delays, c.ambushes = supply{}, nil, nil, nil, nil
	c.endRemoteFaults()
	c.admin.restore()
	c.agents.moods = nil
	for _, n := range c.present() {
		n.full, n.tears = false, false
		n.resume()
		n.boot()
		n.startStack()
	}
	why, end := "", c.now().Add(recovery)
	for c.now().Before(end) && len(c.broken) == 0 {
		c.net.Run(time.Second)
		for _, n := range c.present() {
			switch {
			case n.power && n.left && !n.net.Up:
				n.startStack() // it was to leave before the faults were over
			case !n.power && c.now().Sub(n.cutAt) > 2*bootTime:
				n.boot() // who has fenced it was fenced as well
			}
		}
		c.reviveRemoteNodes()
		if why = c.unsettled(); why == "" {
			if c.net.Run(steady); c.unsettled() == "" {
				c.admin.lost()
				if c.harmless.active {
					c.checkHarmless()
				}
				return
			}
		}
	}
	if len(c.broken) == 0 {
		c.fail("%s after the last fault: %s", recovery, c.unsettled())
	}
}

// unsettled says what is not as it should be when there are no faults.
func (c *Cluster) unsettled() string {
	var dc *crm
	for _, n := range c.present() {
		switch {
		case !n.power:
			return n.name + " has no power"
		case n.crm == nil || n.fencer == nil || !n.net.Up:
			return "the stack of " + n.name + " does not run"
		case n.crm.view == nil || n.crm.view.Stale || len(n.crm.view.Members) != c.size:
			return n.name + " does not see all members"
		case n.crm.machine.Leads():
			if dc != nil {
				return fmt.Sprintf("%s and %s lead", dc.n.name, n.name)
			}
			dc = n.crm
		}
	}
	if dc == nil {
		return "no node leads"
	}
	if s := dc.machine.State(); s != "S_IDLE" || dc.machine.Acting() {
		return fmt.Sprintf("the state of %s is %s", dc.n.name, s)
	}
	doc := dc.machine.Document()
	for _, n := range c.present() {
		own := n.crm.machine.Document()
		if own == nil || cib.VersionOf(own) != cib.VersionOf(doc) || !own.Child("configuration").Equal(doc.Child("configuration")) {
			return fmt.Sprintf("%s shows the CIB %s, and %s %s", n.name, cib.VersionOf(own), dc.n.name, cib.VersionOf(doc))
		}
		if !own.Child("status").Equal(doc.Child("status")) {
			return fmt.Sprintf("%s shows another status than %s", n.name, dc.n.name)
		}
		if !slices.Contains(dc.raft.disk.servers().voters, n.name) {
			return n.name + " has no vote"
		}
	}
	if len(c.admin.writes) > 0 {
		return "the administrator still writes"
	}
	if why := c.findUnsettledRemote(dc); why != "" {
		return why
	}
	for _, r := range c.site.resources {
		wanted := 1
		switch {
		case r.removed:
			wanted = 0
		case r.bundled:
			wanted = bundleReplicas
		case r.clone:
			wanted = c.size + c.site.countCloneHosts()
		}
		on := c.agents.where(r.id)
		if len(on) != wanted {
			return fmt.Sprintf("%s is on %v", r.id, on)
		}
		if r.with != "" && !slices.Equal(on, c.agents.where(r.with)) {
			return fmt.Sprintf("%s is on %v, and %s on %v", r.id, on, r.with, c.agents.where(r.with))
		}
		if n := c.agents.promoted(r.id); r.promotable && !r.removed && n != 1 {
			return fmt.Sprintf("%d instances of %s are promoted", n, r.id)
		}
	}
	return ""
}
