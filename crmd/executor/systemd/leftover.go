package systemd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	godbus "github.com/godbus/dbus/v5"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// The end of a stop job does not show that the service is gone. systemd gives up on a process that it cannot or may
// not kill, and marks the unit as failed. And a unit may only stand for others, which stop after it.

// stopCompletely stops a unit, and waits until nothing of it runs any more.
func (c *Client) stopCompletely(ctx context.Context, conn *connection, unit string) (Answer, error) {
	for _, step := range []func(context.Context, *connection, string) (reason string, err error){
		c.stopUntilDown, c.awaitParts, awaitSurvivors,
	} {
		if reason, err := step(ctx, conn, unit); err != nil && ctx.Err() != nil && reason != "" {
			return Answer{Status: lrm.Timeout, RC: lrm.RCError, Reason: reason}, nil
		} else if err != nil {
			return Answer{}, err
		}
	}
	return answerOK, nil
}

// stopUntilDown repeats a stop that leaves the unit active: a mount was busy, or a restart has replaced the job. It
// only waits for a unit that a socket or timer starts, which could otherwise be caught down between two activations.
func (c *Client) stopUntilDown(ctx context.Context, conn *connection, unit string) (reason string, err error) {
	var triggers []string
	err = poll(ctx, func() (isDone bool, err error) {
		var state string
		if len(triggers) == 0 {
			state, err = c.job(ctx, conn, unit, conn.StopUnitContext)
		} else {
			state, err = settled(ctx, conn, unit)
		}
		if err == nil && running(state) {
			reason = fmt.Sprintf("systemd unit %s is still %s after its stop", unit, state)
			triggers, err = readDependencies(ctx, conn, unit, "TriggeredBy")
		}
		return isDown(state), err
	})
	return reason, err
}

// awaitParts waits for the units that are PartOf= this one.
func (c *Client) awaitParts(ctx context.Context, conn *connection, unit string) (reason string, err error) {
	units, err := listRelated(ctx, conn, "ConsistsOf", unit)
	for i := 1; i < len(units) && err == nil; i++ {
		reason = fmt.Sprintf("systemd unit %s, a part of %s, is still stopping", units[i], unit)
		_, err = c.awaitJob(ctx, conn, units[i])
	}
	return reason, err
}

func awaitSurvivors(ctx context.Context, conn *connection, unit string) (reason string, err error) {
	err = poll(ctx, func() (bool, error) {
		survivor, err := findSurvivor(ctx, conn, unit)
		reason = cmp.Or(survivor, reason)
		return survivor == "", err
	})
	return reason, err
}

// findSurvivor describes a process that has outlived a unit or one of its parts. It returns "" if there is none.
func findSurvivor(ctx context.Context, conn *connection, unit string) (string, error) {
	units, err := listRelated(ctx, conn, "ConsistsOf", unit)
	if err != nil {
		return "", err
	}
	for _, u := range units {
		if pids, err := listSurvivors(ctx, conn, u); err != nil {
			return "", err
		} else if len(pids) > 0 {
			return fmt.Sprintf("systemd unit %s is down, but its process %d is still running", u, pids[0]), nil
		}
	}
	return "", nil
}

// listSurvivors returns the processes that the stop of a service should have ended. If its KillMode spares the others,
// such as containers or login sessions, that is only the main process. An inactive unit is checked too, because
// systemctl reset-failed ends no process.
func listSurvivors(ctx context.Context, conn *connection, unit string) (pids []uint32, err error) {
	state, err := property(ctx, conn, unit, "ActiveState")
	if err != nil || !isDown(state) || !strings.HasSuffix(unit, ".service") {
		return nil, err
	}
	var processes []struct {
		Cgroup  string
		PID     uint32
		Command string
	}
	err = conn.manager.CallWithContext(ctx, busName+".Manager.GetUnitProcesses", 0, unit).Store(&processes)
	if isUnknownUnit(err) { // systemd unloads only a unit without processes
		return nil, nil
	} else if err != nil || len(processes) == 0 {
		return nil, ignoreUnsupported(err)
	}
	service, err := conn.GetUnitTypePropertiesContext(ctx, unit, "Service")
	if err != nil {
		return nil, err
	}
	endsAll := service["KillMode"] == "control-group" ||
		service["KillMode"] == "mixed" && service["SendSIGKILL"] == true
	for _, p := range processes {
		if endsAll || service["ExecMainPID"] == p.PID {
			pids = append(pids, p.PID)
		}
	}
	return pids, nil
}

// ignoreUnsupported drops the error of an old systemd that lacks a method or property.
func ignoreUnsupported(err error) error {
	var call godbus.Error
	if errors.As(err, &call) && (call.Name == "org.freedesktop.DBus.Error.UnknownMethod" ||
		call.Name == "org.freedesktop.DBus.Error.UnknownProperty") {
		return nil
	}
	return err
}
