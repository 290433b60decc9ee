package systemd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/coreos/go-systemd/v22/dbus"
	godbus "github.com/godbus/dbus/v5"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

// The end of a stop job does not show that the service is gone. systemd gives up on a process that it cannot or may
// not kill, and marks the unit as failed. And a unit may only stand for others, which stop after it.

// awaitStopped waits until nothing of a unit runs any more.
func awaitStopped(ctx context.Context, conn *connection, unit string) (Answer, error) {
	var reason string
	err := poll(ctx, func() (bool, error) {
		state, err := settled(ctx, conn, unit)
		if err != nil {
			return false, err
		}
		if running(state) { // something else has started it again, such as its socket
			reason = fmt.Sprintf("systemd unit %s is still %s after its stop", unit, state)
			return false, nil
		}
		leftover, err := findLeftover(ctx, conn, unit)
		reason = cmp.Or(leftover, reason)
		return leftover == "", err
	})
	if err != nil && ctx.Err() != nil && reason != "" {
		return Answer{Status: lrm.Timeout, RC: lrm.RCError, Reason: reason}, nil
	}
	return answerOK, err
}

// findLeftover describes what still runs of a unit that is down, or of its parts. It returns "" if nothing does.
func findLeftover(ctx context.Context, conn *connection, unit string) (string, error) {
	units, err := listWithParts(ctx, conn, unit)
	if err != nil {
		return "", err
	}
	if len(units) > 1 {
		jobs, err := conn.ListJobsContext(ctx)
		if err != nil {
			return "", err
		}
		if part := findStopping(jobs, units[1:]); part != "" {
			return fmt.Sprintf("systemd unit %s, a part of %s, is still stopping", part, unit), nil
		}
	}
	for _, u := range units {
		if pids, err := listSurvivors(ctx, conn, u); err != nil {
			return "", err
		} else if len(pids) > 0 {
			return fmt.Sprintf("systemd unit %s has failed, but its process %d is still running", u, pids[0]), nil
		}
	}
	return "", nil
}

// listWithParts returns a unit, followed by all that are PartOf= it, directly or not.
func listWithParts(ctx context.Context, conn *connection, unit string) ([]string, error) {
	units := []string{unit}
	for i := 0; i < len(units); i++ {
		p, err := conn.GetUnitPropertyContext(ctx, units[i], "ConsistsOf")
		if err != nil {
			return units, ignoreUnsupported(err)
		}
		parts, _ := p.Value.Value().([]string)
		for _, part := range parts {
			if !slices.Contains(units, part) {
				units = append(units, part)
			}
		}
	}
	return units, nil
}

// findStopping returns one of the units whose stop is running or queued, or "". While the machine shuts down, a queued
// stop does not count: it may be waiting for the cluster stack to exit.
func findStopping(jobs []dbus.JobStatus, units []string) string {
	isShutdown := slices.ContainsFunc(jobs,
		func(job dbus.JobStatus) bool { return job.Unit == "shutdown.target" && job.JobType == "start" })
	for _, job := range jobs {
		if job.JobType == "stop" && (job.Status == "running" || !isShutdown) && slices.Contains(units, job.Unit) {
			return job.Unit
		}
	}
	return ""
}

// listSurvivors returns the processes of a failed service that its stop should have ended. With KillMode=process or
// none, that is only the main process: the others, such as containers or login sessions, are meant to stay.
func listSurvivors(ctx context.Context, conn *connection, unit string) (pids []uint32, err error) {
	state, err := property(ctx, conn, unit, "ActiveState")
	if err != nil || state != "failed" || !strings.HasSuffix(unit, ".service") {
		return nil, err
	}
	var processes []struct {
		Cgroup  string
		PID     uint32
		Command string
	}
	err = conn.manager.CallWithContext(ctx, busName+".Manager.GetUnitProcesses", 0, unit).Store(&processes)
	if isUnknownUnit(err) { // it was reset and unloaded meanwhile
		return nil, nil
	} else if err != nil || len(processes) == 0 {
		return nil, ignoreUnsupported(err)
	}
	service, err := conn.GetUnitTypePropertiesContext(ctx, unit, "Service")
	if err != nil {
		return nil, err
	}
	for _, p := range processes {
		if mode := service["KillMode"]; mode == "control-group" || mode == "mixed" || service["ExecMainPID"] == p.PID {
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
