package cluster

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"
)

// weather is what happens in a soak. A fault hits only the last node, so that the daemons of the others live all the time.
var weather = []kind{
	"power cut", "crmd is killed", "fenced is killed", "leaves for a while", "standby for a while", "a resource dies", "another address", "disabled for a while",
	"moved away", "another agent", "unmanaged for a while", "maintenance for a while", "refreshed", "a write",
}

const (
	// changes is how many things happen in a soak at least, and pace how far they are apart at most.
	changes, pace = 56, 10 * time.Minute
	// slack is by how many elements a field may grow in the second half of a soak, besides a tenth for what happens to be in the CIB.
	// What has a limit is full by then, or in the list of those that fill slowly.
	slack = 20
)

// slow are the fields that fill only in a long soak, with the limits of two nodes.
var slow = map[string]int{"worker.Worker.seen": 2 * 8192, "worker.Worker.seenKeys": 2 * 8192,
	"plan.history.events": 2 * 500, "plan.history.ended": 2 * 500, "controller.endings.incarnations": 2 * 1000}

// What the deciding machines hold does not grow with the time, nor with the number of faults, changes and names that there have been. `make soak` sets the days.
func TestSoak_NothingGrows(t *testing.T) {
	days := time.Duration(number(t, "SIMULATE_DAYS", 0)) * 24 * time.Hour
	rounds := max(changes, int(days/pace))
	passing := &resource{id: "passing", agent: "Service"}
	c := newCluster(1, site{nodes: 3, size: 3, reboots: true, resources: []*resource{
		passing, {id: "web", agent: "Service"}, {id: "db", agent: "Service", clone: true, promotable: true}}}, nil)
	c.form()
	began := c.now()
	half := make(map[string]int) // the most that each field has held in the first half
	for i := range rounds {
		c.calm = false
		c.happen(event{number: i, kind: weather[i%len(weather)], node: 2, rsc: c.rng.IntN(3), with: i, last: 5 * time.Second})
		c.net.Run(15 * time.Second)
		if i%3 == 0 { // what is deleted never comes back under its name
			c.admin.remove(passing)
			c.net.Run(5 * time.Second)
			passing.id = fmt.Sprintf("passing%d", i)
			c.admin.bringBack(passing)
		}
		c.settle()
		c.net.Run(max(cleanupTime, began.Add(days*time.Duration(i+1)/time.Duration(rounds)).Sub(c.now())))
		if broken := append(c.broken, c.net.Broken()...); len(broken) > 0 {
			t.Fatal(broken)
		}
		if i <= rounds/2 {
			for field, n := range c.holds() {
				half[field] = max(half[field], n)
			}
		}
	}
	end := c.holds()
	total := 0
	for _, field := range slices.Sorted(maps.Keys(end)) {
		total += end[field]
		if end[field] > max(half[field]+half[field]/10+slack, slow[field]) {
			t.Errorf("%s has grown from %d to %d elements", field, half[field], end[field])
		}
	}
	if c.nodes[0].boots+c.nodes[1].boots != 2 {
		t.Error("a healthy node was fenced, and has forgotten what it held")
	}
	t.Logf("%d changes in %.1f days; the machines hold %d elements", rounds, c.now().Sub(began).Hours()/24, total)
}

// holds counts what the machines of the first two nodes hold.
func (c *Cluster) holds() map[string]int {
	var machines []any
	for _, n := range c.nodes[:2] {
		machines = append(machines, n.net.Engine, n.crm.machine, n.crm.worker, &n.crm.queue, n.fencer.plan, n.fencer.exec, n.run, n.arrivals)
	}
	return count(machines...)
}
