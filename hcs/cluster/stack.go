package cluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/setup"
)

// startLimit is how long the stack may take to answer.
const startLimit = 60 * time.Second

// startStack starts the daemons and waits until they answer.
func startStack(ctx context.Context, s *session.Session, limit time.Duration) error {
	if missing := setup.Missing(s); missing != "" {
		s.Warn("%s", missing)
	}
	if bySystemd(s) {
		// An earlier failure must neither count against the start limit nor be mistaken for a new one.
		if failed := findUnits(ctx, allUnits, unitFailed); len(failed) > 0 {
			if err := systemctl(ctx, append([]string{"reset-failed"}, failed...)...); err != nil {
				return err
			}
		}
		if err := systemctl(ctx, append([]string{"start", "--no-block"}, allUnits...)...); err != nil {
			return err
		}
		return awaitDaemons(ctx, s, limit, func() error { return checkDaemonUnits(ctx) })
	}
	launched := false
	return awaitDaemons(ctx, s, limit, func() error {
		// A supervisor that is still shutting down holds the lock, and a new one would exit at once.
		if launched || supervisorPID(s) != 0 {
			return nil
		}
		launched = true
		return background(s)
	})
}

// awaitDaemons polls until corosyncd and crmd answer. It calls step before each poll, and gives up if that fails.
func awaitDaemons(ctx context.Context, s *session.Session, limit time.Duration, step func() error) error {
	var last, stepErr error
	ok := session.Until(ctx, limit, func() bool {
		if stepErr = step(); stepErr != nil {
			return true
		}
		if _, last = corosyncStatus(ctx, s); last == nil {
			_, last = crmStatus(ctx, s)
		}
		return last == nil
	})
	if !ok {
		return session.Fail(api.CodeTimeout, "the stack does not answer after %s: %v\nSee its log: %s", limit, last, logHint(s))
	}
	return stepErr
}

// checkDaemonUnits fails if systemd has given up on a daemon.
func checkDaemonUnits(ctx context.Context) error {
	if failed := findUnits(ctx, daemonUnits, unitFailed); len(failed) > 0 {
		return session.Fail(api.CodeError, "cannot start %s; see: journalctl -u 'holdfast*'", strings.Join(failed, ", "))
	}
	return nil
}

// awaitNodeUnit waits until holdfast.service has finished starting, so that systemctl agrees with hcs.
func awaitNodeUnit(ctx context.Context, s *session.Session) error {
	if !bySystemd(s) {
		return nil
	}
	// While its job waits for the daemons, the unit still counts as inactive.
	session.Until(ctx, startLimit, func() bool { return !hasJob(ctx, nodeUnit) })
	if isUnitIn(ctx, nodeUnit, unitFailed) {
		return session.Fail(api.CodeError, "cannot start %s; see: %s", nodeUnit, logHint(s))
	}
	return nil
}

func logHint(s *session.Session) string {
	if bySystemd(s) {
		return "journalctl -u 'holdfast*'"
	}
	return nodeLog(s)
}

// nodeLog is where a node that runs in the background writes its log.
func nodeLog(s *session.Session) string { return filepath.Join(s.Dirs.Var, "node.log") }

// background runs "hcs node run" apart from this terminal.
func background(s *session.Session) error {
	if s.Program == "" {
		return session.Fail(api.CodeError, "cannot find the hcs executable; start the node with: hcs node run")
	}
	if err := os.MkdirAll(s.Dirs.Var, 0o755); err != nil {
		return fmt.Errorf("cannot start the node: %w", err)
	}
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("cannot start the node: %w", err)
	}
	defer null.Close()
	cmd := exec.Command(s.Program, "node", "run", "--log-file", nodeLog(s))
	cmd.Dir = "/"
	cmd.Stdin, cmd.Stdout, cmd.Stderr = null, null, null
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("cannot start the node: %w", err)
	}
	return cmd.Process.Release()
}

// supervisorPID is the process of "hcs node run" for this node, 0 when there is none.
func supervisorPID(s *session.Session) int {
	f, err := os.Open(filepath.Join(s.Dirs.Run, "node.lock"))
	if err != nil {
		return 0
	}
	defer f.Close()
	if syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) == nil {
		return 0 // nobody holds it
	}
	var pid int
	if _, err := fmt.Fscan(f, &pid); err != nil {
		return 0
	}
	return pid
}
