package broker

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// stopGrace is how long a command may clean up after SIGTERM.
const stopGrace = 3 * time.Second

// NewProcessRunner runs each task as "hcs web helper" under the account's uid and groups. The daemons therefore see
// the user in the socket's peer credentials, and apply ACLs and record authors as for a command in a shell.
func NewProcessRunner(program string) Runner {
	return func(ctx context.Context, account Account, task protocol.Task) (json.RawMessage, error) {
		input, err := json.Marshal(task)
		if err != nil {
			return nil, err
		}
		var stdout, stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, program, "--json", "web", "helper")
		cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(input), &stdout, &stderr
		cmd.Dir, cmd.Env, cmd.WaitDelay = "/", FilterEnv(os.Environ()), stopGrace
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		if int(account.UID) != os.Geteuid() {
			if len(account.Groups) == 0 {
				return nil, ipc.Errorf(api.CodePermission, "cannot run hcs as uid %d: it has no group", account.UID)
			}
			cmd.SysProcAttr.Credential = &syscall.Credential{Uid: account.UID, Gid: account.Groups[0],
				Groups: account.Groups}
		}
		cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
		if task.Run != nil {
			err = runWithAuditUID(cmd, account.AuditUID)
		} else {
			err = cmd.Run()
		}
		switch {
		case err == nil:
			return stdout.Bytes(), nil
		case ctx.Err() != nil:
			return nil, ipc.Errorf(api.CodeTimeout, "hcs did not finish in time, and was stopped")
		}
		if reported := protocol.ParseError(stderr.String()); reported != nil {
			return nil, reported
		}
		return nil, fmt.Errorf("cannot run hcs: %w", err)
	}
}

// runWithAuditUID lets the history name who ran "sudo hcs web login", not whoever started the broker.
func runWithAuditUID(cmd *exec.Cmd, auditUID string) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked: the login uid belongs to the thread, which ends with this goroutine
		if auditUID != "" {
			_ = os.WriteFile("/proc/thread-self/loginuid", []byte(auditUID), 0) // the audit policy may forbid it
		}
		done <- cmd.Run()
	}()
	return <-done
}

// FilterEnv keeps only the variables that hcs needs. A user can read the environment of their processes.
func FilterEnv(env []string) []string {
	return slices.DeleteFunc(slices.Clone(env), func(setting string) bool {
		name, _, _ := strings.Cut(setting, "=")
		return !slices.Contains([]string{"PATH", "TZ", "OCF_ROOT"}, name) &&
			!(strings.HasPrefix(name, "HOLDFAST_") && strings.HasSuffix(name, "_DIR"))
	})
}
