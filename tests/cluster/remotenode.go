package cluster

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/worker"
)

// remoteWorld is the remote and guest nodes of a cluster.
type remoteWorld struct {
	all         []*remoteNode
	byName      map[string]*remoteNode
	byContainer map[string]*remoteNode
	// guarded is set while no fault may touch a service on a remote node.
	guarded bool
	plans   []time.Time // the last runs of any scheduler
}

// remoteNode is a machine or a container with holdfast-remote.
type remoteNode struct {
	*node
	container string // the resource in which it runs, "" for a machine of its own
	inBundle  bool
	host      *node // of its container
	daemon    *remoted
	halted    bool // its daemon was shut down, and nothing restarts it
	removed   bool // its connection is not in the configuration
	// cutUntil is until when the path from each cluster node is broken.
	cutUntil map[*node]time.Time
	// isolated is set from a fence that leaves the machine running until it joins again. Its services harm nothing.
	isolated, switchedOff bool
	// faultAt is when there last was a reason to fence it, zero if the cluster has got over that.
	faultAt time.Time
	// failedStops are the resources whose last stop has failed, since its last boot or fence.
	failedStops []string
	// lastSession is the last session of its daemon that a DC has accepted.
	lastSession string
	// endedSession is the session with which its daemon last ended, at endedAt.
	endedSession string
	endedAt      time.Time
	// unnoticed is how long an idle DC has counted it as online although it has no power.
	unnoticed time.Duration
	// abandoned is how long an idle DC has neither connected nor fenced it, and unresolved how long any DC has not.
	abandoned, unresolved time.Duration
	lastDC                *crm // to which they apply
}

func (c *Cluster) addRemoteNodes() {
	w := &c.remotes
	w.byName, w.byContainer = make(map[string]*remoteNode), make(map[string]*remoteNode)
	for i, s := range c.site.remotes {
		// The index decides the promotion score, so the first remote machine has the promoted instance.
		r := &remoteNode{node: &node{c: c, index: len(c.nodes) + len(c.site.remotes) - i, name: s.name},
			container: s.container, inBundle: s.inBundle, cutUntil: make(map[*node]time.Time)}
		r.remote = r
		w.all, w.byName[s.name] = append(w.all, r), r
		if s.container != "" {
			w.byContainer[s.container] = r
		}
	}
	if len(w.all) > 0 {
		c.net.At(sampleInterval, c.sampleReachability)
	}
}

// listMachines returns the remote nodes that are not guests.
func (w *remoteWorld) listMachines() []*remoteNode {
	return slices.DeleteFunc(slices.Clone(w.all), func(r *remoteNode) bool { return r.container != "" })
}

func (n *node) listGuests() []*remoteNode {
	return slices.DeleteFunc(slices.Clone(n.c.remotes.all), func(r *remoteNode) bool { return r.host != n })
}

// isOn reports whether a node is that machine, or a guest on it.
func (n *node) isOn(machine *node) bool {
	return n == machine || n.remote != nil && n.remote.host == machine
}

func (n *node) isIsolated() bool { return n.remote != nil && n.remote.isolated }

func (r *remoteNode) powerOn() {
	if r.power {
		return
	}
	r.power, r.paused, r.halted, r.run = true, r.host != nil && r.host.paused, false, make(map[string]worker.Started)
	r.boots, r.failedStops = r.boots+1, nil
	r.c.note("%s boots", r.name)
	r.startDaemon()
}

func (r *remoteNode) endDaemon() {
	if r.daemon != nil {
		r.endedSession, r.endedAt = r.session(), r.c.now()
		r.daemon.over, r.daemon = true, nil
		r.c.agents.killed(r.node)
	}
}

// restartDaemon kills holdfast-remote, and starts it again after a pause. A bundle's container ends with its daemon.
func (r *remoteNode) restartDaemon(pause time.Duration) {
	switch {
	case r.daemon == nil || r.paused:
	case r.inBundle:
		r.c.agents.die(r.container)
	default:
		r.c.note("%s: holdfast-remote is killed", r.name)
		r.endDaemon()
		r.again(pause, r.startDaemon)
	}
}

func (r *remoteNode) thaw() {
	if r.paused = false; r.daemon != nil && !r.daemon.hangs {
		r.daemon.catchUp()
	}
}

// isolate is a fence that takes the shared storage from a machine, and leaves it running.
func (r *remoteNode) isolate(action string) {
	if action == "status" {
		return
	}
	if r.switchedOff = action == "off"; action == "on" {
		return
	}
	r.c.note("%s is isolated", r.name)
	r.isolated, r.failedStops = true, nil
	for _, s := range r.c.agents.services {
		s.proven = s.proven || s.n == r.node
	}
}

func (r *remoteNode) hasPathFrom(n *node) bool {
	return r.host == n || !r.c.now().Before(r.cutUntil[n]) && (r.host == nil || r.c.connects(n, r.host))
}

func (r *remoteNode) cutPath(from *node, last time.Duration) {
	r.c.note("%s does not reach %s for %s", from.name, r.name, last)
	if until := r.c.now().Add(last); until.After(r.cutUntil[from]) {
		r.cutUntil[from] = until
	}
}

// answer is what a cluster node finds at the node's address right now.
func (r *remoteNode) answer(from *node) api.Reachability {
	switch {
	case !r.hasPathFrom(from) || r.paused:
		return api.Silent
	case !r.power && r.inBundle && r.host != nil && r.host.power && !r.host.paused:
		return api.Refused // its port is one of its host
	case !r.power:
		return api.Silent
	case r.daemon == nil:
		return api.Refused
	case r.daemon.hangs:
		return api.Stalled
	}
	return api.Reachable
}

// findGuest returns the guest that runs in a service, nil if there is none.
func (c *Cluster) findGuest(s *service) *remoteNode {
	if r := c.remotes.byContainer[s.rsc]; r != nil && r.host == s.n {
		return r
	}
	return nil
}

// startContainer boots the guest of a service, if it has one.
func (c *Cluster) startContainer(s *service) {
	r := c.remotes.byContainer[s.rsc]
	if r == nil {
		return
	}
	r.host = s.n
	c.net.At(c.between(10*time.Millisecond, 2*time.Second), func() {
		if c.agents.find(s.rsc, s.n) == s && !s.failed {
			r.powerOn()
		}
	})
}

func (c *Cluster) endContainer(s *service) {
	if r := c.findGuest(s); r != nil {
		r.cut("its container has ended")
		c.agents.proven(r.node)
	}
}
