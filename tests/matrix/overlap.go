package matrix

import (
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

// An overlap is the event FIRST+DELAY+SECOND: the second event begins while the cluster still deals with the first.

// overlapDelays let the second event meet a suspicion, the end of the grace period, a fence, a recovery or a rejoin.
var overlapDelays = []string{"100ms", "500ms", "1.2s", "2s", "3s", "5s", "7.5s", "8.2s", "9s", "10s", "16s"}

// overlappingFamilies have events that make no assumption about the rest of the cluster.
var overlappingFamilies = strings.Fields(`kill-crmd kill-fenced kill-corosyncd restart-crmd restart-corosyncd
	power pause partition hang network link arbiter restart-stack standby upgrade mutual-fence stop-failure remote
	refresh cleanup configure database switchover container`)

// overlapStates leave all nodes running, so that every event has a target.
var overlapStates = []string{"healthy", "all-on-dc", "freeze", "slow-start", "slow-promote", "slow-stop", "slow-probe",
	"link-down"}

func overlapEvents(first event, delay time.Duration, second event) event {
	const ofTarget = onOther | onRemote
	return event{
		family:  first.family,
		variant: fmt.Sprintf("%s+%s+%s", first.variant, delay, second),
		traits:  (first.traits | second.traits&^ofTarget) &^ losesPower, // hcs doctor forecasts single failures
		inject: func(r *rig, n *lab.Node) {
			r.departed = new(nodeSet)
			target := r.pickTarget(second)
			var injection sync.WaitGroup
			defer injection.Wait()
			injection.Go(func() {
				r.sleep(delay)
				r.logf("adding %s on %s", second, target.Name)
				second.inject(r, target)
			})
			first.inject(r, n)
		},
	}
}

// parseOverlap returns the cell CLUSTER/STATE/FIRST+DELAY+SECOND, if both of its events are applicable.
func parseOverlap(name string, applicable map[string]cell) (cell, bool) {
	parts := strings.Split(name, "+")
	if len(parts) != 3 {
		return cell{}, false
	}
	c, hasFirst := applicable[parts[0]]
	delay, err := time.ParseDuration(parts[1])
	second, hasSecond := applicable[c.cluster.name+"/"+c.state.name+"/"+parts[2]]
	c.event = overlapEvents(c.event, delay, second.event)
	return c, hasFirst && hasSecond && err == nil && delay >= 0
}

// drawOverlap returns the cell of a seed. Families are equally likely, however many variants they have.
func drawOverlap(seed uint64, among []cluster, applicable map[string]cell) cell {
	random := rand.New(rand.NewPCG(seed, 0))
	draw := func(names []string) string { return names[random.IntN(len(names))] }
	drawEvent := func() event {
		family := draw(overlappingFamilies)
		variants := slices.DeleteFunc(slices.Clone(events), func(e event) bool { return e.family != family })
		return variants[random.IntN(len(variants))]
	}
	for {
		cl, first, second := among[random.IntN(len(among))], drawEvent(), drawEvent()
		name := fmt.Sprintf("%s/%s/%s+%s+%s", cl.name, draw(overlapStates), first, draw(overlapDelays), second)
		// Events that need all nodes destroy one, which can be no later target.
		lacksTarget := first.has(needsAll) || second.has(needsAll) && first.family == "upgrade"
		if c, ok := parseOverlap(name, applicable); ok && !lacksTarget {
			return c
		}
	}
}

// selectOverlaps returns the cells of a pattern that is an overlap's name, or CLUSTER-GLOB/overlaps/SEED-SEED.
func selectOverlaps(pattern string, applicable map[string]cell) (cells []cell) {
	if c, ok := parseOverlap(pattern, applicable); ok {
		return []cell{c}
	}
	glob, seeds, _ := strings.Cut(pattern, "/overlaps/")
	among := slices.DeleteFunc(slices.Clone(clusters), func(cl cluster) bool {
		isSelected, _ := path.Match(glob, cl.name) // a malformed glob matches nothing
		_, isApplicable := applicable[cl.name+"/healthy/refresh"]
		return !isSelected || !isApplicable
	})
	from, to, _ := strings.Cut(seeds, "-")
	first, firstErr := strconv.ParseUint(from, 10, 16)
	last, lastErr := strconv.ParseUint(to, 10, 16)
	for seed := first; len(among) > 0 && firstErr == nil && lastErr == nil && seed <= last; seed++ {
		cells = append(cells, drawOverlap(seed, among, applicable))
	}
	return cells
}
