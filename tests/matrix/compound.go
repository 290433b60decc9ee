package matrix

import (
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

// These events involve several nodes, or several faults in a row.

// findPeer returns a running node other than n.
func (r *rig) findPeer(n *lab.Node) *lab.Node {
	running := r.listRunning()
	return running[slices.IndexFunc(running, func(peer *lab.Node) bool { return peer != n })]
}

// flapLink cuts a node off several times, each time just long enough to be lost.
func flapLink(r *rig, n *lab.Node) {
	for range 3 {
		isolateNode(tolerance+time.Second, inbound|outbound)(r, n)
		r.sleep(short)
	}
}

// pauseAll pauses all nodes, as a stalled hypervisor does. They resume one after another.
func pauseAll(r *rig, _ *lab.Node) {
	nodes := r.listRunning()
	for _, n := range nodes {
		r.freezeNode(n)
	}
	r.sleep(long)
	for _, n := range nodes {
		r.thawNode(n)
		r.sleep(blip)
	}
}

// restartBesidePause restarts corosyncd while another node is paused, for less than the grace period.
func restartBesidePause(r *rig, n *lab.Node) {
	peer := r.findPeer(n)
	resumeAt := r.readClock() + short
	r.freezeNode(peer)
	r.signalProcess(n, r.stack.processes[corosyncd], syscall.SIGTERM)
	r.sleep(resumeAt - r.readClock())
	r.thawNode(peer)
}

// restartBesideCrash restarts corosyncd before it has noticed that another node is lost.
func restartBesideCrash(r *rig, n *lab.Node) {
	peer := r.findPeer(n)
	pid := r.signalProcess(n, r.stack.processes[corosyncd], syscall.SIGSTOP)
	destroyNode(r, peer)
	_ = syscall.Kill(pid, syscall.SIGKILL) // it may have lost power already
}

// cyclePowerInTurn cuts a second node's power while the first one joins.
func cyclePowerInTurn(r *rig, n *lab.Node) {
	peer := r.findPeer(n)
	r.takeOut(n, peer)
	cyclePower(long)(r, n)
	r.sleep(2 * time.Second)
	cyclePower(offFor)(r, peer)
}

// failStop crashes the application, whose stop then fails once.
func failStop(r *rig, _ *lab.Node) {
	for _, n := range r.listRunning() {
		if r.tryRun(n, "cd /run/matrix && [ -e listener ] && : >fail-stop") {
			r.takeOut(n)
		}
	}
	r.crashApplication()
	r.sleep(long)
}

// fenceMutually lets two members request each other's fence, as the handlers of DRBD and DLM do.
func fenceMutually(r *rig, n *lab.Node) {
	peer := r.findPeer(n)
	r.takeOut(n, peer)
	var requests sync.WaitGroup
	requests.Go(func() { r.tryRun(n, "stonith_admin --reboot "+peer.Name) })
	requests.Go(func() { r.tryRun(peer, "stonith_admin --reboot "+n.Name) })
	requests.Wait()
}
