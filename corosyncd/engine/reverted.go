package engine

import (
	"fmt"
	"time"
)

// detectRevert finds that this machine has resumed from a snapshot of its memory: a peer that has known this
// incarnation has since heard a later one, or a later time of this one. The peers drop this node's heartbeats, so it
// would declare them lost, and continue with the data of the snapshot.
//
// The result is final, because the other daemons and the resources were reverted too. The node loses its quorum and
// becomes silent, so that it is fenced.
func (e *Engine) detectRevert(now time.Time, in *Packet) {
	b, own := in.Beat, e.cfg.Incarnation
	isOutdated := b.ToIncarnation > own || b.ToIncarnation == own && b.EchoSent > e.stamp(now.Add(e.cfg.Timing.Token))
	if !isOutdated || e.reverted != "" || !e.shared || e.detector.LastHeard(in.Sender).IsZero() {
		return
	}
	e.reverted = fmt.Sprintf("%s knows a later state of this node: this machine was resumed from a snapshot, or "+
		"replaced by a clone; reboot it", b.Name)
	e.note(true, e.reverted)
	e.dirty, e.out = true, append(e.out, Routes{})
}

func isHeartbeat(o Output) bool {
	switch o.(type) {
	case Beat, Probe:
		return true
	}
	return false
}
