package fence

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/incident"
)

func hasSucceeded(r api.FenceResult) bool { return r.Status == int(lrm.Done) && r.RC == 0 }

func durationOf(r api.FenceResult) time.Duration {
	return time.Duration(r.Done-r.Started) * time.Millisecond
}

func (m *Machine) takeResult(now time.Time, in Result) {
	r, result := m.requests[in.ID], in.Result
	if r == nil {
		return
	}
	delete(m.requests, in.ID)
	m.recordOverlap(now, r.target, result)
	action, ok := m.flights.Get(r.key), hasSucceeded(result)
	m.out.Add(inflight.Untrack{Key: r.key})
	switch {
	case ok:
		m.out.Record(incident.FenceEnded{Target: r.target, Action: r.action, By: result.Delegate, OK: true,
			Took: durationOf(result)})
		m.out.Add(Succeeded{api.FenceEvent{Target: r.target, Action: r.action, State: api.FenceDone,
			Client: m.clientName(), Incarnation: r.incarnation, Result: result}})
		m.out.Notef("fence-done", r.target, "%s of %s was confirmed by %s after %d ms",
			r.action, r.target, result.Delegate, result.Done-result.Started)
		m.confirm(r.target, r.action, r.incarnation, m.coversNewBoot(r))
	case r.action != "on" && m.c.Member(r.target) != nil && (r.wasAbsent || m.hasRestarted(r)):
		m.out.Record(incident.FenceEnded{Target: r.target, Action: r.action, Reason: result.Reason, HasRejoined: true})
		m.out.Notef("fence-obsolete", r.target, "%s of %s is no longer needed: it has rejoined", r.action, r.target)
	default:
		m.backOff(now, r, result)
	}
	if action.BelongsTo(m.c.Transition) {
		m.out.Add(effect.Done{Action: action.ID, OK: ok})
	} else if !m.hasRestarted(r) || m.coversNewBoot(r) {
		m.out.Replan("Fencing of " + r.target + " ended")
	}
	if ok && r.action == "on" {
		m.recordUnfencing(now, r)
	}
}

func (m *Machine) confirm(target, action string, incarnation api.Incarnation, coversNewBoot bool) {
	delete(m.backoffs, target)
	switch id, last := m.c.Incarnation(target); {
	case action == "on":
	case last != incarnation && !coversNewBoot: // a message on a shared disk counts only after msgwait
		m.out.Notef("fence-late", target,
			"%s has restarted since it was fenced; that fence action does not affect its current resources", target)
	default:
		m.out.Add(Confirmed{target, id, incarnation, coversNewBoot})
	}
}

// recordUnfencing notes the devices, so that the scheduler unfences again only when one has changed. The record holds
// for this incarnation, so it is a transient attribute.
func (m *Machine) recordUnfencing(now time.Time, r *request) {
	if x := m.c.Member(r.target); !m.remotes.Has(r.target) && (x == nil || x.Incarnation != r.incarnation) {
		return
	}
	for _, a := range [][2]string{{attrs.Unfenced, strconv.FormatInt(now.Unix(), 10)},
		{attrs.DigestsAll, r.digestsAll}, {attrs.DigestsSecure, r.digestsSecure}} {
		m.out.Add(effect.SetAttribute{
			Update: api.AttrUpdate{Op: "update", Name: a[0], Node: r.target, Value: a[1], Dampen: -1}})
	}
}

// firstBackoff doubles with each failure.
const firstBackoff = 250 * time.Millisecond

func (m *Machine) backOff(now time.Time, r *request, result api.FenceResult) {
	b := cmp.Or(m.backoffs[r.target], &backoff{})
	m.backoffs[r.target] = b
	b.failures++
	b.reason = cmp.Or(result.Reason, lrm.Status(result.Status).String())
	pause := min(m.timeouts.MaxBackoff, firstBackoff<<min(b.failures-1, 10))
	if b.failures >= m.c.Options().FenceAttempts {
		pause = m.timeouts.MaxBackoff
	}
	b.until = now.Add(pause)
	m.out.Record(incident.FenceEnded{Target: r.target, Action: r.action, By: result.Delegate, Reason: b.reason,
		Attempt: b.failures, Next: pause})
	m.out.Warnf("fence-failed", r.target, "%s of %s failed (attempt %d): %s; retrying in %s. The node's "+
		"resources are not recovered until fencing succeeds", r.action, r.target, b.failures, b.reason, pause)
}

// observe takes the fences that other clients have asked for. This node's own come as a Result, earlier or later.
func (m *Machine) observe(now time.Time, ev api.FenceEvent) {
	own := strings.HasPrefix(ev.ID, m.c.UUID+"-")
	isBack := m.c.Member(ev.Target) != nil && m.c.View.At > ev.Result.Done
	if m.remotes.Has(ev.Target) || m.c.StatusOf(ev.Target).IsRemote() {
		isBack = m.mayHaveReconnected(now, ev)
	}
	if m.role.Leads() && !own && !isBack && ev.State == api.FenceDone && hasSucceeded(ev.Result) && ev.Action != "on" {
		m.inherit(ev)
	}
}

// mayHaveReconnected reports whether a remote node may have joined a DC since its fence began. Without incarnations,
// only the time tells, and the event may arrive long afterwards, when a partition heals. If the node is down after
// all, its heartbeat shows that.
func (m *Machine) mayHaveReconnected(now time.Time, ev api.FenceEvent) bool {
	x, done := m.members.Member(ev.Target), time.UnixMilli(ev.Result.Done)
	if x == nil || !x.HasJoined {
		return done.Before(m.role.Since())
	}
	// The second comparison does not depend on the clock of the node that has fenced.
	return done.Before(x.JoinedAt) || now.Sub(x.JoinedAt) < durationOf(ev.Result)+time.Second
}

func (m *Machine) inherit(ev api.FenceEvent) {
	m.out.Notef("fence-done", ev.Target, "%s was fenced by %s for %s", ev.Target, ev.Result.Delegate, ev.Client)
	m.out.Record(incident.FenceEnded{Target: ev.Target, Action: ev.Action, By: ev.Result.Delegate, OK: true,
		Asker: ev.Client, Took: durationOf(ev.Result)})
	_, last := m.c.Incarnation(ev.Target)
	m.confirm(ev.Target, ev.Action, cmp.Or(ev.Incarnation, last), false)
	m.out.Replan("Fencing requested from outside: " + ev.Target)
}
