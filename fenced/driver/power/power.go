// Package power switches machines off and on through whatever reads and sets their power state, and believes
// only what it has read.
package power

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/fenced/driver/native"
	"github.com/holdfast-ha/holdfast/fenced/driver/param"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/retry"
)

// State is a machine's power state.
type State uint8

const (
	// Unknown is what cannot be told; it is never taken for off.
	Unknown State = iota
	On
	Off
)

func (s State) String() string {
	return [...]string{Unknown: "unknown", On: "on", Off: "off"}[s]
}

// Switch is an open connection to a management card or another switch. Its methods return when their context
// ends. Errors are for a person: *native.Problem where the remedy is known.
type Switch interface {
	State(ctx context.Context) (State, error)
	// Turn asks for a state. That it was accepted proves nothing.
	Turn(ctx context.Context, to State) error
	// Close ends the session; it takes a moment at most, whatever the other side does.
	Close()
}

// Procedure is how a machine is switched.
type Procedure struct {
	// Who names the device in errors.
	Who string
	// Open connects; it returns when ctx ends.
	Open func(ctx context.Context) (Switch, error)
	// Wait follows switching, before the state is read.
	Wait time.Duration
	// Limit bounds the wait for the change; 0 leaves it to the context.
	Limit time.Duration
	// Poll is the pause between two readings; the first readings come faster.
	Poll time.Duration
	// Tries is how often switching on is attempted.
	Tries int
	// Again is after how long a request that has had no effect is repeated: cards have been seen to
	// accept an order and forget it. 0 is never, for orders that are not the same the second time.
	Again time.Duration
}

// orderAgain is longer than a card takes to switch off.
const orderAgain = 10 * time.Second

// From reads the parameters of a device that say how it is switched.
func From(who string, v *param.Values, open func(ctx context.Context) (Switch, error)) Procedure {
	return Procedure{Who: who, Open: open, Wait: v.Time("power_wait"), Limit: v.Limit("power_timeout"), Poll: v.Time("stonith_status_sleep"), Tries: max(v.Int("retry_on"), 1), Again: orderAgain}
}

const (
	// confirmPause lies between the two readings that prove off: management cards have been seen to report off
	// while the machine was still on its way, and to report on again.
	confirmPause = 300 * time.Millisecond
	// closing is kept of the time for the end of the session: one that is left open may be the last that a card
	// had.
	closing = 500 * time.Millisecond
	// firstPoll is the first pause between readings; it doubles up to Poll.
	firstPoll = 100 * time.Millisecond
	// maxPause is the longest pause before a failed request is repeated.
	maxPause = 2 * time.Second
)

func isTransient(err error) bool {
	var problem *native.Problem
	return errors.As(err, &problem) && problem.Transient
}

// isSilent reports whether a request got no answer. BMCs have been seen to switch the power without answering.
func isSilent(err error) bool {
	var problem *native.Problem
	return errors.As(err, &problem) && problem.Silent
}

// Run performs an action: on, off, reboot, status or monitor.
func (p Procedure) Run(ctx context.Context, action string) device.Result {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-min(closing, time.Until(deadline)/4)))
		defer cancel()
	}
	var s Switch
	err := retry.Do(ctx, maxPause, isTransient, func() (err error) {
		s, err = p.Open(ctx)
		return err
	})
	if err != nil {
		return native.Error(ctx, err)
	}
	defer s.Close()
	switch action {
	case device.Status, device.Monitor:
		return p.status(ctx, s, action)
	case device.Off:
		err = p.off(ctx, s)
	case device.On:
		err = p.on(ctx, s)
	case device.Reboot:
		if err = p.off(ctx, s); err == nil {
			if err := p.on(ctx, s); err != nil {
				return device.Result{Warning: "it stays off: " + err.Error()}
			}
		}
	default:
		err = fmt.Errorf("there is no action %q", action)
	}
	if err != nil {
		return native.Error(ctx, err)
	}
	return device.Result{}
}

// status reads the state. A device whose state cannot be told does not work.
func (p Procedure) status(ctx context.Context, s Switch, action string) device.Result {
	var state State
	err := retry.Do(ctx, maxPause, isTransient, func() (err error) {
		state, err = s.State(ctx)
		return err
	})
	switch {
	case err != nil:
		return native.Error(ctx, err)
	case state == Unknown:
		return native.Error(ctx, &native.Problem{Subject: p.Who, Cause: "it cannot report the power state",
			Remedy: "check " +
				"the machine on its console"})
	case state == Off && action == device.Status:
		return device.Result{RC: native.RCOff}
	}
	return device.Result{}
}

// off switches off and proves it. A machine that is off already is a success, once that is proven.
func (p Procedure) off(ctx context.Context, s Switch) error {
	var requested bool
	var unanswered error
	err := retry.Do(ctx, maxPause, isTransient, func() error {
		state, err := s.State(ctx)
		if err != nil {
			return err
		}
		if state == Off {
			if err := p.confirm(ctx, s); err == nil || ctx.Err() != nil {
				return err
			}
		}
		if err = s.Turn(ctx, Off); err == nil || isSilent(err) {
			requested, unanswered = true, err
			return nil
		}
		// Some refuse to switch off what has just gone off by itself.
		if state, _ := s.State(ctx); state == Off && p.confirm(ctx, s) == nil {
			return nil
		}
		return err
	})
	if !requested {
		return err
	}
	if over := native.Sleep(ctx, p.Wait); over != nil {
		return cmp.Or(unanswered, fmt.Errorf("%s was told to power off; its state was not read yet: %w", p.Who, over))
	}
	return p.reach(ctx, s, Off, unanswered)
}

// on switches on. Every refusal is retried: a BMC may not be ready just after a power-off, and no code is standard
// for that.
func (p Procedure) on(ctx context.Context, s Switch) (err error) {
	for range max(p.Tries, 1) {
		isOn := false
		err = retry.Do(ctx, maxPause, retry.Always, func() error {
			state, err := s.State(ctx)
			if isOn = err == nil && state == On; isOn {
				return nil
			}
			return s.Turn(ctx, On)
		})
		if err == nil && !isOn {
			if err = native.Sleep(ctx, p.Wait); err == nil {
				err = p.reach(ctx, s, On, nil)
			}
		}
		if err == nil || ctx.Err() != nil {
			return err
		}
	}
	return err
}

// reach waits until the state is read, for off twice in a row. Readings that fail meanwhile are forgiven: cards
// are busy when they switch. last is what went wrong so far.
func (p Procedure) reach(ctx context.Context, s Switch, want State, last error) error {
	all := ctx
	if p.Limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, p.Limit)
		defer cancel()
	}
	begin, pause := time.Now(), firstPoll
	ordered := begin
	unread := last == nil
	if unread {
		last = fmt.Errorf("%s has accepted %s; its state was not read yet", p.Who, want)
	}
	for {
		state, err := s.State(ctx)
		switch {
		case err == nil && state == want && want == On:
			return nil
		case err == nil && state == want:
			if err = p.confirm(ctx, s); err == nil {
				return nil
			}
			last = err
		case err != nil && (ctx.Err() == nil || unread):
			last = err
		case err == nil:
			last = &native.Problem{Subject: p.Who, Cause: fmt.Sprintf("it has accepted %s and reads %s", want,
				state), Remedy: "check " +
				"the machine and its BMC by hand; a second fencing level helps when a BMC fails"}
		}
		unread = unread && err != nil
		if err == nil && state != Unknown && p.Again > 0 && time.Since(ordered) >= p.Again {
			_ = s.Turn(ctx, want) // what counts is read
			ordered = time.Now()
		}
		if native.Sleep(ctx, pause) != nil {
			if all.Err() != nil {
				return last
			}
			return fmt.Errorf("not %s %v after it was switched (power_timeout): %w", want, time.Since(begin).Round(time.Second), last)
		}
		pause = min(2*pause, max(p.Poll, firstPoll))
	}
}

// confirm reads off once more.
func (p Procedure) confirm(ctx context.Context, s Switch) error {
	if err := native.Sleep(ctx, confirmPause); err != nil {
		return fmt.Errorf("%s reads off; that was not confirmed by a second reading: %w", p.Who, err)
	}
	state, err := s.State(ctx)
	if err != nil {
		return fmt.Errorf("%s reads off; the second reading failed: %w", p.Who, err)
	}
	if state != Off {
		return &native.Problem{Subject: p.Who, Cause: "it read off and then " + state.String() + " again",
			Remedy: "it " +
				"is unreliable: update its firmware, or add a second fencing level"}
	}
	return nil
}
