package remote

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
)

const (
	// probeInterval is the pause between two rounds of probes, and the time for which a success counts.
	probeInterval = time.Second
	// connectTimeout is the least time for the probe of a node that is not connected. It includes a TLS handshake, and
	// no recovery of a connected node waits for it.
	connectTimeout = time.Second
)

// probes are the attempts of the members to reach a node.
type probes struct {
	results map[string]result // by member
	// The last round.
	round   int
	began   time.Time
	pending map[string]bool
	// checksDisk says that it has asked about the members' disks, and diskFailed that too many have failed.
	checksDisk, diskFailed bool
	isFresh                bool      // a round of this DC has ended
	slot                   time.Time // when the next round may begin, zero if none is waiting
	// failingSince is since when no member has reached the node.
	failingSince time.Time
	summary      string // of the failures, for people
}

type result struct {
	api.RemoteProbeResult
	at time.Time
}

func (p *probes) hasReached(now time.Time, host string) bool {
	r := p.results[host]
	return r.Reachability == api.Reachable && now.Sub(r.at) <= probeInterval
}

// isComplete reports whether every member has answered. A failure counts until the member's next answer.
func (p *probes) isComplete() bool {
	for host := range p.pending {
		if _, answered := p.results[host]; !answered {
			return false
		}
	}
	return true
}

// coversAll is like isComplete, but also counts the members that have joined since the last round began.
func (p *probes) coversAll(members *join.Machine) bool {
	return p.isComplete() && !slices.ContainsFunc(members.Names(), func(host string) bool {
		x := members.Member(host)
		return x.IsReady() && p.results[host].Reachability == "" && (p.pending[host] || x.Since().After(p.began))
	})
}

func (p *probes) forgetSuccesses() {
	maps.DeleteFunc(p.results, func(_ string, r result) bool { return r.Reachability == api.Reachable })
}

// find lists the members with one of these results, sorted.
func (p *probes) find(kinds ...api.Reachability) (hosts []string) {
	for host, r := range p.results {
		if slices.Contains(kinds, r.Reachability) {
			hosts = append(hosts, host)
		}
	}
	slices.Sort(hosts)
	return hosts
}

func (p *probes) listFailures() []string { return p.find(api.Stalled, api.Refused, api.Silent) }

// describe names the members that cannot reach the node, with the most telling error.
func (p *probes) describe() string {
	hosts := p.listFailures()
	if len(hosts) == 0 {
		return ""
	}
	first := append(p.find(api.Stalled, api.Refused), hosts[0])[0]
	return "it cannot be reached from " + strings.Join(hosts, ", ") + ": " + p.results[first].Error
}

// probe begins a round, in which every member tries at once.
func (m *Machine) probe(now time.Time, n *node, timeout time.Duration) {
	m.round++
	p := &n.probes
	p.round, p.began, p.pending = m.round, now, make(map[string]bool)
	p.checksDisk = !m.isInUse(n) && (n.awaitsProbe() || p.diskFailed)
	p.forgetSuccesses()
	maps.DeleteFunc(p.results, func(host string, _ result) bool { return m.Members.Member(host) == nil })
	for _, host := range m.Members.Names() {
		if m.Members.Member(host).IsReady() {
			p.pending[host] = true
			askPower := host == m.Cluster.Node && n.Container == "" && m.Cluster.View.Grace > 0 &&
				(m.isSuspect(now, n) || m.lacksHost(n) && !p.failingSince.IsZero() && !m.isLost(n))
			m.out.Add(Probe{Via: host, Round: p.round, AskPower: askPower, RemoteProbe: api.RemoteProbe{Node: n.Name,
				Address: n.findProbeAddress(), Timeout: timeout.Milliseconds(),
				ChecksDisk: p.checksDisk}})
		}
	}
}

func (m *Machine) takeProbe(now time.Time, in Probed) {
	n := m.nodes[in.Node]
	if n == nil || n.probes.round != in.Round {
		return
	}
	delete(n.probes.pending, in.Via)
	n.probes.isFresh = n.probes.isFresh || len(n.probes.pending) == 0
	n.probes.set(in.Via, result{in.Result, now})
	n.silence.down = cmp.Or(in.Result.Down, n.silence.down)
	m.applyDiskFailures(n)
	m.supervise(now, n)
}

func (p *probes) set(host string, r result) {
	if p.results == nil {
		p.results = make(map[string]result)
	}
	p.results[host] = r
}

// assumeUnreachable keeps a connection stopped until a probe has succeeded.
func (m *Machine) assumeUnreachable(now time.Time, n *node, reason string) {
	n.probes = probes{began: now}
	for _, host := range m.Members.Names() {
		n.probes.set(host, result{api.RemoteProbeResult{Reachability: api.Silent, Error: reason}, now})
	}
	m.publishReachability(now, n)
}

// adoptUnreachable takes over what was found by an earlier DC, or for an earlier address, and checks it at once.
func (m *Machine) adoptUnreachable(now time.Time, n *node, hosts []string) {
	n.probes = probes{}
	for _, host := range hosts {
		n.probes.set(host, result{api.RemoteProbeResult{Reachability: api.Silent, Error: "not probed again yet"}, now})
	}
}

// publishReachability tells the scheduler, through the status section, where the connection cannot run.
func (m *Machine) publishReachability(now time.Time, n *node) {
	p, status := &n.probes, m.Cluster.StatusOf(n.Name)
	if p.diskFailed && len(p.pending) > 0 {
		return // the hosts that reach it count only if the disks work again
	}
	hosts, reached := p.listFailures(), len(p.find(api.Reachable)) > 0
	p.summary = p.describe()
	if reached || len(hosts) == 0 {
		p.failingSince = time.Time{}
	} else if p.failingSince.IsZero() {
		p.failingSince = now
	}
	connected := n.host != "" && !n.failure.recorded && !n.fenced
	switch {
	case n.Container != "", !reached && (connected || !p.isComplete() || m.mayStillAnswer(now, n)):
		return
	case connected && !slices.Contains(status.UnreachableFrom(), n.host) && (!m.isSilent(now, n) || p.pending[n.host]):
		// An earlier failure proves no broken path: the node itself may have stalled.
		hosts = slices.DeleteFunc(hosts, func(host string) bool { return host == n.host })
	}
	published := status.UnreachableFrom()
	isNews := slices.ContainsFunc(hosts, func(host string) bool { return !slices.Contains(published, host) })
	// A node that is back gets one plan, not one for each member. One that needs a host cannot wait for a lost member.
	if !isNews && (len(p.pending) > 0 && !m.lacksHost(n) || len(hosts) == len(published)) {
		return
	}
	if status = m.Cluster.EditStatus(n.Name); !status.IsRemote() {
		status.MarkRemote(livestatus.Absent, "unreachable")
	}
	status.SetUnreachableFrom(hosts)
	text := n.Name + " can be reached from every cluster node"
	if len(hosts) > 0 {
		text = n.Name + ": " + p.summary
	}
	m.out.Notef("remote", n.Name, "%s", text)
	if !n.fenced && !n.failure.recorded || n.host == "" {
		m.out.Trigger(api.CauseConnectivity, n.Name, text)
	}
	m.out.ReplanNow("Reachability changed: " + n.Name)
}

// mayStillAnswer reports whether the DC waits for a node that nobody reaches, instead of having it fenced: it is
// booting with the cluster, its machine is alive, or its grace period lasts.
func (m *Machine) mayStillAnswer(now time.Time, n *node) bool {
	wait := time.Duration(m.Cluster.View.Grace) * time.Millisecond
	switch {
	case n.unseen:
		return now.Before(m.Role.Since().Add(m.Cluster.BootTimeout()))
	case n.failure.reason != "" || !m.isInUse(n) || len(m.Cluster.StatusOf(n.Name).UnreachableFrom()) > 0:
		return false
	case n.isAlive():
		wait = m.grace
	case n.probes.results[m.Cluster.Node].Down != "":
		return false
	}
	return now.Before(n.probes.failingSince.Add(wait))
}

// isAlive reports whether the node's kernel has answered a probe. A bundle's closed port proves nothing, because the
// container ends with its daemon.
func (n *node) isAlive() bool {
	return len(n.probes.find(api.Reachable, api.Stalled)) > 0 || !n.InBundle && len(n.probes.find(api.Refused)) > 0
}
