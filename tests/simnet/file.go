package simnet

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/engine"
	"github.com/holdfast-ha/holdfast/corosyncd/quorum"
)

// Resize gives every node a cluster file with that many nodes, one after the other within some time. The world's last nodes are
// those that come and go.
func (w *World) Resize(size int, within time.Duration) {
	w.files++
	version := w.files
	for _, n := range w.Nodes {
		w.At(time.Duration(w.rng.Int64N(int64(within)+1)), func() { n.reload(version, size) })
	}
}

// reload takes over a cluster file, as soon as the process runs, unless it has a newer one.
func (n *Node) reload(version, size int) {
	w := n.world
	if version < n.file {
		return
	}
	if n.paused && n.Up {
		w.At(100*time.Millisecond, func() { n.reload(version, size) })
		return
	}
	n.file, n.size = version, size
	if !n.Up || n.Index >= size {
		return
	}
	w.trace("%s has a file with %d nodes", n.name(), size)
	for _, o := range n.Engine.Reconfigure(w.Now, n.config()) {
		n.act(o)
	}
	n.arm()
}

func (n *Node) config() engine.Config {
	w := n.world
	t := w.opt.Token
	c := engine.Config{
		Cluster: "sim", Self: n.ID, Incarnation: n.lived,
		Timing:  engine.Timing{Token: t, Interval: t / 5, Join: t / 20, Consensus: t * 6 / 5, StallGrace: w.opt.Grace, Warning: t * 3 / 4},
		RingSeq: n.disk + 8, // as the daemon does, because the last writes may not have reached the disk
		Quorum:  quorum.Config{Self: n.ID, Votes: 1, Expected: n.size, Barrier: n.expected, LastManWindow: 10 * t},
	}
	c.Timing.Grace = w.opt.Suspicion
	for i := range n.size {
		node := engine.Node{ID: api.NodeID(i + 1), Name: fmt.Sprintf("n%d", i+1), Votes: 1}
		for l := range w.opt.Links {
			node.Addrs = append(node.Addrs, Addr(i, l))
		}
		c.Nodes = append(c.Nodes, node)
	}
	for range w.opt.Links {
		c.Links = append(c.Links, engine.Link{Timeout: t / 2, Pongs: 2, MaxPacket: w.opt.MaxPacket})
	}
	if w.opt.Quorum != nil {
		w.opt.Quorum(&c.Quorum)
	}
	return c
}
