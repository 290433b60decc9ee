package cluster

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// reaction is how long a cluster gets to react to one event.
const reaction = 40 * time.Second

// preludes put a cluster into a state in which a failover has another outcome.
var preludes = []struct {
	name string
	do   func(c *Cluster, n *node, r *resource)
}{
	{"nothing", func(*Cluster, *node, *resource) {}},
	{"standby", func(c *Cluster, n *node, _ *resource) { c.admin.standby(n, "on") }},
	{"ban", func(c *Cluster, n *node, r *resource) { c.admin.move(r, n.name, "-INFINITY") }},
	{"a node is off", func(_ *Cluster, n *node, _ *resource) { n.staysOff = true; n.cut("an accident") }},
	{"a resource has failed", func(c *Cluster, _ *node, r *resource) { c.agents.die(r.id) }},
	{"disabled", func(c *Cluster, _ *node, r *resource) { c.admin.setRole(r, "Stopped") }},
}

// Before a node fails, hcs simulate and hcs doctor say where every resource will run. SIMULATE_FORECASTS sets the
// number of histories; a single one is traced.
func TestForecast_EqualsTheOutcome(t *testing.T) {
	first := number(t, "SIMULATE_FIRST", 0)
	count, outcomes := number(t, "SIMULATE_FORECASTS", 20), map[string]int{}
	var trace func(string, ...any)
	if count == 1 {
		trace = t.Logf
	}
	for seed := first; seed < first+count; seed++ {
		kind, difference := compareForecast(seed, trace)
		if outcomes[kind]++; difference != "" {
			outcomes["different"]++
			t.Errorf("seed %d: %s", seed, difference)
		}
	}
	t.Log(outcomes)
}

// Pacemaker's plans for these two failures are incomplete, so a forecast could match a wrong outcome.
func TestForecast_FailoverIsComplete(t *testing.T) {
	for name, seed := range map[string]uint64{"a stop without quorum": 320, "a restart of a promoted instance": 670} {
		if _, difference := compareForecast(seed, nil); difference != "" {
			t.Errorf("%s: %s", name, difference)
		}
	}
}

// compareForecast runs one history. kind says what the forecast was about.
func compareForecast(seed uint64, trace func(string, ...any)) (kind, difference string) {
	rng := rand.New(rand.NewPCG(seed, 7))
	s := newSite(rng)
	s.size = s.nodes
	victim, other := rng.IntN(s.nodes), rng.IntN(s.nodes)
	if rng.IntN(6) == 0 {
		for i := range s.nodes {
			if i != victim {
				s.fenceable = append(s.fenceable, fmt.Sprintf("n%d", i+1))
			}
		}
	}
	c := newCluster(seed, s, trace)
	c.form()
	prelude := preludes[rng.IntN(len(preludes))]
	if prelude.name == "a node is off" && (other == victim || s.nodes == 2) {
		prelude = preludes[0]
	}
	prelude.do(c, c.nodes[other], s.resources[rng.IntN(len(s.resources))])
	c.net.Run(reaction / 2)

	n, dc := c.nodes[victim], c.leader()
	f := whatif.NewForecaster(whatif.Input{Input: sched.Input{Doc: dc.machine.Document(), Now: dc.clock().Unix(),
		Zone: time.UTC}})
	facts := &api.ReadinessFacts{View: *dc.view}
	coverage := devices.Coverage{Config: devices.From(f.Base.Input.Doc, nil), Excludes: f.Base.Excludes, Facts: facts}
	f.Use(&whatif.Live{Facts: facts, Route: coverage.Route})
	want, err := f.NodesFail(n.name)
	if err != nil {
		return "error", err.Error()
	}
	failures := listFailures(dc)
	n.staysOff = true
	n.cut("an accident")
	c.net.Run(reaction)
	for _, x := range c.nodes {
		for _, failure := range listFailures(x.crm) {
			if !slices.Contains(failures, failure) {
				c.fail("the failover has caused a failure: %s", failure)
			}
		}
	}

	switch kind = "recovered"; {
	case !want.Quorum.Quorate:
		kind = "no quorum"
	case want.Fence == "":
		kind = "unfenceable"
	case len(want.Lost) > 0:
		kind = "no target"
	}
	differences := append(c.findDifferences(want, n), c.broken...)
	if len(differences) == 0 {
		return kind, ""
	}
	return kind, fmt.Sprintf("%d nodes, after %q %s fails (%s): %s", s.nodes, prelude.name, n.name, kind,
		strings.Join(differences, "; "))
}

// findDifferences compares a forecast with what the agents really run.
func (c *Cluster) findDifferences(want *whatif.Forecast, lost *node) (differences []string) {
	compare := func(what string, predicted, real []string) {
		if predicted = slices.Sorted(slices.Values(predicted)); !slices.Equal(predicted, real) {
			differences = append(differences, fmt.Sprintf("%s on %v, predicted %v", what, real, predicted))
		}
	}
	for _, r := range c.site.resources {
		promoted := map[string]bool{}
		for _, s := range c.agents.services {
			if s.rsc == r.id && s.promoted && !s.dead {
				promoted[s.n.name] = true
			}
		}
		if on := c.agents.where(r.id); !want.Quorum.Quorate && len(on) > 0 {
			differences = append(differences, fmt.Sprintf("%s runs on %v without quorum", r.id, on))
		}
		compare(r.id+" runs", want.Placement[r.id], c.agents.where(r.id))
		compare(r.id+" is promoted", want.Promoted[r.id], slices.Sorted(maps.Keys(promoted)))
	}
	for _, n := range c.nodes {
		if n.crm == nil {
			continue
		}
		if n.crm.view.Quorum.Quorate != want.Quorum.Quorate {
			differences = append(differences, n.name+" has another verdict: "+n.crm.view.Quorum.Reason)
		}
		fenced := slices.ContainsFunc(n.fencer.plan.History(lost.name), func(e api.FenceEvent) bool {
			return e.State == api.FenceDone
		})
		if fenced != (want.Fence != "") {
			differences = append(differences, fmt.Sprintf("%s says fenced=%v", n.name, fenced))
		}
	}
	return differences
}

// listFailures returns the fail counts that a crmd knows.
func listFailures(d *crm) (list []string) {
	if d == nil {
		return nil
	}
	for _, a := range d.machine.AllAttrs() {
		if strings.HasPrefix(a.Name, "fail-count-") {
			list = append(list, a.Name+" on "+a.Node)
		}
	}
	return list
}
