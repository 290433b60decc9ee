package crmd

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/internal/statefile"
)

const clusterAttrsFile = "cluster-attributes.json"

// clusterAttrs keeps the attributes of api.ClusterScope across a boot. They belong to no member, so no departure
// deletes them, and every member repeats them. The loop owns it.
type clusterAttrs struct {
	machine  *controller.Machine
	files    *statefile.Writer
	revision uint64 // of the attributes when they were last compared
	saved    []attrs.Entry
}

// load gives the controller the saved entries, before anything runs.
func (c *clusterAttrs) load(now time.Time, log *slog.Logger) {
	text, err := os.ReadFile(c.files.Path(clusterAttrsFile))
	if err == nil {
		err = json.Unmarshal(text, &c.saved)
	}
	if err == nil {
		c.machine.Step(now, controller.AttrReceived{Entries: c.saved})
	} else if !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot read the cluster-wide attributes; using those of the other nodes",
			"file", c.files.Path(clusterAttrsFile), "err", err)
	}
}

// save queues the file if an entry has changed.
func (c *clusterAttrs) save() {
	if c.revision == c.machine.OwnRevision() {
		return
	}
	c.revision = c.machine.OwnRevision()
	entries := slices.DeleteFunc(c.machine.OwnAttrs(), func(e attrs.Entry) bool { return e.Node != api.ClusterScope })
	if !slices.Equal(entries, c.saved) {
		c.saved = entries
		c.files.SaveJSON(clusterAttrsFile, entries)
	}
}
