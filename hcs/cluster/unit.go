package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/coreos/go-systemd/v22/activation"
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/control"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// unitCommand has the commands that the units of conf/systemd run. None of them may wait for a job of systemd, which
// could be waiting for the command.
func unitCommand(s *session.Session) *cobra.Command {
	hook := func(name, short string, run func(context.Context, *session.Session) error) *cobra.Command {
		return verb.New(verb.Verb{Use: name, Short: short,
			Run: func(ctx context.Context, _ []string) error { return run(ctx, s) }})
	}
	c := verb.Noun("unit", "Commands of the systemd units", "",
		hook("start", "Wait until the daemons run and the node has joined", awaitUnitStart),
		hook("stop", "Shut the node down cleanly", stopForUnit),
		hook("crmd-exited", "Deactivate holdfast.service after crmd has left the cluster", handleCRMExit),
		hook("crmd-failed", "Mark holdfast.service as failed if crmd has failed", handleCRMFailure),
		hook("listen", "Serve holdfast-control.socket", serveControlSocket))
	c.Hidden = true
	return c
}

// awaitUnitStart makes "systemctl start" fail with the daemons, and a rolling restart wait for each node.
func awaitUnitStart(ctx context.Context, s *session.Session) error {
	err := awaitDaemons(ctx, s, startLimit, func() error { return checkDaemonUnits(ctx) })
	if err == nil {
		if !awaitJoin(ctx, s) && ctx.Err() == nil {
			s.Warn("%s", notJoinedWarning)
		}
		if _, status := crmStatus(ctx, s); session.NotRunning(status) {
			err = status
		}
	}
	if ctx.Err() != nil {
		return nil // the unit is being stopped
	}
	return err
}

// stopForUnit returns when the resources and the daemons have stopped, so that "systemctl stop" does too.
func stopForUnit(ctx context.Context, s *session.Session) error {
	if isUnitIn(ctx, crmdUnit, unitFailed) {
		return session.Fail(api.CodeError,
			"%s has failed, and resources may still be running; see: journalctl -u %[1]s", crmdUnit)
	}
	if _, err := leaveCluster(ctx, s, unitStopLimit, false); err != nil {
		return err
	}
	// A stop job for fenced would wait for this command, and would cancel a restart. corosyncd exits with crmd.
	_ = systemctl(ctx, "kill", "--kill-who=main", fencedUnit) // fails if fenced is not running
	_, err := os.Stat(s.Dirs.Left())
	session.Until(ctx, endLimit/3, func() bool {
		list := running(ctx, s)
		return !slices.Contains(list, "fenced") && (err != nil || len(list) == 0)
	})
	return nil
}

// unitStopLimit is below TimeoutStopSec= of holdfast.service.
const unitStopLimit = 20 * time.Minute

// handleCRMExit keeps holdfast.service from staying active after "hcs cluster stop" on any node. crmd exits with
// status 0 only when the node has left the cluster.
func handleCRMExit(ctx context.Context, s *session.Session) error {
	if s.Getenv("EXIT_CODE") != "exited" || s.Getenv("EXIT_STATUS") != "0" {
		return nil
	}
	return deactivateNodeUnit(ctx)
}

// handleCRMFailure has stopForUnit report the failure. From version 254 on, systemd also runs it before restarts.
func handleCRMFailure(ctx context.Context, _ *session.Session) error {
	if !isUnitIn(ctx, crmdUnit, unitFailed) {
		return nil
	}
	return deactivateNodeUnit(ctx)
}

// deactivateNodeUnit stops holdfast.service if it is active and has no job. Any other stop could cancel an
// administrator's start, or the second half of a restart.
func deactivateNodeUnit(ctx context.Context) error {
	if !isUnitIn(ctx, nodeUnit, unitActive) || hasJob(ctx, nodeUnit) {
		return nil
	}
	return systemctl(ctx, "stop", "--no-block", stopWithoutDependents, nodeUnit)
}

func serveControlSocket(ctx context.Context, s *session.Session) error {
	listeners, err := activation.Listeners()
	if err != nil || len(listeners) != 1 || listeners[0] == nil {
		return fmt.Errorf("cannot listen: %s must pass exactly one TCP socket", controlSocket)
	}
	server := control.Server{Dirs: s.Dirs, IdleTimeout: 30 * time.Second,
		Log: slog.New(slog.NewTextHandler(s.Err, nil)),
		Perform: func(ctx context.Context, action control.Action, request control.Request) (control.Reply, error) {
			return performLocally(ctx, s, action, request)
		}}
	return server.Run(ctx, listeners[0])
}
