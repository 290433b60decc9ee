package systemd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	godbus "github.com/godbus/dbus/v5"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// Answer is the result of an operation.
type Answer struct {
	Status lrm.Status
	RC     lrm.RC
	Reason string
}

var answerOK = Answer{Status: lrm.Done, RC: lrm.RCOK}

// Start starts a unit and waits until systemd's job has ended and the unit is active. The context's
// deadline is the operation's timeout.
func (c *Client) Start(ctx context.Context, typ string) Answer {
	return c.answer(ctx, typ, func(conn *connection, unit string) (Answer, error) {
		if err := exists(ctx, conn, unit); err != nil {
			return Answer{}, err
		}
		c.removals.cancel(unit)
		// With /run full, the drop-in cannot be written and systemd refuses to reload. The unit can still run.
		if err := c.claim(ctx, conn, unit); err != nil && ctx.Err() == nil {
			c.o.Log.Warn("starting a unit without the cluster's drop-in; systemd may restart it by itself",
				"unit", unit, "err", err)
		}
		// The cluster counts the failures. systemd's own start limit would turn a few of them into a ban from this node.
		_ = conn.ResetFailedUnitContext(ctx, unit) // it fails for a unit that is not loaded, which has no count
		state, err := c.job(ctx, conn, unit, conn.StartUnitContext)
		if err == nil && running(state) && c.crashes.noteStart(unit, time.Now()) {
			state, err = awaitUptime(ctx, conn, unit)
		}
		if err != nil || running(state) {
			return answerOK, err
		}
		return Answer{Status: lrm.Done, RC: lrm.RCError,
			Reason: fmt.Sprintf("systemd unit %s is %s after its start%s", unit, state, why(ctx, conn, unit))}, nil
	})
}

// Stop stops a unit and waits until it is inactive and has no leftovers. A unit that is down needs no file for that.
func (c *Client) Stop(ctx context.Context, typ string) Answer {
	c.sightings.Delete(UnitName(typ))
	a := c.answer(ctx, typ, func(conn *connection, unit string) (Answer, error) {
		c.removals.cancel(unit)
		state, err := property(ctx, conn, unit, "ActiveState")
		if err != nil {
			return Answer{}, err
		}
		if isDown(state) {
			defer c.disownLater(conn, unit)
		} else if err := c.disown(ctx, conn, unit); err != nil && ctx.Err() == nil {
			c.o.Log.Warn("the cluster's drop-in for a unit may still be in effect", "unit", unit, "err", err)
		}
		// A unit that is down needs the job too: it cancels a queued start, and stops the units that require this one.
		return c.stopCompletely(ctx, conn, unit)
	})
	if a.Status == lrm.NotInstalled {
		return answerOK
	}
	return a
}

// Monitor reports whether a unit is active. While the unit changes its state, Monitor waits for the final one, until the
// context's deadline. A unit stays active when its file is removed, masked or invalid, so the load state counts only
// for a unit that is down.
func (c *Client) Monitor(ctx context.Context, typ string) Answer {
	a := c.answer(ctx, typ, func(conn *connection, unit string) (Answer, error) {
		state, err := property(ctx, conn, unit, "ActiveState")
		if err == nil && !running(state) {
			c.sightings.Delete(unit)
			state, err = settled(ctx, conn, unit)
		}
		if err == nil && isDown(state) { // a queued start may be waiting for other units
			state, err = c.awaitJob(ctx, conn, unit)
		}
		if err == nil && running(state) {
			c.recordSighting(ctx, conn, unit)
			c.takeOverFromPacemaker(ctx, conn, unit)
		}
		if err != nil || running(state) {
			return answerOK, err
		}
		c.crashes.noteDown(unit, time.Now())
		if survivor, err := findSurvivor(ctx, conn, unit); err != nil || survivor != "" {
			return Answer{Status: lrm.Done, RC: lrm.RCError, Reason: survivor}, err
		}
		return Answer{Status: lrm.Done, RC: lrm.RCNotRunning, Reason: state}, exists(ctx, conn, unit)
	})
	if a.Status != lrm.Done && errors.Is(ctx.Err(), context.DeadlineExceeded) && c.isStillRunning(UnitName(typ)) {
		return Answer{Status: lrm.Done, RC: lrm.RCDegraded,
			Reason: "systemd does not answer, so the unit cannot be stopped or restarted"}
	}
	return a
}

// errNotFound is the error of an operation on a unit that systemd does not know.
var errNotFound = errors.New("not found")

// answer runs an operation and translates its error to what Pacemaker reports for it.
func (c *Client) answer(ctx context.Context, typ string, op func(*connection, string) (Answer, error)) Answer {
	unit := UnitName(typ)
	var a Answer
	err := c.withBus(ctx, func(conn *connection) (err error) {
		if a, err = op(conn, unit); isUnknownUnit(err) {
			err = cmp.Or(confirmDown(ctx, conn, unit), err)
		}
		return err
	})
	switch {
	case err == nil:
		return a
	case errors.Is(ctx.Err(), context.DeadlineExceeded) && !errors.Is(err, errNoBus):
		return Answer{Status: lrm.Timeout, RC: lrm.RCError,
			Reason: "Investigate reason for timeout, and adjust configured operation timeout if necessary"}
	case errors.Is(err, errNoBus), errors.Is(err, godbus.ErrClosed):
		c.o.Log.Warn("cannot connect to systemd", "err", err)
		return Answer{Status: lrm.Error, RC: lrm.RCError, Reason: "No DBus connection"}
	case isUnknownUnit(err):
		return Answer{Status: lrm.NotInstalled, RC: lrm.RCNotInstalled, Reason: "systemd unit " + typ + " not found"}
	default:
		return Answer{Status: lrm.Error, RC: lrm.RCError, Reason: fmt.Sprintf("systemd unit %s: %v", unit, err)}
	}
}

// confirmDown fails unless a unit that systemd cannot load is down, because "not installed" counts as stopped.
func confirmDown(ctx context.Context, conn *connection, unit string) error {
	state, err := property(ctx, conn, unit, "ActiveState")
	if err == nil && !isDown(state) {
		return fmt.Errorf("cannot load its file, but it is %s", state)
	}
	return err
}

func isUnknownUnit(err error) bool {
	var call godbus.Error
	if !errors.As(err, &call) {
		return errors.Is(err, errNotFound)
	}
	switch strings.TrimPrefix(call.Name, "org.freedesktop.systemd1.") {
	case "NoSuchUnit", "LoadFailed":
		return true
	}
	return call.Name == "org.freedesktop.DBus.Error.InvalidName"
}

func exists(ctx context.Context, conn *connection, unit string) error {
	load, err := property(ctx, conn, unit, "LoadState")
	if err == nil && load == "not-found" {
		return errNotFound
	}
	return err
}

func running(state string) bool {
	return state == "active" || state == "reloading" || state == "refreshing"
}

// job requests a start or stop, and waits until the unit has no job left and is in a final state. It polls for that.
// go-systemd can report the end of a job, but then all operations wait for one lock while systemd does not answer.
func (c *Client) job(ctx context.Context, conn *connection, unit string,
	ask func(context.Context, string, string, chan<- string) (int, error)) (state string, err error) {
	if _, err := ask(ctx, unit, "replace", nil); err != nil {
		return "", err
	}
	return c.awaitJob(ctx, conn, unit)
}

// awaitJob waits until the unit has no job, and returns its final state.
func (c *Client) awaitJob(ctx context.Context, conn *connection, unit string) (string, error) {
	err := poll(ctx, func() (bool, error) {
		p, err := conn.GetUnitPropertyContext(ctx, unit, "Job")
		if err != nil {
			return false, err
		}
		job, ok := p.Value.Value().([]any) // (number, path); the number 0 means no job
		if ok && len(job) > 0 && job[0] == uint32(0) {
			return true, nil
		}
		return false, c.breakDeadlock(ctx, conn, unit)
	})
	if err != nil {
		return "", err
	}
	return settled(ctx, conn, unit)
}

// settled reads the unit's state until it is a final one.
func settled(ctx context.Context, conn *connection, unit string) (state string, err error) {
	err = poll(ctx, func() (bool, error) {
		state, err = property(ctx, conn, unit, "ActiveState")
		return running(state) || isDown(state), err
	})
	return state, err
}

// poll asks until the answer is yes: often at first, for units that start at once, and less often later.
func poll(ctx context.Context, done func() (bool, error)) error {
	for wait := 5 * time.Millisecond; ; wait = min(2*wait, maxPause) {
		if ok, err := done(); ok || err != nil {
			return err
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// why adds the reason that systemd gives for the failure of a service.
func why(ctx context.Context, conn *connection, unit string) string {
	if !strings.HasSuffix(unit, ".service") {
		return ""
	}
	p, err := conn.GetUnitTypePropertyContext(ctx, unit, "Service", "Result")
	if err != nil {
		return ""
	}
	if s, ok := p.Value.Value().(string); ok && s != "" && s != "success" {
		return " (result " + s + ")"
	}
	return ""
}
