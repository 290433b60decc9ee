package remote

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/incident"
)

// silence is the host's last report that a node does not answer its heartbeats.
type silence struct {
	since, reportedAt time.Time
	address           string
	down              string // evidence of a fence device
	hasStalled        bool   // its kernel has answered a probe, but not its daemon
}

func (s *silence) length() time.Duration { return s.reportedAt.Sub(s.since) }

const (
	// resendInterval is the pause before a host is told again to record a failure.
	resendInterval = time.Second
	// minSilenceExpiry keeps a busy host's late report from ending a silence.
	minSilenceExpiry = 500 * time.Millisecond
)

// takeSilence notes a report. The host repeats it several times in each token, so one that is older has ended.
func (m *Machine) takeSilence(now time.Time, in Silence) {
	n := m.nodes[in.Node]
	if n == nil || n.host != in.Host {
		return
	}
	isFirst := !m.isSuspect(now, n)
	if isFirst {
		m.endSilence(n)
	}
	n.silence.since = now.Add(-time.Duration(in.For) * time.Millisecond)
	n.silence.reportedAt, n.silence.address = now, in.Address
	if isFirst && n.failure.reason == "" {
		n.probes.results = nil
		m.probe(now, n, m.token()/2)
	}
	m.supervise(now, n)
}

// endSilence forgets a silence, and records it if the node has returned before it was declared lost.
func (m *Machine) endSilence(n *node) {
	v, s := &m.Cluster.View, &n.silence
	length, limit := s.length().Milliseconds(), v.Token+v.Grace
	if s.hasStalled {
		limit = max(limit, m.grace.Milliseconds())
	}
	if length >= v.Token && (n.hasGrace(v) || s.hasStalled) && n.host != "" && n.failure.reason == "" {
		pause := api.Pause{Name: n.Name, Ended: s.reportedAt.UnixMilli(), For: length, Margin: max(0, limit-length)}
		m.out.Record(incident.Paused{Pauses: []api.Pause{pause}, IsRemoteStall: s.hasStalled})
	}
	n.silence = silence{}
}

// hasGrace reports whether a silent node may still return: its grace period lasts, and nothing shows that it is down.
// A bundle's closed port does, because the container ends with its daemon.
func (n *node) hasGrace(v *api.View) bool {
	return n.silence.length().Milliseconds() < v.Token+v.Grace && n.silence.down == "" &&
		!(n.InBundle && len(n.probes.find(api.Refused)) > 0)
}

func (t *table) isSuspect(now time.Time, n *node) bool {
	return !n.silence.reportedAt.IsZero() && now.Sub(n.silence.reportedAt) < max(t.token()/2, minSilenceExpiry)
}

// isSilent reports whether the host has heard nothing from a node for a whole token.
func (t *table) isSilent(now time.Time, n *node) bool {
	return t.isSuspect(now, n) && n.silence.length() >= t.token()
}

// isWatched reports whether anything about a node depends on the time. Nothing does while it is connected and answers.
func (t *table) isWatched(n *node) bool {
	if len(n.delayed) > 0 || !n.silence.reportedAt.IsZero() || n.host != "" && !t.Members.Member(n.Name).IsReady() {
		return true
	}
	return n.needsRetry() || t.needsProbes(n) || n.plan.fences ||
		n.host != "" && n.failure.reason != "" && !n.failure.recorded
}

// watchJoin starts the timeout of a join, and renews the record that the members have to store first.
func (m *Machine) watchJoin(now time.Time, name string) {
	if n := m.nodes[name]; n != nil {
		m.markInUse(n)
		m.schedule(now.Add(probeInterval), n)
	}
}

// needsRetry reports whether members that could not reach a node have to try again.
func (n *node) needsRetry() bool {
	return n.Container == "" && !n.Disabled && len(n.probes.listFailures()) > 0
}

// supervise does what is due for a node.
func (m *Machine) supervise(now time.Time, n *node) {
	if !m.isSuspect(now, n) {
		if m.endSilence(n); n.Container != "" && !m.needsRelay(n) && !m.isJoinOverdue(now, n) {
			n.probes = probes{} // a guest is not probed otherwise, so nothing else would clear a failure
		}
	} else if len(n.probes.find(api.Stalled)) > 0 {
		n.silence.hasStalled = true
	}
	if n.host != "" && n.failure.reason == "" && !n.Maintenance {
		m.judge(now, n)
	}
	// An unmanaged connection cannot be recovered, so its failure would only make plans that cannot be completed.
	if f := &n.failure; n.host != "" && f.reason != "" && !f.recorded && !n.Maintenance &&
		!now.Before(f.orderedAt.Add(resendInterval)) {
		f.orderedAt = now
		m.orderFailure(now, n)
	}
	m.limitDeferral(now, n)
	m.publishReachability(now, n)
	m.dispatchConnections(now, n)
	m.cancelFutileStart(now, n)
	m.resolveLoss(now, n)
	m.superviseRelay(now, n)
	m.repeatProbes(now, n)
}

func (m *Machine) repeatProbes(now time.Time, n *node) {
	p, interval, timeout := &n.probes, probeInterval, max(m.token(), connectTimeout)
	if m.isSuspect(now, n) && n.failure.reason == "" {
		interval, timeout = m.token()/2, m.token()/2
		if n.isAlive() { // more handshakes would only add to the load that has stalled it
			interval = max(interval, min(now.Sub(n.silence.since)/4, probeInterval))
		}
	}
	isAwaited := n.awaitsProbe() || m.needsProbes(n)
	needed := isAwaited || m.isSuspect(now, n) || n.needsRetry() || m.isJoinOverdue(now, n)
	isFirst := isAwaited && len(p.results) == 0 || n.awaitsProbe() && !p.checksDisk && !m.isInUse(n)
	if len(p.pending) == 0 && (isFirst || needed && !now.Before(p.began.Add(interval))) {
		if n.host == "" && !m.takeProbeSlot(now, n) {
			return
		}
		m.probe(now, n, timeout)
	}
	if next := p.began.Add(interval); m.isWatched(n) && next.After(now) {
		m.schedule(next, n)
	} else if m.isWatched(n) {
		m.schedule(now.Add(interval), n)
	}
}

const (
	// probeSpacing and probeBurst limit the rounds for nodes that are not connected. Hundreds of TLS handshakes at once
	// would all time out.
	probeSpacing = 10 * time.Millisecond
	probeBurst   = 16
)

// takeProbeSlot reports whether a round may begin now. If not, the node has a timer for its turn.
func (m *Machine) takeProbeSlot(now time.Time, n *node) bool {
	if n.probes.slot.IsZero() {
		if earliest := now.Add(-probeBurst * probeSpacing); m.lastSlot.Before(earliest) {
			m.lastSlot = earliest
		}
		m.lastSlot = m.lastSlot.Add(probeSpacing)
		n.probes.slot = m.lastSlot
	}
	if now.Before(n.probes.slot) {
		m.schedule(n.probes.slot, n)
		return false
	}
	n.probes.slot = time.Time{}
	return true
}

// isJoinOverdue reports whether a node has had the whole grace period to join through its host.
func (m *Machine) isJoinOverdue(now time.Time, n *node) bool {
	x, host := m.Members.Member(n.Name), m.Members.Member(n.host)
	return x != nil && !x.IsReady() && host.IsReady() && n.failure.reason == "" && !n.Maintenance &&
		now.Sub(x.Since()) >= m.grace && now.Sub(host.Since()) >= m.grace
}

// canBeHostedBy is true of any member for a machine. A guest's connection stays where it is.
func (n *node) canBeHostedBy(member string) bool { return n.Container == "" || member == n.host }

// judge declares a connected node failed when its grace period is over, and no member reaches it. If its machine is
// alive, it gets at least the grace period of a crmd that restarts.
func (m *Machine) judge(now time.Time, n *node) {
	x, p := m.Members.Member(n.Name), &n.probes
	loss := incident.Lost{Node: n.Name, Resources: m.Cluster.StatusOf(n.Name).ListActive()}
	switch silent := m.isSilent(now, n); {
	case silent && n.hasGrace(&m.Cluster.View):
		return
	case silent && n.silence.down == "" && m.Members.HasUnheard() &&
		(now.Sub(n.silence.since) < m.grace || len(m.Members.ListSilent()) > 0):
		return // that member may reach it, and this DC may be the one that is cut off
	case silent && len(p.listFailures()) > 0 && p.coversAll(m.Members) && !n.isAlive():
		length := n.silence.length().Truncate(m.token())
		if loss.Reason = fmt.Sprintf("no heartbeat for %s, and %s", length, p.describe()); n.silence.down != "" {
			loss.Code, loss.Reason = api.LossReportedDown, loss.Reason+"; "+n.silence.down
		}
	case silent && slices.ContainsFunc(p.find(api.Reachable), n.canBeHostedBy):
		return // a connection that is slow to be restored or moved is no fault of the node
	case silent && now.Sub(n.silence.since) >= m.grace && p.coversAll(m.Members):
		loss.Code, loss.Reason = api.LossRemoteDaemon, fmt.Sprintf("no heartbeat for %s, and %s", m.grace,
			cmp.Or(p.describe(), "its connection cannot be restored"))
	case m.isJoinOverdue(now, n) && now.Sub(p.results[n.host].at) <= probeInterval:
		if p.results[n.host].Reachability == "" { // its crmd hangs, and relays nothing
			m.out.Add(join.Disconnected{Node: n.host, Session: m.Members.Member(n.host).Session,
				Reason: "it did not answer a probe of " + n.Name})
			return
		}
		loss.Code, loss.Reason = api.LossRemoteDaemon, fmt.Sprintf("it has not joined for %s: %s", m.grace, x.Problem)
	default:
		return
	}
	if !n.silence.since.IsZero() {
		loss.LastHeard = n.silence.since.UnixMilli()
	}
	n.failure.reason, n.failure.isInquorate = loss.Reason, !m.Cluster.MayRecover()
	m.out.Warnf("lost", n.Name, "%s lost: %s", n.Name, loss.Reason)
	m.out.Record(loss)
	m.out.Trigger(api.CauseNodeLost, n.Name, n.Name+" was lost")
}

// orderFailure has the host record the failure of the connection, so that its history tells any DC.
func (m *Machine) orderFailure(now time.Time, n *node) {
	m.out.Add(effect.Send{Node: n.host,
		Order: api.Order{Kind: api.OrderFail, Rsc: n.Name, Reason: n.failure.reason, At: now.Unix()}})
}
