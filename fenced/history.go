package fenced

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/internal/mapping"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// keepHistory writes the history whenever it has changed, until ctx ends. A disk that is slow or full holds
// up nothing: the peers know the same.
func (d *Daemon) keepHistory(ctx context.Context) {
	failed := false
	for {
		select {
		case <-d.dirty:
		case <-ctx.Done():
			return
		}
		var guards []plan.Guarded
		var paces []device.Pace
		var saved mapping.Saved
		events, err := query(ctx, d, func() []api.FenceEvent {
			saved = d.state.mappings.book.Saved()
			guards, paces = d.state.fencer.Guards(), d.state.exec.Paces()
			return d.state.fencer.History("")
		})
		if err != nil {
			return
		}
		err = errors.Join(d.saveHistory(events), d.keep("guards.json", guards), d.keep("pace.json", paces),
			d.keep("mappings.json", saved))
		if err != nil && !failed {
			d.log.Error("cannot save the fencing history", "err", err)
		}
		failed = err != nil
	}
}

func (d *Daemon) saveHistory(events []api.FenceEvent) error { return d.keep("history.json", events) }

func (d *Daemon) keep(name string, v any) error {
	raw, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return atomicfile.Write(d.path(name), raw, 0o600)
}

// cleanup forgets what is finished about a target, on the peers too if tell is set. Only the loop calls it.
func (d *Daemon) cleanup(now time.Time, target string, tell bool) {
	d.give(now, plan.Cleanup{Target: target})
	d.configureMappings(now)
	if tell {
		for _, p := range d.state.peers {
			p.send(letter{cleanup: &target})
		}
	}
	d.changed()
}

// changed has the history, the guards and the measured times written.
func (d *Daemon) changed() {
	select {
	case d.dirty <- struct{}{}:
	default: // they will be
	}
}

// audit records who vouched for a node being down, in a file that is only ever added to. refused says why the
// word was not taken.
func (d *Daemon) audit(c api.FenceConfirm, refused string) error {
	line, err := json.Marshal(struct {
		At string `json:"at"`
		api.FenceConfirm
		Refused string `json:"refused,omitempty"`
	}{time.Now().UTC().Format(time.RFC3339Nano), c, refused})
	if err != nil {
		return err
	}
	f, err := os.OpenFile(d.path("audit.log"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := f.Write(append(line, '\n')); err != nil {
		return err
	}
	return f.Sync()
}
