package session

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/internal/paths"
)

// The stack of this node was stopped while a command waited there.
func TestWait_EndsWhenThisNodesCRMStaysAway(t *testing.T) {
	s := &Session{Dirs: paths.Dirs{Run: t.TempDir()}, Wait: time.Hour}
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		err := s.WaitIdle(t.Context(), "")
		if !NotRunning(err) || !strings.Contains(err.Error(), "The change stays in effect") {
			t.Errorf("%v", err)
		}
		if took := time.Since(began); took < awayLimit || took > 2*awayLimit {
			t.Errorf("it has ended after %s", took)
		}
	})
}
