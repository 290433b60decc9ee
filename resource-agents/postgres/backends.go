package postgres

import (
	"cmp"
	"context"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// Process titles show the server's sessions without a login. With update_process_title = off, they show no waits.

func readTitle(pid int) string { return strings.TrimSpace(strings.Join(proc.Cmdline(pid), " ")) }

// ownBackends holds the pids of this action's connections.
var ownBackends sync.Map

// clientTitle matches the process title of a backend that serves a client. The group is set for a TCP connection.
var clientTitle = regexp.MustCompile(` (?:(\S+\(\d+\))|\[local\])( |$)`)

// evictClients terminates some client sessions without a login: those over TCP first, and of those the newest. Their
// open transactions are rolled back, and a commit that waits for a replica is not acknowledged.
func (x process) evictClients(count int) {
	var remote, local []proc.Process
	for _, p := range childrenOf(x.postmaster()) {
		title := readTitle(p.PID)
		_, isOwn := ownBackends.Load(p.PID)
		switch match := clientTitle.FindStringSubmatch(title); {
		case match == nil || isOwn || strings.Contains(title, "walsender "):
		case match[1] != "":
			remote = append(remote, p)
		default:
			local = append(local, p)
		}
	}
	for _, list := range [][]proc.Process{remote, local} {
		slices.SortFunc(list, func(a, b proc.Process) int { return cmp.Compare(b.Start, a.Start) })
	}
	victims := append(remote, local...)
	victims = victims[:min(count, len(victims))]
	x.call.Logf("terminating %d client sessions: no connection is free for the agent", len(victims))
	for _, p := range victims {
		_ = syscall.Kill(p.PID, syscall.SIGTERM)
	}
}

var blockedLoginTitle = regexp.MustCompile(` postgres \[local\] (initializing|authentication|startup) waiting$`)

// terminateBlockedLogins ends the local logins that began during this action and wait for a lock, and reports whether
// there were any. They do not notice that their client has given up, and would use up max_connections.
func (x process) terminateBlockedLogins() (found bool) {
	agent, err := proc.Read(os.Getpid())
	for _, p := range childrenOf(x.postmaster()) {
		if err == nil && p.Start >= agent.Start && blockedLoginTitle.MatchString(readTitle(p.PID)) {
			found, _ = true, syscall.Kill(p.PID, syscall.SIGTERM)
		}
	}
	return found
}

var replayTitle = regexp.MustCompile(` startup +(?:recovering|waiting for) ([0-9A-F]{24})`)

// readReplaySegment returns the WAL segment that replay has reached since the server's start, "" if that is unknown.
func (x process) readReplaySegment() string {
	for _, p := range childrenOf(x.postmaster()) {
		if match := replayTitle.FindStringSubmatch(readTitle(p.PID)); match != nil {
			return match[1]
		}
	}
	return ""
}

// findStuckCommit returns the LSN of the oldest commit up to a position, if that waits for replicas throughout
// progressTimeout. Otherwise it returns 0.
func (x process) findStuckCommit(ctx context.Context, upTo uint64) (oldest uint64) {
	backend := 0
	for _, pid := range proc.Children(x.postmaster()) {
		if position := readAwaitedLSN(pid); position != 0 && position <= cmp.Or(oldest, upTo) {
			backend, oldest = pid, position
		}
	}
	for since := time.Now(); oldest != 0 && time.Since(since) < progressTimeout; {
		if pause(ctx, time.Millisecond+time.Since(since)/2) != nil || readAwaitedLSN(backend) != oldest {
			return 0
		}
	}
	return oldest
}

// readAwaitedLSN returns the position whose confirmation a backend waits for, 0 if there is none.
func readAwaitedLSN(pid int) uint64 {
	_, position, _ := strings.Cut(readTitle(pid), " waiting for ")
	return lsn(position)
}
