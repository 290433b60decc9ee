package matrix

import (
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

// restartLimit is how long an event waits for a daemon's successor: TimeoutStopSec of crmd's unit.
const restartLimit = 30 * time.Second

// harm tells the judge that a fence of these nodes is justified from now on.
func (r *rig) harm(nodes ...*lab.Node) {
	r.withEvidence(func(e *judge.Evidence) {
		for _, n := range nodes {
			e.Harms = append(e.Harms, judge.NodeEvent{At: r.readClock(), Node: n.Name})
		}
	})
}

// disrupt tells the judge that what these nodes run may be restarted or moved from now on.
func (r *rig) disrupt(nodes ...*lab.Node) {
	r.withEvidence(func(e *judge.Evidence) {
		for _, n := range nodes {
			e.Disruptions = append(e.Disruptions, judge.NodeEvent{At: r.readClock(), Node: n.Name})
		}
	})
}

// takeOut tells the judge that these nodes drop out of the membership without a clean shutdown.
func (r *rig) takeOut(nodes ...*lab.Node) {
	r.harm(nodes...)
	r.disruptByLeaving(nodes...)
}

// disruptByLeaving disrupts these nodes, and all others if they lose quorum without them.
func (r *rig) disruptByLeaving(nodes ...*lab.Node) {
	r.disrupt(nodes...)
	left := slices.DeleteFunc(r.listRunning(), func(n *lab.Node) bool { return slices.Contains(nodes, n) })
	if r.departed != nil {
		r.departed.add(nodes...)
		left = slices.DeleteFunc(left, r.departed.has)
	}
	if r.isFencingBroken && r.remote != nil && slices.Contains(nodes, r.owner) {
		r.disrupt(r.remote) // its connection cannot be taken over, so its host applies no-quorum-policy
	}
	if len(left) == 0 && r.isOwnerPending {
		r.harm(r.owner) // no node can vouch that it runs nothing, so startup fencing applies
	}
	if len(left) == 0 || len(r.nodes) > 2 && len(left) <= len(r.nodes)/2 || slices.Contains(nodes, r.arbiter) {
		r.disrupt(r.lab.Nodes()...) // including the remote node
		r.expectSelfFencing()
	}
}

// findProcess returns the room's pid of the node's oldest process with that name, or 0.
func findProcess(n *lab.Node, name string) int {
	all, _ := n.Processes() // fails only while the node is losing power
	if i := slices.IndexFunc(all, func(p lab.Process) bool { return p.Name == name }); i >= 0 {
		return all[i].PID
	}
	return 0
}

func (r *rig) signalProcess(n *lab.Node, name string, signal syscall.Signal) (pid int) {
	r.await(name+" on "+n.Name+" is "+signal.String(), func() bool {
		pid = findProcess(n, name)
		return pid != 0 && syscall.Kill(pid, signal) == nil
	})
	return pid
}

// terminateDaemons leaves a node's services running without a cluster stack.
func (r *rig) terminateDaemons(n *lab.Node) {
	r.signalProcess(n, r.stack.supervisor, syscall.SIGSTOP) // so that it restarts nothing
	r.mustRun(n, r.stack.terminate)
}

// replaceDaemon ends a daemon and waits for its successor. If none comes, the judge sees the consequences.
func (r *rig) replaceDaemon(n *lab.Node, d daemon, signal syscall.Signal) {
	r.awaitSuccessor(n, d, r.signalProcess(n, r.stack.processes[d], signal))
}

func (r *rig) awaitSuccessor(n *lab.Node, d daemon, old int) {
	name := r.stack.processes[d]
	restarted := r.poll(restartLimit, func() bool {
		pid := findProcess(n, name)
		return pid != 0 && pid != old && (r.stack.peer || r.isListening(n, d))
	})
	if !restarted {
		r.addNote(name + " did not restart in time on " + n.Name)
	}
}

func (r *rig) isListening(n *lab.Node, d daemon) bool {
	conn, err := n.Dial(r.ctx, "unix", paths.Dirs{Run: "/run/holdfast"}.Socket(string(d)))
	return err == nil && conn.Close() == nil
}

func (r *rig) freezeNode(n *lab.Node) {
	r.must(n.Freeze())
	r.logf("paused %s", n.Name)
	r.paused.add(n)
	if r.sbd != noSBD {
		r.background.Go(func() { r.expireWatchdog(n) })
	}
}

func (r *rig) thawNode(n *lab.Node) {
	r.paused.remove(n)
	r.await(n.Name+" is resumed", func() bool { return n.Thaw() == nil }) // fails while the node is being fenced
}

// direction is a set of the directions of a node's traffic.
type direction uint

const (
	inbound direction = 1 << iota
	outbound
)

// dropTraffic drops frames between a node and its peers.
func (r *rig) dropTraffic(n *lab.Node, dropped direction) {
	for _, peer := range r.nodes {
		if peer != n {
			r.dropTrafficBetween(n, peer, dropped)
		}
	}
}

func (r *rig) dropTrafficBetween(n, peer *lab.Node, dropped direction) {
	if dropped&inbound != 0 {
		r.impairPath(peer, n, blackHole)
	}
	if dropped&outbound != 0 {
		r.impairPath(n, peer, blackHole)
	}
	r.logf("cut %s off from %s", n.Name, peer.Name)
}

// crashApplication crashes the application on the running nodes, if it is up there. The writer dies too: where no
// monitor runs, as in maintenance, no cluster could know of a writer that is left behind.
func (r *rig) crashApplication() {
	r.disrupt(r.nodes...)
	for _, n := range r.listRunning() {
		r.tryRun(n, "cd /run/matrix; [ ! -e listener ] || kill -9 $(cat writer listener)")
	}
}
