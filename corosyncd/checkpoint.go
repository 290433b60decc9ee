package corosyncd

import (
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/corosyncd/engine"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// maxCheckpointAge separates a restart from an outage, in which an administrator may have declared this node dead.
const maxCheckpointAge = time.Minute

// renewInterval is how often an unchanged checkpoint gets a new time.
const renewInterval = 2 * time.Second

// checkpointFile is in the runtime directory, so a boot or a power fence deletes it, and no disk can delay it.
type checkpointFile struct {
	At time.Time `json:"at"`
	*engine.Checkpoint
}

func (d *Daemon) checkpointPath() string {
	return filepath.Join(d.cfg.Dirs.Run, "corosyncd.checkpoint")
}

// loadCheckpoint returns nil unless corosyncd was running a moment ago, and the node has not left the cluster.
func (d *Daemon) loadCheckpoint() *engine.Checkpoint {
	var f checkpointFile
	raw, err := os.ReadFile(d.checkpointPath())
	if err != nil || json.Unmarshal(raw, &f) != nil || time.Since(f.At).Abs() > maxCheckpointAge ||
		!d.mayRunResources() {
		return nil
	}
	return f.Checkpoint
}

// saveCheckpoint replaces the file. For nil or after an error it deletes the file, which must never be outdated.
func (d *Daemon) saveCheckpoint(c *engine.Checkpoint) {
	if c != nil {
		raw, err := json.Marshal(checkpointFile{time.Now(), c})
		if err == nil && atomicfile.Replace(d.checkpointPath(), raw, 0o600) == nil {
			return
		}
	}
	_ = os.Remove(d.checkpointPath()) // usually there is none
}
