// Package chaos lets random faults happen to a cluster of real daemons, one after the other and two at a time, while clients write
// to its configuration.
package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

func TestMain(m *testing.M) { holdfast.Main(m.Run) }

// world is a cluster with its faults.
type world struct {
	*trial.Trial
	random *rand.Rand
	last   []func() // what follows when all faults are over
	// harmed are the nodes that may be fenced in this round.
	harmed        []string
	fencesChecked int // how many events of the power switch
	// spareLink is the link that may be taken down in this round. Two nodes that lose different links are partitioned.
	spareLink int
}

const (
	// services are the primitives j1, j2, ...; the last two are a group.
	services = 5
	// links is the number of networks between the nodes.
	links = 2
	// stateSize is the room for the daemons' files on each node, so that a fault can fill it. An hour of incidents must not.
	stateSize = 256 << 20
	// patience is how long the cluster may take until all runs again after a fault.
	patience = 2 * time.Minute
)

const (
	// few are the faults that `make test-all` tries.
	few = 4
	// killEvery is in which rounds a daemon is killed in a state of a transition. A long run lasts until each has been in each.
	killEvery = 4
	// maxMissed is how often a kill may come too late.
	maxMissed = 10
)

// number reads a number from the environment.
func number(name string, fallback int) int {
	if n, err := strconv.Atoi(os.Getenv(name)); err == nil {
		return n
	}
	return fallback
}

// Whatever happens, no service runs twice, no acknowledged change or ticket is lost, no node is fenced that was not harmed, and
// everything runs again when the faults are over. HOLDFAST_REMOTES adds remote nodes, which get half of the faults.
func TestRandomFaults(t *testing.T) {
	seed := number("HOLDFAST_SEED", int(time.Now().UnixNano()%1e6))
	minutes := number("HOLDFAST_MINUTES", 0)
	end := time.Now().Add(time.Duration(minutes) * time.Minute)
	t.Logf("HOLDFAST_SEED=%d", seed)
	w := &world{random: rand.New(rand.NewPCG(uint64(seed), 0)), Trial: trial.Start(t, holdfast.Options{
		Options: lab.Options{Nodes: 3, Links: links, StateSize: stateSize},
		Bare:    number("HOLDFAST_REMOTES", 0),
		Before:  "mkdir -p /run/lab-state; mount -t tmpfs tmpfs /run/lab-state"})} // a full /run does not fail the agent
	w.configure()
	w.addRemoteNodes()
	w.whole()
	w.settles(w.Nodes()[0], "crm_ticket -t site --grant --force")
	faults := slices.Concat(harmful, harmless)
	writers := w.write()
	count, missed, kills := 0, 0, w.kills()
	all := len(kills)
	for round := 0; count < few || time.Now().Before(end) || minutes > 0 && len(kills) > 0; round++ {
		var ends []func()
		w.spareLink = w.random.IntN(links)
		if round%killEvery == 0 && len(kills) > 0 {
			hit, end := w.strike(kills[0])
			if ends = append(ends, end); hit {
				kills, missed = kills[1:], 0
			} else if missed++; missed == maxMissed {
				t.Fatalf("%d times in a row the %s was over before %s was killed", missed, kills[0].state.name, kills[0].daemon)
			}
		} else {
			together := 1 + w.random.IntN(4)/3 // every fourth time two at once
			for range together {
				if len(w.Bare()) > 0 && w.random.IntN(2) == 0 {
					ends = append(ends, w.beginRemoteFault(count+len(ends), together == 1))
					continue
				}
				i := w.random.IntN(len(faults))
				f, n := faults[i], w.Nodes()[w.random.IntN(len(w.Nodes()))]
				if i < len(harmful) {
					w.harmed = append(w.harmed, n.Name)
				}
				t.Logf("%d: %s %s", count+len(ends), f.name, n.Name)
				ends = append(ends, f.begin(w, n))
			}
		}
		count += len(ends)
		w.pause(0, 3*time.Second)
		for _, end := range append(ends, w.last...) {
			end()
		}
		w.last = nil
		w.whole()
		if overlaps := w.Overlaps(); len(overlaps) > 0 {
			t.Fatal(overlaps)
		}
		w.checkFences()
		w.checkTicket()
	}
	t.Logf("%d faults, among them %d of the %d kills of a daemon in a state of a transition", count, all-len(kills), all)
	writers.check()
	w.outages()
}

// configure makes the resources. Nothing but probes is done for "spare".
func (w *world) configure() {
	xml := w.powerXML()
	for i := range services - 2 {
		xml += trial.JournalledXML(i+1, "1s", "20s")
	}
	xml += `<group id="g">` + trial.JournalledXML(services-1, "1s", "20s") + trial.JournalledXML(services, "1s", "20s") + `</group>`
	xml += `<clone id="p"><meta_attributes id="p-meta"><nvpair id="p-promotable" name="promotable" value="true"/><nvpair id="p-notify" name="notify" value="true"/></meta_attributes>` +
		`<primitive id="replica" class="ocf" provider="lab" type="journal"><instance_attributes id="replica-p"><nvpair id="replica-score" name="promotion_score" value="10"/></instance_attributes>` +
		`<operations><op id="replica-1" name="monitor" interval="1s" role="Promoted"/><op id="replica-2" name="monitor" interval="2s" role="Unpromoted"/></operations></primitive></clone>`
	xml += `<primitive id="spare" class="ocf" provider="lab" type="journal"><meta_attributes id="spare-meta"><nvpair id="spare-role" name="target-role" value="Stopped"/></meta_attributes></primitive>`
	w.Modify("resources", "<resources>"+xml+"</resources>")
	w.Modify("constraints", `<constraints><rsc_order id="after" first="j1" then="g"/><rsc_colocation id="apart" rsc="j2" with-rsc="j3" score="-100"/></constraints>`)
}

// pause waits for a random time.
func (w *world) pause(least, most time.Duration) {
	select {
	case <-time.After(least + time.Duration(w.random.Int64N(int64(most-least)+1))):
	case <-w.Ctx.Done():
	}
}

// whole waits until every node is a member, every service runs and an instance is promoted.
func (w *world) whole() {
	w.T.Helper()
	for _, n := range slices.Concat(w.Nodes(), w.Bare()) {
		w.Must(n.PowerOn(w.Ctx))
	}
	w.Must(holdfast.Poll(w.Ctx, "the cluster is whole", patience, func(ctx context.Context) (bool, error) {
		for _, n := range w.Nodes() {
			s, err := holdfast.Status(ctx, n)
			switch {
			case err != nil:
				return false, fmt.Errorf("%s: %w", n.Name, err)
			case len(s.View.Members) != len(w.Nodes()) || len(s.Voters) != len(w.Nodes()) || s.DC == "" || s.ReadOnly != "" || len(s.Unreachable) > 0:
				return false, fmt.Errorf("%s: %d members, %d voters, DC %q, read-only %q, unreachable %v", n.Name, len(s.View.Members), len(s.Voters), s.DC, s.ReadOnly, s.Unreachable)
			}
		}
		at := w.Running(ctx)
		for i := range services {
			if at["j"+strconv.Itoa(i+1)] == "" {
				return false, fmt.Errorf("running: %v", at)
			}
		}
		if err := w.checkRemoteNodes(ctx, at); err != nil {
			return false, err
		}
		out, err := w.Nodes()[0].Exec(ctx, "crm_resource", "--locate", "-r", "p")
		return strings.Contains(out, "Promoted"), errors.Join(fmt.Errorf("no instance is promoted: %s", out), err)
	}))
}

// outages logs for how long each service did not run.
func (w *world) outages() {
	entries, err := w.Journal()
	w.Must(err)
	var longest time.Duration
	ended := map[string]time.Duration{}
	for _, i := range journal.Intervals(entries, w.Outages()) {
		if !strings.HasPrefix(i.Resource, "j") {
			continue
		}
		if at, ok := ended[i.Resource]; ok {
			longest = max(longest, i.From-at)
		}
		ended[i.Resource] = i.To
	}
	w.T.Logf("no service was away for longer than %.1f s", longest.Seconds())
}
