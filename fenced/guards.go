package fenced

import (
	"cmp"
	"context"
	"net/http"
	"reflect"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/driver/native"
	"github.com/holdfast-ha/holdfast/fenced/internal/mapping"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
	"github.com/holdfast-ha/holdfast/internal/wakeup"
)

const (
	// guardEvery is how often a member is asked whether it is guarded, where lost nodes count as fenced by their watchdogs.
	guardEvery = 5 * time.Second
	// reachEvery is how often it is asked elsewhere at least, for the time that its shots take.
	reachEvery = time.Minute
)

// reachPause is how long an answer is good for, where watchdogs do not matter. Of two nodes each has to know soon that the other one's device has
// become slow; in a larger cluster there is seldom a node that waits for another one's shot.
func (d *Daemon) reachPause() time.Duration {
	if v := d.view.Load(); v != nil {
		return min(reachEvery, time.Duration(len(v.Members)-1)*guardEvery)
	}
	return reachEvery
}

// reach is how long this node's shots take to have their effect, in ms. Only the loop calls it.
func (d *Daemon) reach() map[string]int64 {
	out := map[string]int64{}
	for target, t := range d.state.exec.Reach() {
		out[target] = t.Milliseconds()
	}
	return out
}

// ownReport is what the other nodes rely on when this one is lost.
func (d *Daemon) ownReport(ctx context.Context) (api.Guard, error) {
	g, err := d.cfg.SBD.Now()
	if err != nil {
		return g, err
	}
	target := &api.FenceTarget{Machine: d.machine}
	reach, err := query(ctx, d, func() map[string]int64 {
		for _, dev := range d.state.config.Devices {
			if dev.Banned {
				target.Banned = append(target.Banned, dev.ID)
			}
		}
		return d.reach()
	})
	g.Reach, g.Target = reach, target
	return g, err
}

// learnTarget asks a member, possibly this node, for its report. It returns the incarnation that the report is about,
// or 0 if the node was not a member in one incarnation all the time.
func (d *Daemon) learnTarget(ctx context.Context, node string) (api.Incarnation, error) {
	var p *peer
	incarnation, err := query(ctx, d, func() api.Incarnation { p = d.state.peers[node]; return d.incarnationOf(node) })
	if err != nil || incarnation == 0 {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, letterTimeout)
	defer cancel()
	var g api.Guard
	if p != nil {
		err = p.client.Call(ctx, http.MethodGet, api.PathGuardedPeer, nil, &g)
	} else if node == d.node {
		g, err = d.ownReport(ctx)
	} else {
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	return query(ctx, d, func() api.Incarnation {
		if d.incarnationOf(node) != incarnation {
			return 0
		}
		if p != nil {
			p.reportedAt = time.Now()
		}
		d.takeReport(time.Now(), node, incarnation, &g)
		return incarnation
	})
}

// takeReport gives a node's report to the plan and to the mappings. Only the loop calls it.
func (d *Daemon) takeReport(now time.Time, node string, incarnation api.Incarnation, g *api.Guard) {
	t := mapping.Target{Node: node, Incarnation: incarnation, Watcher: g.Watcher, SelfFence: selfFencing(g)}
	if g.Target != nil {
		t.FenceTarget, t.Reported = *g.Target, true
	}
	if d.state.mappings.book.Report(t) {
		d.judgeMappings()
		d.give(now)
		d.changed()
		d.startInspections(now)
	}
	in := plan.Guarded{Node: node, Incarnation: incarnation, Watchdog: t.SelfFence, Reach: map[string]time.Duration{}}
	for target, ms := range g.Reach {
		in.Reach[target] = time.Duration(ms) * time.Millisecond
	}
	same := func(old plan.Guarded) bool { return reflect.DeepEqual(old, in) }
	if node != d.node && !slices.ContainsFunc(d.state.fencer.Guards(), same) {
		d.give(now, in)
		d.changed()
		if in.Watchdog > 0 {
			d.spawn(d.checkBudget)
		}
	}
}

// selfFencing is the watchdog's time of a node that ends when it has lost the cluster, 0 when it may live on: with
// disks it does while it can read them. An older version reports only its settings.
func selfFencing(g *api.Guard) time.Duration {
	watchdog, disks, timeout := g.Watchdog, len(g.Devices), g.Timeout
	if w := g.Watcher; w != nil {
		// A watchdog that only the command line switches off is taken as a test setup, and shown as unverified.
		watchdog, disks, timeout = cmp.Or(w.Watchdog, g.Watchdog), len(w.Disks), w.Timeout
	}
	if !g.Running || watchdog == "" || disks > 0 {
		return 0
	}
	return time.Duration(timeout) * time.Millisecond
}

// incarnationOf is a member's incarnation, 0 when it is none. Only the loop calls it.
func (d *Daemon) incarnationOf(node string) api.Incarnation {
	if v := d.view.Load(); v != nil {
		for _, m := range v.Members {
			if m.Name == node {
				return m.Incarnation
			}
		}
	}
	return 0
}

// pollReports has the peers asked for their reports when those are due, until ctx ends.
func (d *Daemon) pollReports(ctx context.Context) {
	for native.Sleep(ctx, wakeup.Until(guardEvery)) == nil {
		_ = d.post(func(now time.Time) { // fails only at shutdown
			for _, p := range d.state.peers {
				d.requestReportIfDue(now, p)
			}
		})
	}
}

// requestReportIfDue wakes a peer's sender. Where fencing depends on sbd watchers, every node needs every report at all
// times. Otherwise only the peer's neighbours and inspectors need it. Only the loop calls it.
func (d *Daemon) requestReportIfDue(now time.Time, p *peer) {
	c := &d.state.config
	isSBD := func(dev api.FenceDevice) bool { return fencekind.Classify(dev.Agent) == fencekind.SBD }
	isOld := now.Sub(p.reportedAt) >= d.reachPause() || p.reportedAt.Before(d.state.configuredAt.Add(guardEvery))
	if c.WatchdogTimeout != 0 || slices.ContainsFunc(c.Devices, isSBD) ||
		isOld && (slices.Contains(d.state.neighbours, p.name) || d.state.mappings.book.IsInspected(p.name)) {
		select {
		case p.report <- struct{}{}:
		default:
		}
	}
}
