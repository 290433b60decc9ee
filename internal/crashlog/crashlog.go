// Package crashlog records when the daemons of this machine were restarted after a crash.
//
// A daemon marks itself as running when it starts, and removes the mark on a clean shutdown. A mark that the next start
// finds is a crash. This works under any supervisor, and for SIGKILL too.
package crashlog

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

const (
	suffix = ".crashes"
	// maxCrashes bounds the file of a daemon in a crash loop.
	maxCrashes = 100
)

// record is the file of one daemon.
type record struct {
	Boot    string  `json:"boot"`
	Running bool    `json:"running"`
	Crashes []int64 `json:"crashes,omitempty"` // Unix ms, oldest first
}

// load treats a damaged file, and one from an earlier boot, as empty.
func load(path string) record {
	var r record
	raw, err := os.ReadFile(path)
	if err != nil || json.Unmarshal(raw, &r) != nil || r.Boot != proc.BootID() {
		return record{Boot: proc.BootID()}
	}
	return r
}

func (r record) save(path string) error {
	raw, err := json.Marshal(r)
	if err == nil {
		err = atomicfile.Replace(path, raw, 0o644)
	}
	if err != nil {
		return fmt.Errorf("cannot record the state of this daemon in %s: %w", path, err)
	}
	return nil
}

// RecordStart marks a daemon as running. crashed reports that its last run did not shut down cleanly. Call it once it
// is certain that no other instance runs.
func RecordStart(dir, daemon string, now time.Time) (crashed bool, err error) {
	path := filepath.Join(dir, daemon+suffix)
	r := load(path)
	if crashed = r.Running; crashed {
		r.Crashes = append(r.Crashes[max(0, len(r.Crashes)+1-maxCrashes):], now.UnixMilli())
	}
	r.Running = true
	return crashed, r.save(path)
}

// RecordStop marks a clean shutdown.
func RecordStop(dir, daemon string) error {
	path := filepath.Join(dir, daemon+suffix)
	r := load(path)
	r.Running = false
	return r.save(path)
}

// Daemon is a daemon with the times at which it was restarted after a crash, in Unix ms, oldest first.
type Daemon struct {
	Name    string
	Crashes []int64
}

// Read lists the daemons that have crashed since the boot, by name.
func Read(dir string) []Daemon {
	entries, _ := os.ReadDir(dir) // without the directory nothing was recorded
	var list []Daemon
	for _, e := range entries {
		if name, ok := strings.CutSuffix(e.Name(), suffix); ok {
			if r := load(filepath.Join(dir, e.Name())); len(r.Crashes) > 0 {
				list = append(list, Daemon{name, r.Crashes})
			}
		}
	}
	return list
}
