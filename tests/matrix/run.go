package matrix

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

const (
	// operatorDelay is how long the service stays down, or a revert is refused, before an operator follows advice.
	operatorDelay = 15 * time.Second
	// markerDelay places configuration changes when a node is suspect or lost, but before a short fault ends.
	markerDelay = 2 * time.Second
)

// runCell runs one cell, and adds its result to the report however it ends.
func runCell(ctx context.Context, t *testing.T, c cell, s stack, to *report) {
	cellCtx, cancel := context.WithCancel(ctx)
	r := &rig{t: t, ctx: cellCtx, stack: s, began: journal.Now()}
	defer func() {
		r.result.took = r.readClock()
		if t.Failed() || r.result.verdict == nil {
			r.result.err = cmp.Or(r.result.err, errors.New("cannot finish the cell: see the test's output"))
		}
		if r.lab != nil && ctx.Err() == nil {
			r.result.err = errors.Join(r.result.err, r.saveArtifacts(to.locateArtifacts(c)))
		}
		cancel()
		r.background.Wait()
		if r.lab != nil {
			r.result.err = errors.Join(r.result.err, r.lab.Close())
		}
		if ctx.Err() == nil {
			if err := to.addResult(c, r.result); err != nil {
				t.Error(err)
			}
		}
	}()
	r.createMachines(c)
	r.startWitness()
	r.formCluster(c)
	r.startObservers()
	if c.event.has(snapshots) {
		r.takeSnapshots()
	}
	r.await("a change is acknowledged", func() bool { return r.writeMarker(r.dc) })
	r.logf("entering the state %s: the DC is %s, the owner %s", c.state.name, r.dc.Name, r.owner.Name)
	c.state.enter(r)
	target := r.pickTarget(c.event)
	isPromised := r.askDoctor(target) && c.event.has(losesPower)
	r.injectEvent(c, target)
	if isPromised {
		r.testPromise(target)
	}
	leads := r.askExplain(target)
	for _, repair := range r.repairs {
		repair()
	}
	r.result.verdict = r.awaitVerdict()
	if !r.stack.peer {
		if leads = append(leads, r.askExplain(target)...); r.departed == nil { // an overlap has no single cause
			r.judgeCause(c, target, leads)
		}
		r.collectRecoveries()
		r.result.verdict[judge.Recovered] = r.evaluateEvidence()[judge.Recovered]
		maps.DeleteFunc(r.result.verdict, func(_ judge.Check, reason string) bool { return reason == "" })
	}
}

// pickTarget returns the current DC, or for an event elsewhere the owner if it runs.
func (r *rig) pickTarget(e event) *lab.Node {
	running, dc := r.listRunning(), r.findDC(r.dc)
	if !slices.Contains(running, dc) {
		dc = r.dc
	}
	if e.has(onRemote) {
		return r.remote
	}
	if e.has(onOther) {
		return running[slices.IndexFunc(running, func(n *lab.Node) bool { return n != dc })]
	}
	return dc
}

// injectEvent returns when the state has outlasted the event. Configuration changes are attempted during the event,
// on both sides of any partition, and after it.
func (r *rig) injectEvent(c cell, target *lab.Node) {
	for _, gate := range r.gates {
		r.background.Go(func() {
			r.idle(cmp.Or(c.state.hold, slowOperation))
			os.Remove(gate) // the cell waits for that below
		})
	}
	for _, n := range []*lab.Node{r.dc, r.owner} {
		r.background.Go(func() {
			if r.idle(markerDelay) {
				r.writeMarker(n)
			}
		})
	}
	r.logf("injecting the event on %s", target.Name)
	r.withEvidence(func(e *judge.Evidence) { e.Injected = r.readClock() })
	c.event.inject(r, target)
	end := r.readClock() + cmp.Or(c.state.dwell, defaultDwell)
	if target == r.remote {
		target = r.dc
	}
	r.writeMarker(target)
	r.sleep(end - r.readClock())
	r.await("no operation is held", func() bool { return !slices.ContainsFunc(r.gates, fileExists) })
}

// awaitVerdict watches the recovery until the verdict is stable or the time is up.
func (r *rig) awaitVerdict() judge.Verdict {
	r.logf("the faults have ended")
	ended := r.readClock()
	r.withEvidence(func(e *judge.Evidence) { e.FaultsEnded = ended })
	lastAction, written := ended, false
	for ; r.readClock() < ended+r.stack.recoveryLimit; r.sleep(time.Second) {
		if len(r.reverts) > 0 && r.tryOnAnyNode(func(n *lab.Node) bool { return r.tryRun(n, r.reverts[0]) }) {
			r.reverts, lastAction = r.reverts[1:], r.readClock()
		}
		up, span := r.measureStreak(lastAction)
		if (!up || len(r.reverts) > 0) && span >= operatorDelay {
			r.followAdvice()
			lastAction = r.readClock()
		}
		if !up || span < judge.StableFor || len(r.reverts) > 0 || !r.isSettled() {
			continue
		}
		// One more change shows whether all nodes still follow the same raft log.
		written = written || r.tryOnAnyNode(r.writeMarker)
		r.collectConfigurations()
		r.collectDatabase()
		if v := r.evaluateEvidence(); v[judge.Durable] == "" && v[judge.Recovery] == "" && v[judge.Replicated] == "" {
			if !written {
				r.result.addNote("the last configuration change was refused")
			}
			return v
		}
		r.sleep(statusInterval)
	}
	r.result.addNote("not settled in time")
	r.collectConfigurations()
	r.collectDatabase()
	return r.evaluateEvidence()
}

func (r *rig) tryOnAnyNode(try func(*lab.Node) bool) bool {
	return slices.ContainsFunc(r.listPowered(), try)
}
