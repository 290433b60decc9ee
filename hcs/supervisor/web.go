package supervisor

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/supervisor/policy"
)

const (
	webName = "web"
	// webPoll is how often the cluster file is checked, and the backoff after the web interface has exited.
	webPoll     = 500 * time.Millisecond
	webWatchdog = 60 * time.Second
)

// superviseWeb runs the web interface while the cluster file enables it. It stays out of the policy of the daemons,
// so that its failures can neither delay nor stop the node.
func (s *Supervisor) superviseWeb(ctx context.Context) {
	runtime.LockOSThread() // the process dies with the thread that started it
	defer runtime.UnlockOSThread()
	var modified time.Time
	enabled, backoff := false, webPoll
	for {
		if info, err := os.Stat(s.cfg.Dirs.ClusterFile()); err == nil && !info.ModTime().Equal(modified) {
			modified, enabled = info.ModTime(), isWebEnabled(s.cfg.Dirs.ClusterFile())
		}
		pause := webPoll
		if began := time.Now(); enabled {
			if err := s.runWeb(ctx); err != nil && ctx.Err() == nil {
				s.log.say(true, "the web interface exited: "+err.Error())
			}
			if time.Since(began) >= policy.Stable {
				backoff = webPoll
			}
			pause, backoff = backoff, min(2*backoff, policy.LongestPause)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

func isWebEnabled(path string) bool {
	text, err := os.ReadFile(path)
	if err != nil {
		return false
	}
	f, err := clusterfile.Parse(path, text)
	return err == nil && f.Web.Listen != ""
}

// runWeb runs "hcs web serve" until it exits, hangs, or ctx ends.
func (s *Supervisor) runWeb(ctx context.Context) error {
	notify, err := listenNotify(filepath.Join(s.cfg.Dirs.Run, "notify-"+webName+".sock"))
	if err != nil {
		return err
	}
	var readers sync.WaitGroup
	defer readers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watchdog := time.AfterFunc(webWatchdog, func() {
		s.log.say(true, "the web interface hangs; restarting it")
		s.known.signal(webName, syscall.SIGKILL)
	})
	defer watchdog.Stop()
	readers.Go(func() { notify.run(ctx, webName, func(policy.Input) { watchdog.Reset(webWatchdog) }) })
	read, write, err := os.Pipe()
	if err != nil {
		return err
	}
	readers.Go(func() { s.log.follow(ctx, webName, read) })
	cmd := exec.CommandContext(ctx, s.cfg.Program, "web", "serve")
	cmd.Env = append(cleanEnv(os.Environ()), "NOTIFY_SOCKET="+notify.path,
		"WATCHDOG_USEC="+strconv.FormatInt(webWatchdog.Microseconds(), 10))
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = write, write, policy.StopLimit
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	err = notify.follow(func() (int, error) { return s.known.start(webName, cmd) })
	write.Close()
	if err != nil {
		return err
	}
	defer s.known.forget(webName)
	return cmd.Wait()
}
