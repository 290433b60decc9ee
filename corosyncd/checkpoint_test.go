package corosyncd

import (
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/corosyncd/engine"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

func TestCheckpoint_OnlySpansARestart(t *testing.T) {
	for event, happen := range map[string]func(*Daemon){
		"a restart":        func(*Daemon) { time.Sleep(time.Second) },
		"an outage":        func(*Daemon) { time.Sleep(2 * maxCheckpointAge) },
		"a clean shutdown": func(d *Daemon) { os.Remove(d.cfg.Dirs.Joined()) },
		"a loss of quorum": func(d *Daemon) { d.saveCheckpoint(nil) },
	} {
		synctest.Test(t, func(t *testing.T) {
			d := &Daemon{cfg: Config{Dirs: paths.Dirs{Run: t.TempDir()}}}
			if err := os.WriteFile(d.cfg.Dirs.Joined(), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			d.saveCheckpoint(&engine.Checkpoint{})
			happen(d)
			if c := d.loadCheckpoint(); (c != nil) != (event == "a restart") {
				t.Errorf("after %s, the checkpoint is %v", event, c)
			}
		})
	}
}
