package postgres

import (
	"context"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// How long each part of a shutdown may hold it up.
const (
	consumerGrace = 2 * time.Second  // logical and backup WAL senders, which delay the shutdown checkpoint
	archiverGrace = 3 * time.Second  // the archiver after the checkpoint, if a primary will archive the rest
	senderGrace   = 5 * time.Second  // replicas that do not confirm the checkpoint
	shutdownGrace = 20 * time.Second // anything else but the checkpoint itself
)

// shutdown is the progress of a fast shutdown.
type shutdown struct {
	elapsed, limit time.Duration
	checkpointing  bool
	// idle is how long no WAL has been sent since the shutdown checkpoint, and 0 until that is complete. From then on,
	// SIGQUIT causes no crash recovery.
	idle         time.Duration
	hasSenders   bool
	hasSuccessor bool // a primary is about to run again
	orphaned     bool // the postmaster is gone
}

// signal returns the signal that the postmaster should have received by now.
func (s shutdown) signal() syscall.Signal {
	grace := archiverGrace
	if s.hasSenders {
		grace = senderGrace
	}
	switch {
	case s.elapsed > s.limit*3/4:
		return syscall.SIGKILL
	case s.orphaned || s.hasSuccessor && s.idle > grace:
		return syscall.SIGQUIT
	case s.checkpointing && s.elapsed > s.limit*2/3, !s.checkpointing && s.elapsed > min(s.limit/2, shutdownGrace):
		return syscall.SIGQUIT
	}
	return syscall.SIGINT
}

// terminateProcess asks a process of the server to exit, also one that is suspended.
func terminateProcess(pid int) {
	_ = syscall.Kill(pid, syscall.SIGTERM)
	_ = syscall.Kill(pid, syscall.SIGCONT)
}

// walSenders returns the titles of the WAL senders, which show how much they have sent, and the pids of those that do
// not stream to a physical replica.
func walSenders(list []proc.Process) (titles string, consumers []int) {
	for _, p := range list {
		if title := strings.Join(proc.Cmdline(p.PID), " "); strings.Contains(title, " walsender ") {
			if titles += title; !strings.Contains(title, " streaming ") {
				consumers = append(consumers, p.PID)
			}
		}
	}
	return titles, consumers
}

// halt stops the server with a fast shutdown, which sends the replicas what they lack. If that takes too long, it ends
// as a crash, which loses no commit.
func (x process) halt(ctx context.Context, within time.Duration) error {
	began := time.Now()
	sent, progressed, lastSenders := syscall.Signal(0), began, ""
	s := shutdown{limit: within}
	s.hasSuccessor = x.call.Action == "monitor" || strings.TrimSpace(x.call.Meta("notify_promote_uname")) != ""
	for {
		pid, left := x.postmaster(), x.left()
		if pid == 0 && len(left) == 0 {
			return nil
		}
		s.elapsed, s.orphaned = time.Since(began), pid == 0
		if x.isPostgres() && s.elapsed > time.Second/2 {
			c, _ := x.dir().control()
			senders, consumers := walSenders(left)
			s.checkpointing, s.hasSenders = c.state == stateShuttingDown, len(senders) > 0
			if s.idle = time.Since(progressed); !c.isShutDown() || senders != lastSenders {
				s.idle, progressed, lastSenders = 0, time.Now(), senders
			}
			for _, consumer := range consumers {
				if c.state == stateInProduction && s.elapsed > consumerGrace {
					_ = syscall.Kill(consumer, syscall.SIGTERM)
				}
			}
		}
		want := s.signal()
		if pid != 0 && (want != sent || want == syscall.SIGKILL) { // 0 would be the agent itself
			x.call.Logf("sending %v to %s", want, x.name())
			_ = syscall.Kill(pid, want)
			sent = want
		}
		for _, p := range left {
			// Orphans would keep the next server from starting, and a stopped process obeys no other signal.
			if pid == 0 || want == syscall.SIGKILL {
				_ = syscall.Kill(p.PID, want)
			} else if p.State == 'T' {
				_ = syscall.Kill(p.PID, syscall.SIGKILL)
			}
		}
		ended(pid, 20*time.Millisecond)
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
}
