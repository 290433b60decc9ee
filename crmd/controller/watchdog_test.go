package controller

import (
	"strings"
	"testing"
	"time"
)

// Without have-watchdog=true, the scheduler plans no fencing in a cluster whose nodes have only their watchdogs.
func TestConfiguration_SaysWhetherTheDCIsGuarded(t *testing.T) {
	for _, guarded := range []bool{true, false} {
		w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
		w.watchdog = guarded
		w.verb(strings.Fields("cluster n1 n1 n2"))
		for _, line := range []string{"raft leader=n1", "view ring=1 members=n1,n2", "enlisted n1 n2", "planned"} {
			w.verb(strings.Fields(line))
		}
		if text := w.m.writes.Head().Compact(); strings.Contains(text, `name="have-watchdog" value="true"`) != guarded {
			t.Errorf("guarded: %v, and the configuration says %s", guarded, text)
		}
	}
}
