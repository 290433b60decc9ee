package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
)

const (
	sampleInterval = 100 * time.Millisecond
	// faultMemory is how long after its last fault a remote node may be fenced although the DC has been idle since.
	faultMemory = 3 * time.Second
	// detectionLimit is how long an idle DC may count a remote machine without power as online.
	detectionLimit = 3 * token
	// resolutionLimit is how long a DC may take to connect or fence a machine with services. The longest wait is that
	// for a machine that may be booting, or whose daemon restarts.
	resolutionLimit = 30 * time.Second
	// maxPlans is how often the schedulers may run within planWindow.
	maxPlans, planWindow = 150, 10 * time.Second
)

// session is that of the node's daemon, "" when it does not run.
func (r *remoteNode) session() string {
	if r.daemon == nil {
		return ""
	}
	return r.daemon.session
}

func (r *remoteNode) justifyFence() { r.faultAt = r.c.now() }

func (r *remoteNode) noteStop(rsc string, ok bool) {
	if r.failedStops = slices.DeleteFunc(r.failedStops, func(x string) bool { return x == rsc }); !ok {
		r.failedStops = append(r.failedStops, rsc)
		r.justifyFence()
	}
}

// sampleReachability notes which remote nodes no member of a quorate partition reaches.
func (c *Cluster) sampleReachability() {
	c.net.At(sampleInterval, c.sampleReachability)
	for _, n := range c.nodes {
		dc := n.crm
		if dc == nil || !dc.machine.Leads() || dc.view == nil || !dc.view.Quorum.Quorate {
			continue
		}
		members := c.listWorkingMembers(dc)
		isIdle := dc.machine.State() == "S_IDLE"
		for _, r := range c.remotes.all {
			c.checkDetection(dc, r, isIdle && len(members) == c.size)
			c.checkRecovery(dc, r, members, isIdle)
			switch {
			case !r.isReachedBy(members), len(r.failedStops) > 0:
				r.justifyFence()
			case isIdle && !r.faultAt.IsZero() && c.now().Sub(r.faultAt) > faultMemory &&
				dc.machine.Takes(r.name, r.session()) && c.isManaged(r) && len(dc.machine.FenceFailures()) == 0:
				r.faultAt = time.Time{}
			}
		}
	}
}

func (c *Cluster) listWorkingMembers(dc *crm) []*node {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(m *node) bool {
		return m.crm == nil || m.crm.stands() || !dc.view.Has(m.id) || m != dc.n && !c.connects(dc.n, m)
	})
}

func (r *remoteNode) isReachedBy(members []*node) bool {
	return slices.ContainsFunc(members, func(m *node) bool { return r.answer(m) == api.Reachable })
}

// checkDetection checks that an undisturbed cluster notices in time that a remote machine has lost power.
func (c *Cluster) checkDetection(dc *crm, r *remoteNode, isUndisturbed bool) {
	if dc.machine.Takes(r.name, r.session()) {
		r.lastSession = r.session()
	}
	if !isUndisturbed || r.power || r.container != "" || !c.isManaged(r) || !dc.machine.Takes(r.name, r.lastSession) {
		r.unnoticed = 0
	} else if r.unnoticed += sampleInterval; r.unnoticed > detectionLimit {
		c.fail("%s has not noticed within %s that %s has no power", dc.n.name, detectionLimit, r.name)
	}
}

// checkRecovery checks that a machine with services is connected or fenced in time, and that a DC is not idle before.
// Deferring all starts would be safe, but it is an outage.
func (c *Cluster) checkRecovery(dc *crm, r *remoteNode, members []*node, isIdle bool) {
	isBusy := slices.ContainsFunc(c.agents.services, func(s *service) bool { return s.n == r.node && !s.proven })
	isReached := r.isReachedBy(members)
	isJoined := isReached && dc.machine.Takes(r.name, r.session())
	canFence := len(dc.machine.FenceFailures()) == 0 && !c.now().Before(c.supply.slowUntil)
	canAsk := isReached && len(members) == c.size // in maintenance, a lost host is not fenced either
	if len(members) < len(dc.view.Members) || isJoined || !isBusy || r.container != "" || !canFence ||
		!canAsk && !c.isManaged(r) || r.lastDC != dc {
		r.abandoned, r.unresolved, r.lastDC = 0, 0, dc
		return
	}
	if r.unresolved += sampleInterval; r.unresolved > resolutionLimit {
		c.fail("%s has neither connected nor fenced %s within %s", dc.n.name, r.name, resolutionLimit)
	}
	isHosted := slices.ContainsFunc(c.nodes, func(n *node) bool { return n.power && slices.Contains(n.hosted, r) })
	if !isIdle || isHosted {
		r.abandoned = 0
	} else if r.abandoned += sampleInterval; r.abandoned > detectionLimit {
		c.fail("%s is idle, and has neither connected nor fenced %s", dc.n.name, r.name)
	}
}

func (c *Cluster) isManaged(r *remoteNode) bool {
	return c.configured("maintenance") != "true" && c.configured(r.name+"-maintenance") != "true" &&
		c.configured(r.name+"-is-managed") != "false"
}

// isMemberOf reports whether the node has joined a DC. Like a cluster node that dies, it stays a member until its
// death can have been detected.
func (r *remoteNode) isMemberOf(dc *crm) bool {
	return dc.machine.Takes(r.name, r.session()) ||
		dc.machine.Takes(r.name, r.endedSession) && r.c.now().Sub(r.endedAt) <= token
}

// checkRemoteFence checks that a DC may have a remote node fenced. Without quorum that is only a member.
func (c *Cluster) checkRemoteFence(dc *crm, r *remoteNode) {
	switch {
	case !dc.received.Quorum.Quorate && !r.isMemberOf(dc):
		c.fail("%s has %s fenced without quorum", dc.n.name, r.name)
	case r.container != "":
		c.fail("%s asks the power switch to fence the guest %s", dc.n.name, r.name)
	case c.remotes.guarded || r.faultAt.IsZero() && r.isReachedBy(c.listWorkingMembers(dc)):
		c.fail("%s has %s fenced, which a member reaches", dc.n.name, r.name)
	}
}

// checkGuestFence checks that the container of a healthy guest is only stopped after the services in it. Without
// quorum, it has to stop even if it cannot be connected.
func (c *Cluster) checkGuestFence(container *service) {
	r := c.findGuest(container)
	if r == nil || container.failed || container.partial || !r.faultAt.IsZero() || !r.isReachedBy(c.nodes) {
		return
	}
	if host := container.n.crm; host == nil || host.view == nil || !host.view.Quorum.Quorate {
		return
	}
	for _, s := range c.agents.services {
		if s.n == r.node && !s.dead && !s.failed {
			c.fail("%s is fenced while %s runs there, although a member reaches it", r.name, s.rsc)
		}
	}
}

// checkUntouched checks that the loss of a host or of a path does not stop or demote a service on a remote machine.
func (c *Cluster) checkUntouched(s *service, task string) {
	r, rsc := s.n.remote, c.site.resource(s.rsc)
	if c.routine && !c.site.device(s.rsc) ||
		c.remotes.guarded && r != nil && r.container == "" && (rsc.clone || rsc.home == r.name) {
		c.fail("%s of %s on %s, which was not harmed", task, s.rsc, s.n.name)
	}
}

// countPlan checks that no DC plans in a busy loop.
func (c *Cluster) countPlan(dc *crm) {
	w := &c.remotes
	if len(w.all) == 0 {
		return
	}
	if w.plans = append(w.plans, c.now()); len(w.plans) > maxPlans {
		if c.now().Sub(w.plans[0]) < planWindow {
			c.fail("%s has made %d plans within %s", dc.n.name, maxPlans, planWindow)
		}
		w.plans = w.plans[1:]
	}
}

// findUnsettledRemote says which remote node is not as it should be when there are no faults.
func (c *Cluster) findUnsettledRemote(dc *crm) string {
	hosts, marks := make(map[*remoteNode]int), make(map[string]int)
	for _, n := range c.present() {
		for _, e := range n.attrs {
			if e.Name == attrs.Connected && !e.Deleted {
				marks[e.Node]++
			}
		}
		for _, k := range n.crm.host.connections {
			hosts[k.to]++
		}
	}
	for _, r := range c.remotes.all {
		switch {
		case !dc.machine.Takes(r.name, r.session()) || r.daemon.worker.DC() != dc.n.name:
			return r.name + " has not joined"
		case marks[r.name] != c.size && c.mistake != unannounced:
			return r.name + " is not marked as connected on every member"
		case hosts[r] != 1:
			return fmt.Sprintf("%d nodes host the connection to %s", hosts[r], r.name)
		}
	}
	for _, r := range c.site.resources {
		// A stop that has failed bans a resource until a fence or a cleanup, and the fence may have failed too.
		failedStops, _ := dc.machine.Attrs("fail-count-"+r.id+"#stop_0", r.home)
		if on := c.agents.where(r.id); r.home != "" && len(failedStops) == 0 && !slices.Equal(on, []string{r.home}) {
			return fmt.Sprintf("%s is on %v, and prefers %s", r.id, on, r.home)
		}
	}
	if len(c.remotes.all) > 0 {
		if problems := dc.machine.Status().RemoteProblems; len(problems) > 0 {
			return fmt.Sprintf("the DC reports %v", problems)
		}
	}
	return ""
}
