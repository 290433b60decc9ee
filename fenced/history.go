package fenced

import (
	"encoding/json"
	"os"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/plan"
)

// saveState queues the history, the guards, the measured times and the mappings for the disk. Only the loop calls it.
func (d *Daemon) saveState() {
	d.state.unsaved = false
	d.files.SaveJSON("history.json", d.state.fencer.History(""))
	d.files.SaveJSON("guards.json", d.state.fencer.Guards())
	d.files.SaveJSON("pace.json", d.state.exec.Paces())
	d.files.SaveJSON("mappings.json", d.state.mappings.book.Saved())
}

// cleanup forgets what is finished about a target, on the peers too if tell is set. Only the loop calls it.
func (d *Daemon) cleanup(now time.Time, target string, tell bool) {
	finished := slices.DeleteFunc(d.state.fencer.History(target), func(e api.FenceEvent) bool { return e.Pending() })
	d.give(now, plan.Cleanup{Target: target})
	d.configureMappings(now)
	if tell {
		for _, p := range d.state.peers {
			p.send(letter{events: finished, cleanup: &target})
		}
	}
	d.changed()
}

// changed has saveState called once for all calls that have piled up. Only the loop calls it.
func (d *Daemon) changed() { d.state.unsaved = true }

// auditTimeout is how long the reply to a confirmation waits for audit.log. The confirmation itself does not wait.
const auditTimeout = 5 * time.Second

// audit records who confirmed that a node is down, in audit.log or else in the daemon's log. refused says why the
// confirmation was not accepted.
func (d *Daemon) audit(c api.FenceConfirm, refused string) {
	done := make(chan error, 1)
	go func() { done <- d.appendAudit(c, refused) }() // abandoned if the disk hangs
	err := os.ErrDeadlineExceeded
	select {
	case err = <-done:
	case <-time.After(auditTimeout):
	}
	if err != nil {
		d.log.Error("cannot record a confirmation in audit.log", "node", c.Target, "by", c.By, "refused", refused,
			"err", err)
	}
}

func (d *Daemon) appendAudit(c api.FenceConfirm, refused string) error {
	line, err := json.Marshal(struct {
		At string `json:"at"`
		api.FenceConfirm
		Refused string `json:"refused,omitempty"`
	}{time.Now().UTC().Format(time.RFC3339Nano), c, refused})
	if err != nil {
		return err
	}
	if err := os.MkdirAll(d.cfg.Dirs.State("fenced"), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(d.files.Path("audit.log"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.Write(append(line, '\n')); err != nil {
		return err
	}
	return f.Sync()
}
