package disk

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

func TestReplace_CrashLeavesTheOldOrTheNewState(t *testing.T) {
	meta := raft.SnapshotMeta{Index: 40, Term: 7, ConfigurationIndex: 1,
		Configuration: raft.Configuration{Servers: []raft.Server{{ID: "n2", Address: "n2"}}}}
	for name, renamed := range map[string]bool{"before the first rename": false, "between the renames": true} {
		t.Run(name, func(t *testing.T) {
			cfg := config(t.TempDir())
			d := open(t, cfg)
			store(t, d, entries(1, 3, 1))
			if err := d.prepareReplacement(meta, []byte("content")); err != nil {
				t.Fatal(err)
			}
			closed(t, d)
			wantLog, wantSnapshot := uint64(3), uint64(0)
			if renamed {
				wantLog, wantSnapshot = 0, meta.Index
				if err := os.Rename(d.path(), filepath.Join(cfg.Dir, discardedName)); err != nil {
					t.Fatal(err)
				}
			}

			d = open(t, cfg)
			if last, err := d.Log.LastIndex(); err != nil || last != wantLog {
				t.Errorf("last log entry is %d (%v), want %d", last, err, wantLog)
			}
			if index, _, err := d.readSnapshotIndexes(); err != nil || index != wantSnapshot {
				t.Errorf("snapshot ends with %d (%v), want %d", index, err, wantSnapshot)
			}
			if left, _ := filepath.Glob(filepath.Join(cfg.Dir, "state.*")); len(left) > 0 {
				t.Errorf("left behind: %v", left)
			}
		})
	}
}
