package remoted

import (
	"encoding/json"
	"errors"
	"io/fs"
	"math"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// leases are those of the tickets that this node's resources need. The loop owns them.
type leases struct {
	path    string // the file that keeps them across a restart
	list    []lease
	expiry  worker.Expiry
	timer   *time.Timer
	onEnded func() // called once when no step is left
}

type lease struct {
	Ticket string          `json:"ticket"`
	End    time.Duration   `json:"end"` // since the boot
	Steps  []api.LeaseStep `json:"steps"`
}

type leaseFile struct {
	Boot   string  `json:"boot"`
	Leases []lease `json:"leases"`
}

// readBootClock is the same for every process, is never stepped, and continues during a suspend.
func readBootClock() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t) // Linux always has this clock
	return time.Duration(t.Nano())
}

// loadLeases must come before the loop runs.
func (d *Daemon) loadLeases() {
	var f leaseFile
	data, err := os.ReadFile(d.leases.path)
	if err == nil {
		err = json.Unmarshal(data, &f)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		d.log.Error("cannot read the leases of tickets", "file", d.leases.path, "err", err)
	} else if f.Boot == proc.BootID() {
		d.leases.list = f.Leases
	}
	d.leases.timer = time.AfterFunc(0, func() {
		_ = d.calls.Post(func(time.Time) { d.enforceLeases() }) // fails only when the daemon ends
	})
}

// replaceLeases takes those that a DC has sent. Steps that have not begun are left to it.
func (d *Daemon) replaceLeases(issued []api.RemoteLease) {
	l := &d.leases
	if len(issued)+len(l.list) == 0 {
		return
	}
	l.list, l.expiry = nil, worker.Expiry{}
	for _, x := range issued {
		l.list = append(l.list,
			lease{Ticket: x.Ticket, End: readBootClock() + time.Duration(x.Remaining)*time.Millisecond, Steps: x.Steps})
	}
	data, _ := json.Marshal(leaseFile{proc.BootID(), l.list}) // cannot fail for these types
	if err := atomicfile.Replace(l.path, data, 0o600); err != nil {
		d.log.Warn("cannot save the leases of tickets; they are lost if this daemon restarts", "err", err)
		_ = os.Remove(l.path) // an old lease would stop resources too early
	}
	d.enforceLeases()
}

// enforceLeases advances the steps of the leases that have expired, and sets the timer for the next one.
func (d *Daemon) enforceLeases() {
	l, now := &d.leases, readBootClock()
	var steps []api.LeaseStep
	var expired []string
	next := time.Duration(math.MaxInt64)
	for _, x := range l.list {
		if x.End > now {
			next = min(next, x.End-now, time.Second) // a timer does not count a suspend
		} else {
			steps, expired = append(steps, x.Steps...), append(expired, x.Ticket)
		}
	}
	l.timer.Reset(next)
	outputs, isDone := l.expiry.Advance(d.worker, steps)
	if len(outputs) > 0 {
		d.log.Warn("stopping the resources of tickets whose leases the cluster has not renewed", "tickets", expired)
		d.perform(outputs)
	}
	if !isDone {
		l.timer.Reset(time.Second) // an operation that the executor has rejected has no result
	} else if l.onEnded != nil {
		l.onEnded()
		l.onEnded = nil
	}
}

// endLeases stops the resources of all tickets before the daemon exits, because nothing could do that afterwards.
func (d *Daemon) endLeases() {
	ended := make(chan struct{})
	_ = d.calls.Post(func(time.Time) { // fails only when the daemon ends
		for i := range d.leases.list {
			d.leases.list[i].End = 0
		}
		d.leases.onEnded = func() { close(ended) }
		d.enforceLeases()
	})
	select {
	case <-ended:
	case <-d.running.Done():
	}
}
