package sbd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/interrupt"
	"github.com/holdfast-ha/holdfast/internal/logx"
	"github.com/holdfast-ha/holdfast/internal/prealloc"
	"github.com/holdfast-ha/holdfast/internal/realtime"
	"github.com/holdfast-ha/holdfast/internal/sdnotify"
	"github.com/holdfast-ha/holdfast/sbd/guard"
)

// watch guards the node. Under a supervisor that wants to be notified it does so itself; otherwise it starts a
// process in the background for it, and ends when the node is guarded, as sbd does.
func (c *call) watch(ctx context.Context, _ []string) error {
	if os.Getenv(childMark) == "" && os.Getenv("NOTIFY_SOCKET") == "" {
		return c.launch(ctx)
	}
	defer interrupt.Hold(ctx)()
	if c.normal {
		prealloc.Reserve()
	} else {
		_, problems := realtime.Protect(realtime.Scheduling{Realtime: true}) // replaces the process the first time
		for _, err := range problems {
			fmt.Fprintf(c.env.Stderr, "sbd: this process is not fully protected from starvation: %v\n", err)
		}
	}
	queue := realtime.NewLogQueue(c.env.Stderr)
	written := make(chan struct{})
	go func() { queue.Run(); close(written) }()
	defer func() { queue.Close(); <-written }()
	log, err := c.logger(queue)
	if err != nil {
		return err
	}
	cfg, err := c.guardConfig(log)
	if err != nil {
		return err
	}
	pid, err := takePidFile(c.pidFile)
	if err != nil {
		return err
	}
	cfg.Restarted = pid.stale
	cfg.Publish = func(w api.SBDWatcher) { pid.publish(w, log) }
	ready := readiness()
	cfg.Armed = func(status string) {
		sdnotify.Notify(sdnotify.Ready + "\nSTATUS=" + status)
		ready()
	}
	stack, ok := cfg.Health.(*guard.Stack)
	if !ok {
		stack = guard.NewStack(c.env.Dirs)
	}
	defer stack.Close()
	cfg.InUse = pid.stale && stack.Resume()
	err = runUntilReleased(ctx, cfg, stack)
	if errors.Is(err, context.Canceled) {
		err = nil
	}
	// The file stays if the node continues to run without its guard. The next guard then knows that a message on the disk
	// is meant for the present boot of the node, and not for an earlier one.
	unguarded := pid.stale
	if err == nil {
		unguarded = stack.Manages(context.WithoutCancel(ctx))
	}
	if unguarded {
		pid.publish(api.SBDWatcher{}, log) // the watchdog is disarmed
	} else {
		pid.release()
	}
	return err
}

// releasePoll is how often a watcher that has refused to stop checks whether it may.
const releasePoll = time.Second

// runUntilReleased runs the watcher until ctx ends, and beyond that while resources may be running without crmd. The
// other nodes could not learn that the watcher has stopped, and would count their fence as done.
func runUntilReleased(ctx context.Context, cfg guard.Config, stack *guard.Stack) error {
	running, release := context.WithCancel(context.WithoutCancel(ctx))
	var waiter sync.WaitGroup
	defer waiter.Wait()
	defer release()
	waiter.Go(func() {
		defer release()
		select {
		case <-ctx.Done():
		case <-running.Done():
			return
		}
		if stack.IsAbandoned(running) {
			cfg.Log.Warn("not stopping: crmd has ended without stopping this node's resources, so it must be fenced")
		}
		for running.Err() == nil && stack.IsAbandoned(running) {
			time.Sleep(releasePoll)
		}
	})
	return guard.Run(running, cfg)
}

func (c *call) logger(queue *realtime.LogQueue) (*slog.Logger, error) {
	if f, ok := c.env.Stderr.(*os.File); ok && os.Getenv("JOURNAL_STREAM") != "" {
		log, _, err := logx.New(f, queue, "")
		return log, err
	}
	level := slog.LevelInfo
	if c.verbose > 0 {
		level = slog.LevelDebug
	}
	return slog.New(slog.NewTextHandler(queue, &slog.HandlerOptions{Level: level})), nil
}

func (c *call) guardConfig(log *slog.Logger) (guard.Config, error) {
	s := c.settings
	cfg := guard.Config{
		Node: c.node, Devices: c.devices, Disk: c.disk, Timeouts: c.timeouts, Warn: c.warn,
		WatchdogDevice: s.WatchdogDevice, KeepTimeout: c.keepTimeout, ClusterFirst: c.clusterFirst,
		Clean: s.Clean, StartTimeout: c.startTimeout, DelayMsgwait: s.DelayMsgwait, Delay: s.Delay,
		Action: s.Action, CrashWatchdog: c.crash, Rehearse: c.rehearse, Log: log,
	}
	if c.startMode != "" {
		cfg.Clean = c.startMode == "1"
	}
	if c.watchdogs > 1 {
		cfg.WatchdogDevice = ""
	}
	cfg.Timeouts.Watchdog, cfg.Timeouts.Msgwait = s.WatchdogTimeout, 2*s.WatchdogTimeout
	cluster := s.Pacemaker
	if c.pacemaker > 0 {
		cluster = c.pacemaker == 1
	}
	if cluster {
		stack := guard.NewStack(c.env.Dirs)
		stack.Disks, stack.Watchdog = len(c.devices) > 0, cfg.Timeouts.Watchdog
		cfg.Health = stack
	}
	if len(c.devices) == 0 && !cluster {
		return cfg, errors.New("there is nothing to watch: name a disk (-d or SBD_DEVICE), or watch the cluster (SBD_PACEMAKER=yes)")
	}
	return cfg, nil
}
