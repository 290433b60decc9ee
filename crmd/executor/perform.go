package executor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
	"unicode"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/executor/systemd"
	"github.com/holdfast-ha/holdfast/internal/ocfexec"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// maxOutput is how much of an agent's output a result contains.
const maxOutput = 16 << 10

// remains says that some process of a killed operation is still running. gone is closed when it has ended.
type remains struct {
	reason string
	gone   <-chan struct{}
}

// onlyLooks reports whether a task changes nothing. If such an operation is killed and a process of it stays in the kernel,
// that can do no harm.
func onlyLooks(task string) bool {
	switch task {
	case "monitor", "status", "meta-data", "validate-all":
		return true
	}
	return false
}

// perform runs an operation until it ends.
func (e *Executor) perform(ctx context.Context, op Op) (Outcome, remains) {
	if op.Class == "" || op.Type == "" || op.Class == "ocf" && op.Provider == "" {
		return Outcome{Status: lrm.ErrorFatal, RC: lrm.RCError, ExitReason: "Required agent or action information missing"}, remains{}
	}
	switch op.Class {
	case "ocf":
		return e.superviseOCF(ctx, op)
	case "lsb":
		return e.lsb(ctx, op)
	case "systemd":
		return e.unit(ctx, op), remains{}
	case "service":
		if e.serviceIsUnit(ctx, op.Type) {
			return e.unit(ctx, op), remains{}
		}
		return e.lsb(ctx, op)
	case "stonith":
		return e.device(ctx, op), remains{}
	default:
		return Outcome{Status: lrm.ErrorFatal, RC: lrm.RCError,
			ExitReason: fmt.Sprintf("unknown resource class %q; use ocf, systemd, lsb, service or stonith",
				op.Class)}, remains{}
	}
}

func (e *Executor) superviseOCF(ctx context.Context, op Op) (out Outcome, left remains) {
	if e.cfg.Supervise == nil {
		return e.ocf(ctx, op)
	}
	out = e.cfg.Supervise(ctx, op, func() Outcome {
		out, left = e.ocf(ctx, op)
		return out
	})
	return out, left
}

func (e *Executor) ocf(ctx context.Context, op Op) (Outcome, remains) {
	if e.cfg.Connect != nil && lrm.IsConnectionAgent(op.Class, op.Provider, op.Type) {
		return e.cfg.Connect(ctx, op), remains{}
	}
	var path string
	err := e.awaitAgent(ctx, op, func() (err error) {
		path, err = e.agentPath(op.Provider, op.Type)
		return err
	})
	if err != nil {
		return notStarted(op.Type, err), remains{}
	}
	params, secrets, err := e.secrets(op)
	if err != nil {
		return withoutSecrets, remains{}
	}
	op.Params = params
	if e.cfg.Prepare != nil {
		if op, err = e.cfg.Prepare(op); err != nil {
			return Outcome{Status: lrm.Done, RC: lrm.RCNotInstalled, ExitReason: err.Error()}, remains{}
		}
	}
	x, err := e.exec(ctx, op, path, e.chooseAction(ctx, op), e.ocfEnvironment(op), secrets)
	if err != nil {
		return notStarted(path, err), remains{}
	}
	out, s := ended(op, x)
	out.Secrets = secrets
	if out.Status == lrm.Done {
		out.RC = ocfCode(x.Code)
	}
	if out.Status == lrm.Done && out.RC == lrm.RCError && reportsTimeout(string(x.Stderr)) {
		out.Status = lrm.Timeout
	}
	if out.ExitReason == "" {
		out.ExitReason = exitReason(string(x.Stderr))
	}
	return out, s
}

// chooseAction returns the argument for an OCF agent. The scheduler has no metadata, and always plans reload-agent.
func (e *Executor) chooseAction(ctx context.Context, op Op) string {
	if op.Task != "reload-agent" {
		return op.Task
	}
	agent, err := e.Metadata(ctx, op.Class, op.Provider, op.Type)
	if err != nil {
		e.log.Warn("cannot read the agent's OCF version; assuming 1.1", "op", op.Key(), "err", err)
		return op.Task
	}
	return agent.ReloadAction()
}

// ocfCode returns the exit code if OCF defines it.
func ocfCode(code int) lrm.RC {
	if code >= 0 && code <= 9 || code == int(lrm.RCDegraded) || code == int(lrm.RCDegradedPromoted) {
		return lrm.RC(code)
	}
	return lrm.RCError
}

// agentPath finds an OCF agent. A name that leads out of the directory is treated as not existing.
func (e *Executor) agentPath(provider, typ string) (string, error) {
	for _, name := range []string{provider, typ} {
		if name == "" || strings.ContainsRune(name, '/') || strings.HasPrefix(name, ".") {
			return "", syscall.ENOENT
		}
	}
	for _, dir := range e.cfg.OCFPath {
		path := filepath.Join(dir, provider, typ)
		if _, err := os.Stat(path); err == nil {
			return path, nil
		}
	}
	return "", syscall.ENOENT
}

// exec runs an agent. A file without a #! line is run as a shell script, as execvp does.
func (e *Executor) exec(
	ctx context.Context, op Op, path, task string, env []string, secrets map[string]string,
) (ocfexec.Exit, error) {
	c := ocfexec.Command{Path: path, Args: []string{task}, Env: env, StderrLine: e.agentLogger(op, secrets),
		Timeout: time.Duration(op.TimeoutMs) * time.Millisecond, LeaderOnly: op.BlockOnFail, Label: op.Key(),
		ChangesState: !onlyLooks(task)}
	var x ocfexec.Exit
	err := e.awaitAgent(ctx, op, func() (err error) {
		if x, err = e.runAgent(ctx, op, c); errors.Is(err, syscall.ENOEXEC) && isEmptyFile(path) {
			return errEmptyAgent
		}
		return err
	})
	if errors.Is(err, syscall.ENOEXEC) {
		c.Path, c.Args = "/bin/sh", []string{path, task}
		x, err = e.runAgent(ctx, op, c)
	}
	// The OOM killer, or a killall for the service that has the agent's name, says nothing about the resource.
	if err == nil && op.Task == "monitor" && x.Signal != 0 && !x.TimedOut && !x.Cancelled {
		e.log.Warn("a signal killed a monitor; retrying once", "op", op.Key(), "signal", x.Signal)
		x, err = e.runAgent(ctx, op, c)
	}
	if err == nil {
		e.trackAgent(op)
	}
	return x, err
}

// ended returns what is known about a run apart from its exit code.
func ended(op Op, x ocfexec.Exit) (Outcome, remains) {
	out := Outcome{Status: lrm.Done, RC: lrm.RCError, Output: output(x)}
	switch {
	case x.TimedOut:
		out.Status = lrm.Timeout
		out.ExitReason = "Resource agent did not complete within " + scalar.ReadableInterval(op.TimeoutMs)
		for _, p := range x.Hang {
			out.Hang = append(out.Hang, HungProcess{PID: p.PID, PPID: p.PPID, Comm: p.Comm, State: string(p.State), WChan: p.WChan, Stack: p.Stack})
		}
	case x.Signal != 0 || x.Cancelled:
		out.Status = lrm.Error
		out.ExitReason = "Resource agent interrupted by " + capital(x.Signal.String()) + " signal"
	}
	if x.Gone == nil || onlyLooks(op.Task) {
		return out, remains{}
	}
	return out, remains{gone: x.Gone, reason: fmt.Sprintf("an earlier %s of %s cannot be killed", op.Task, op.Rsc)}
}

// output returns what the agent wrote, preferably to stderr.
func output(x ocfexec.Exit) string {
	raw := x.Stderr
	if len(raw) == 0 {
		raw = x.Stdout
	}
	if over := len(raw) - maxOutput; over > 0 {
		raw = raw[over:]
	}
	return strings.ToValidUTF8(string(raw), "?")
}

// notStarted translates the reason why an agent could not be run to the result that Pacemaker reports for it.
func notStarted(path string, err error) Outcome {
	if errors.Is(err, errEmptyAgent) {
		return Outcome{Status: lrm.NotInstalled, RC: lrm.RCNotInstalled, ExitReason: path + ": " + err.Error()}
	}
	var errno syscall.Errno
	if !errors.As(err, &errno) || errors.Is(err, ocfexec.ErrExhausted) {
		return Outcome{Status: lrm.Error, RC: lrm.RCError, ExitReason: err.Error()}
	}
	reason := capital(errno.Error())
	switch errno {
	case syscall.ENOENT, syscall.EISDIR, syscall.ENOTDIR, syscall.EINVAL, syscall.ENOEXEC:
		return Outcome{Status: lrm.NotInstalled, RC: lrm.RCNotInstalled, ExitReason: path + ": " + reason}
	case syscall.EACCES, syscall.EPERM:
		return Outcome{Status: lrm.Error, RC: lrm.RCNoPrivilege, ExitReason: path + ": " + reason}
	}
	return Outcome{Status: lrm.Error, RC: lrm.RCError, ExitReason: reason}
}

// capital changes an error text of Go to the spelling of libc.
func capital(s string) string {
	r := []rune(s)
	if len(r) > 0 {
		r[0] = unicode.ToUpper(r[0])
	}
	return string(r)
}

// unit runs an operation on a systemd unit.
func (e *Executor) unit(ctx context.Context, op Op) Outcome {
	ctx, cancel := context.WithTimeout(ctx, time.Duration(op.TimeoutMs)*time.Millisecond)
	defer cancel()
	var a systemd.Answer
	switch op.Task {
	case "start":
		a = e.systemd.Start(ctx, op.Type)
	case "stop":
		a = e.systemd.Stop(ctx, op.Type)
	case "monitor", "status":
		a = e.systemd.Monitor(ctx, op.Type)
	default:
		a = systemd.Answer{Status: lrm.Done, RC: lrm.RCUnimplemented, Reason: "systemd units have no action " + op.Task}
	}
	return Outcome{Status: a.Status, RC: a.RC, ExitReason: a.Reason}
}
