package remoted

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/cmd/internal/startup"
	"github.com/holdfast-ha/holdfast/internal/logx"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/prealloc"
	"github.com/holdfast-ha/holdfast/internal/realtime"
	"github.com/holdfast-ha/holdfast/internal/sysrq"
)

// configError is a reason not to start that a restart does not fix.
type configError struct{ error }

func checkNotMember(dirs paths.Dirs) error {
	if _, err := os.Stat(dirs.ClusterFile()); err == nil {
		return configError{fmt.Errorf("cannot run on a cluster node: %s exists; hcs cluster destroy removes it",
			dirs.ClusterFile())}
	}
	return nil
}

func checkNoPacemaker() error {
	// pacemaker-remoted and pacemaker-execd both listen on this abstract socket.
	sockets, _ := os.ReadFile("/proc/net/unix") // a container may lack /proc
	for line := range strings.Lines(string(sockets)) {
		if strings.HasSuffix(strings.TrimRight(line, "@\n"), " @lrmd") {
			return configError{errors.New("cannot run beside Pacemaker: stop and disable pacemaker_remote.service " +
				"or pacemaker.service first")}
		}
	}
	return nil
}

// serve runs the daemon until it has drained. After SIGHUP it executes the program file again, with the same pid.
func serve(listen, level string) error {
	signals := make(chan os.Signal, 8)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP)
	if os.Getenv(drainVariable) != "" {
		os.Unsetenv(drainVariable)
		signals <- syscall.SIGTERM
	}
	queue := realtime.NewLogQueue(os.Stderr)
	stopLog := sync.OnceFunc(queue.Start())
	defer stopLog()
	log, _, err := logx.New(os.Stderr, queue, level)
	if err != nil {
		return configError{err}
	}
	// Hundreds of these may run on one machine.
	debug.SetGCPercent(50)
	runtime.GOMAXPROCS(min(runtime.GOMAXPROCS(0), 2))
	prealloc.Reserve()
	self, err := os.Executable() // before an upgrade replaces the file
	if err != nil {
		return err
	}
	if _, port, err := net.SplitHostPort(listen); err != nil || !isPort(port) {
		return configError{fmt.Errorf("invalid address %q in --listen, or PCMK_remote_address and PCMK_remote_port: "+
			"use ADDRESS:PORT with a port up to 65535", listen)}
	}
	dirs, environment := paths.FromEnv(), os.Environ()
	if err := cmp.Or(checkNotMember(dirs), checkNoPacemaker()); err != nil {
		return err
	}
	d, err := New(Config{Dirs: dirs, Listen: listen, Reset: func() { sysrq.End(sysrq.Restart) }, Log: log})
	if errors.Is(err, ErrNotJoined) {
		return configError{err}
	} else if err != nil {
		return err
	}
	if err := startup.ProtectRecords(dirs.Run, "remote", log); err != nil {
		return err
	}
	d.expectLinkIfBusy()
	ctx, restart := context.WithCancel(context.Background())
	defer restart()
	stopRequested := make(chan bool, 1)
	go func() {
		for s := range signals {
			if s != syscall.SIGHUP {
				stopRequested <- true
				d.Drain()
				return
			}
			// Run would send STOPPING=1, after which systemd waits for the process to exit.
			os.Unsetenv("NOTIFY_SOCKET")
			restart()
		}
		stopRequested <- false
	}()
	if err := d.Run(ctx); err != nil || ctx.Err() == nil {
		return err
	}
	signal.Ignore(syscall.SIGHUP) // until the new program handles it
	// Stop delivers the signals that have been caught. A later SIGTERM kills the process, and so is not lost either.
	signal.Stop(signals)
	close(signals)
	if <-stopRequested {
		environment = append(environment, drainVariable+"=1")
	}
	stopLog()
	return fmt.Errorf("cannot restart %s: %w", self, syscall.Exec(self, os.Args, environment))
}

// drainVariable passes on a SIGTERM that arrived during a restart.
const drainVariable = "HOLDFAST_REMOTE_DRAIN"

func isPort(text string) bool {
	_, err := net.LookupPort("tcp", text)
	return err == nil
}

// expectLinkIfBusy makes a restarted daemon that has resources wait for the cluster to reconnect. Without that, a stop
// just after the restart would skip the drain, and the node would be fenced.
func (d *Daemon) expectLinkIfBusy() {
	if resources, _ := d.started.Load(); len(resources) > 0 { // New has reported the errors
		d.links.update(func() { d.links.isExpected = true })
	}
}

// reloadTimeout is below systemd's default timeout for ExecReload=.
const reloadTimeout = time.Minute

// reload sends SIGHUP to the daemon and waits for the new program, so that a stop can follow at once.
func reload(dirs paths.Dirs) error {
	socket := dirs.Socket("crmd")
	if err := checkNotMember(dirs); err != nil { // the socket would be crmd's
		return err
	}
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: socket})
	if err != nil {
		return fmt.Errorf("cannot reach the daemon: %w", err)
	}
	defer conn.Close()
	pid, err := readPeerPID(conn)
	if err != nil {
		return fmt.Errorf("cannot find the daemon behind %s: %w", socket, err)
	}
	old, err := os.Stat(socket)
	if err == nil {
		err = syscall.Kill(pid, syscall.SIGHUP)
	}
	if err != nil {
		return fmt.Errorf("cannot signal the daemon: %w", err)
	}
	conn.Close() // the daemon waits for open connections
	for deadline := time.Now().Add(reloadTimeout); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		// The new program makes the socket again, after it has set up its signal handlers.
		if now, err := os.Stat(socket); err == nil && !now.ModTime().Equal(old.ModTime()) {
			return nil
		}
		if syscall.Kill(pid, 0) != nil {
			return errors.New("the daemon has exited: see journalctl -u holdfast-remote")
		}
	}
	return fmt.Errorf("the daemon has not restarted within %v; it does not while it drains", reloadTimeout)
}

func readPeerPID(conn *net.UnixConn) (int, error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return 0, err
	}
	var peer *unix.Ucred
	if failure := raw.Control(func(fd uintptr) {
		peer, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	}); failure != nil || err != nil {
		return 0, errors.Join(failure, err)
	}
	if peer.Pid == 0 {
		return 0, errors.New("it runs in another PID namespace")
	}
	return int(peer.Pid), nil
}

// leave drains this node, keeps it from starting at boot, and deletes its certificate.
func leave(dirs paths.Dirs, stdout io.Writer) error {
	if _, err := os.Stat(dirs.RemotePKI()); errors.Is(err, os.ErrNotExist) {
		fmt.Fprintln(stdout, "This machine is not a remote node.")
		return nil
	}
	if hasUnit() {
		if err := runSystemctl("disable", "--now"); err != nil {
			return err
		}
	}
	if checkNotMember(dirs) == nil { // otherwise the socket is crmd's
		if conn, err := net.Dial("unix", dirs.Socket("crmd")); err == nil {
			conn.Close()
			return errors.New("cannot leave while the daemon runs: send it SIGTERM, and wait until it has exited")
		}
	}
	if err := os.RemoveAll(dirs.RemotePKI()); err != nil {
		return fmt.Errorf("cannot delete the certificate: %w", err)
	}
	fmt.Fprintf(stdout, "Removed %s. Delete this node's connection resource from the cluster.\n", dirs.RemotePKI())
	return nil
}

const unit = "holdfast-remote.service"

// hasUnit reports whether systemd runs this machine and knows the unit.
func hasUnit() bool {
	_, err := os.Stat("/run/systemd/system")
	return err == nil && os.Getenv("HOLDFAST_NO_SYSTEMD") == "" && exec.Command("systemctl", "cat", unit).Run() == nil
}

func runSystemctl(args ...string) error {
	if out, err := exec.Command("systemctl", append(args, unit)...).CombinedOutput(); err != nil {
		return fmt.Errorf("cannot %s %s: %v: %s", args[0], unit, err, strings.TrimSpace(string(out)))
	}
	return nil
}
