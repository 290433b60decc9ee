package fenced

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
)

// maxCalls bounds what waits for the loop; beyond it, those who want something of it wait themselves.
const maxCalls = 1024

// errStopping ends requests that arrive while the daemon stops.
var errStopping = errors.New("fenced is stopping")

// post has the loop execute f. It waits while the loop has too much to do.
func (d *Daemon) post(f loop.Call) error { return d.calls.Post(f) }

// query reads the state in the loop.
func query[T any](ctx context.Context, d *Daemon, read func() T) (T, error) {
	return loop.Ask(ctx, d.calls, read)
}

// loop owns the state. It ends with ctx.
func (d *Daemon) loop(ctx context.Context) {
	d.calls.Run(ctx, loop.Owner{
		Before:   d.view.Doubt,
		Deadline: func() time.Time { return loop.Earliest(d.state.fencer.Deadline(), d.state.exec.Deadline()) },
		Wake:     func(now time.Time) { d.give(now, plan.Wake{}, device.Wake{}) },
		After: func() {
			if d.state.unsaved {
				d.saveState()
			}
		},
	})
}

// give feeds the machines and performs what they say, until nothing is left to do. Only the loop calls it.
func (d *Daemon) give(now time.Time, inputs ...any) {
	s := &d.state
	s.inputs = append(s.inputs, inputs...)
	for len(s.inputs) > 0 {
		in := s.inputs[0]
		s.inputs = s.inputs[1:]
		switch in := in.(type) {
		case plan.Input:
			for _, o := range s.fencer.Step(now, in) {
				d.performPlan(now, o)
			}
		case device.Input:
			for _, o := range s.exec.Step(now, in) {
				d.performDevice(o)
			}
		}
	}
	s.inputs = nil
}

// later gives an input after what is being processed. Only the loop calls it.
func (d *Daemon) later(in any) { d.state.inputs = append(d.state.inputs, in) }
