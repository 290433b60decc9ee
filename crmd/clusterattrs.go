package crmd

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/internal/statefile"
)

const clusterAttrsFile = "cluster-attributes.json"

// clusterAttrs keeps the cluster-wide attributes across a boot. The loop owns it.
type clusterAttrs struct {
	machine  *controller.Machine
	files    *statefile.Writer
	revision uint64 // of the attributes that were last saved
}

// load gives the controller the saved entries, before anything runs.
func (c *clusterAttrs) load(now time.Time, log *slog.Logger) {
	var entries []attrs.Entry
	text, err := os.ReadFile(c.files.Path(clusterAttrsFile))
	if err == nil {
		err = json.Unmarshal(text, &entries)
	}
	if err == nil {
		c.machine.Step(now, controller.AttrReceived{Entries: entries})
	} else if !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot read the cluster-wide attributes; using those of the other nodes",
			"file", c.files.Path(clusterAttrsFile), "err", err)
	}
	c.revision = c.machine.ClusterAttrsRevision()
}

// save queues the file if an entry has changed.
func (c *clusterAttrs) save() {
	if revision := c.machine.ClusterAttrsRevision(); revision != c.revision {
		c.revision = revision
		c.files.SaveJSON(clusterAttrsFile, c.machine.ClusterAttrs())
	}
}
