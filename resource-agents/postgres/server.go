package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// postmaster is the pid of the running server's first process, 0 if there is none. It is found without asking the server, so that
// nothing that hangs in there can make a probe hang.
func (x process) postmaster() int {
	raw, err := os.ReadFile(x.file("postmaster.pid"))
	if err != nil {
		return 0
	}
	first, _, _ := strings.Cut(string(raw), "\n")
	pid, err := strconv.Atoi(strings.TrimSpace(first))
	if err != nil || pid <= 1 || !x.owns(pid) {
		return 0
	}
	return pid
}

// signalReload makes a running server read its configuration files. It needs no login.
func (x process) signalReload() error {
	if pid := x.postmaster(); pid != 0 {
		return unix.Kill(pid, unix.SIGHUP)
	}
	return nil
}

// owns reports whether a process is one of this server: each works in the data directory.
func (x process) owns(pid int) bool {
	p, err := proc.Read(pid)
	if err != nil || p.Gone() {
		return false
	}
	at, err := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid))
	real, err2 := filepath.EvalSymlinks(x.data)
	return err == nil && err2 == nil && at == real
}

// left are the server's processes, also those whose postmaster has died, or whose data directory is no longer at its
// path. A server keeps running if that is renamed, deleted or lazily unmounted.
func (x process) left() []proc.Process {
	server := x.engine.traits().server
	return proc.Find(10000, func(p proc.Process) bool {
		return strings.HasPrefix(p.Comm, server) && !p.Gone() &&
			(x.owns(p.PID) || x.isStartedOnData(p.PID) || x.isStartedOnData(p.PPID))
	})
}

// isStartedOnData reports whether a process is a postmaster whose command line names the data directory. In a
// container, the same path is another directory.
func (x process) isStartedOnData(pid int) bool {
	args := proc.Cmdline(pid)
	i, onlyPrintsSetting := slices.Index(args, "-D"), slices.Contains(args, "-C")
	if i < 1 || i+1 == len(args) || filepath.Clean(args[i+1]) != filepath.Clean(x.data) || onlyPrintsSetting ||
		filepath.Base(args[0]) != x.engine.traits().server {
		return false
	}
	root, _ := os.Stat(fmt.Sprintf("/proc/%d/root", pid))
	ownRoot, _ := os.Stat("/")
	return os.SameFile(root, ownRoot) // false after an error
}

// launch starts the server with these arguments, and waits until it answers.
func (x process) launch(ctx context.Context, args []string) error {
	log, err := x.log()
	if err != nil {
		return err
	}
	defer log.Close()
	cmd, err := x.programs().command(context.WithoutCancel(ctx), x.engine.traits().server, args...)
	if err != nil {
		return err
	}
	offset := fileSize(log.Name())
	cmd.Dir, cmd.Stdout, cmd.Stderr = x.data, log, log
	cmd.SysProcAttr.Setsid = true
	if err := x.removeStaleFiles(); err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	often := 20 * time.Millisecond
	// the server logs each question that it does not answer
	for watch := (&recovery{x: x.instance}); ; often = min(often*5/4, time.Second) {
		select {
		case <-ended:
			messages, file := x.readStartLog(log.Name(), offset)
			err := ocf.Errorf(ocf.ErrGeneric, "%s exited: %s; see %s (%v)", x.name(), findStartFailure(messages), file,
				cmd.ProcessState)
			if !x.isOpenGauss() && x.dir().hasFailedBeforeRecovery(messages) {
				return ocf.MarkRetryable(err)
			}
			return err
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(often):
		}
		_, err := x.engine.sql(ctx, "select 1")
		if errors.Is(err, errNoSocket) {
			return ocf.MarkRetryable(err)
		}
		if watch.observe(monotonic()); watch.isComplete(err) {
			return nil
		}
		if watch.idle > idle {
			return x.lifecycle().silence(ctx, err)
		}
	}
}

// removeStaleFiles deletes what an earlier server has left in the data directory, or a copy has brought along. Another
// process may have the PID in a lock file by now, and the list of logs would name those of an earlier start.
func (x process) removeStaleFiles() error {
	if x.postmaster() != 0 {
		return nil
	}
	socketLock := ".s.PGSQL." + x.call.Text("port") + ".lock"
	for _, name := range []string{"postmaster.pid", socketLock, collectorLogList} {
		if err := os.Remove(x.file(name)); err != nil && !os.IsNotExist(err) {
			return err
		}
	}
	return nil
}

// log opens the file for what the server says before its own logging begins.
func (x process) log() (*os.File, error) {
	return x.dir().openUserFile(x.logFile(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o640)
}

func (x process) logFile() string {
	if path := "/var/log/postgresql/" + x.rsc + ".log"; exists(filepath.Dir(path)) {
		return path
	}
	return x.call.StateFile(".log")
}

// last is the last line of a text that is not empty.
func last(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndex(text, "\n")+1:]
}

// ended waits until a process has ended, but not longer than that.
func ended(pid int, limit time.Duration) {
	fd, err := unix.PidfdOpen(pid, 0)
	if err != nil {
		time.Sleep(limit)
		return
	}
	defer unix.Close(fd)
	_, _ = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(limit.Milliseconds()))
}

// hasStatus reports whether postmaster.pid ends with a status. The crash of a backend does not change it.
func (x process) hasStatus(status postmasterStatus) bool {
	raw, _ := os.ReadFile(x.file("postmaster.pid"))
	return last(string(raw)) == string(status)
}

type postmasterStatus string

const (
	statusStarting postmasterStatus = "starting" // it has accepted no connections yet
	statusReady    postmasterStatus = "ready"
	statusStopping postmasterStatus = "stopping"
)

var errNoSocket = errors.New("the agent needs a unix socket; set unix_socket_directories")

// socket is where the running server listens on this node.
func (x process) socket() (dir, port string, err error) {
	raw, err := os.ReadFile(x.file("postmaster.pid"))
	if err != nil {
		return "", "", fmt.Errorf("%s does not run: %w", x.name(), err)
	}
	lines := strings.Split(string(raw), "\n")
	if len(lines) < 5 || lines[4] == "" {
		if last(string(raw)) == string(statusReady) {
			return "", "", errNoSocket
		}
		return "", "", fmt.Errorf("%s has no unix socket yet", x.name())
	}
	dir, _, _ = strings.Cut(strings.TrimSpace(lines[4]), ",")
	if isAbstract := strings.HasPrefix(dir, "@"); !isAbstract && !filepath.IsAbs(dir) {
		dir = filepath.Join(resolve(x.data), dir)
	}
	return dir, strings.TrimSpace(lines[3]), nil
}
