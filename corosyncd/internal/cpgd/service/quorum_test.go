package service

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/corosyncd/internal/vsync"
)

func TestNodeLoss_AStuckMemberDelaysOnlyItsOwnVerdictAndNotForever(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, own, other := newServer(), &recorder{pid: 1}, &recorder{pid: 2}
		s.Open(t.Context(), CPG, &recorder{pid: 1}).Handle(make([]byte, 168)) // joins a group
		s.Open(t.Context(), Quorum, own).track(trackChanges)
		s.Open(t.Context(), Quorum, other).track(trackChanges)
		s.announceQuorum(&vsync.RingChange{Left: s.ring.NodeIDs()})
		if !own.isHeld() || other.isHeld() {
			t.Errorf("held for the member: %t, for another process: %t", own.isHeld(), other.isHeld())
		}
		if time.Sleep(maxQuorumDelay); own.isHeld() {
			t.Error("the verdict is still held after the timeout")
		}
	})
}
