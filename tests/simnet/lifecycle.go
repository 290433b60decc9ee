package simnet

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/engine"
)

// Start powers a node on, or restarts its corosyncd.
func (n *Node) Start() {
	w := n.world
	n.life++
	n.Up, n.killed, n.paused, n.gone, n.inbox, n.View, n.touched = true, false, false, false, nil, nil, w.Now
	n.lived = max(n.lived+1, api.Incarnation(w.Now.Add(n.Skew).UnixMicro()))
	cfg := n.config()
	cfg.Boot = 1 + n.crashes
	n.Engine, n.wakeAt = engine.New(cfg, w.Now), time.Time{}
	n.Engine.Resume(n.checkpoint)
	w.trace("%s starts", n.name())
	n.step(engine.Wake{})
}

// Crash cuts the power.
func (n *Node) Crash() {
	n.crashes++
	n.life++
	n.Up, n.killed, n.View, n.inbox, n.checkpoint = false, false, nil, nil, nil
	n.world.trace("%s crashes", n.name())
}

// Kill ends corosyncd while its machine runs on. Start restarts it.
func (n *Node) Kill() {
	if n.Up {
		checkpoint := n.checkpoint
		n.Crash()
		n.killed, n.crashes, n.checkpoint = true, n.crashes-1, checkpoint
	}
}

// Pause stops the process, as SIGSTOP or a VM migration does; Resume continues it.
func (n *Node) Pause() {
	n.paused = n.Up
	n.world.trace("%s pauses", n.name())
}

// Paused reports whether the process is paused.
func (n *Node) Paused() bool { return n.paused }

// Resume continues a paused process. Either its timer or the packets in its socket may be handled first.
func (n *Node) Resume() {
	if !n.paused || !n.Up {
		return
	}
	n.paused, n.touched = false, n.world.Now
	n.world.trace("%s resumes", n.name())
	inbox := n.inbox
	n.inbox = nil
	if n.world.rng.IntN(2) == 0 {
		n.step(engine.Wake{})
	}
	for _, a := range inbox {
		n.receive(a)
	}
	n.step(engine.Wake{})
}
