package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// errIncomplete is the error of a server that would wait for ever: it needs a part of the log that it does not have and cannot get.
var errIncomplete = errors.New("the database needs WAL that is neither in its pg_wal nor being streamed to it")

// errReplays is the error of a server that has started, and has to replay so much that the others do not wait for it.
var errReplays = errors.New("the server is still replaying its WAL")

// brief is how long a start waits for that. Until it has ended the cluster promotes nobody. Tests shorten it.
var brief = 20 * time.Second

// idle is how long a server may do nothing before it answers. Tests shorten it.
var idle = time.Minute

// recovery watches a server that does not answer yet. It may replay its log for hours, and says nothing of that to anybody but the log.
type recovery struct {
	x    *instance
	read uint64
	busy time.Duration // when it was last seen to do something, on the monotonic clock: the other one may be set
	idle time.Duration // from then until the last observation
}

// walRetryDuration is longer than one attempt of a waiting server to find more WAL.
const walRetryDuration = 30 * time.Millisecond

// observe samples the server's progress. One that only looks for more WAL reads a few pages each time.
func (r *recovery) observe(now time.Duration) {
	const little = 1 << 20
	read, busy := r.x.engine.replaying()
	if busy && r.busy != 0 && now-r.busy > time.Second {
		time.Sleep(walRetryDuration) // a sample that has hit a retry must not restart the timeout
		read, busy = r.x.engine.replaying()
	}
	if r.busy == 0 || busy || read < r.read || read > r.read+little {
		r.read, r.busy = read, now
	}
	r.idle = now - r.busy
}

// replayPause is how long replay must have paused to count as being at the end of the WAL.
const replayPause = 400 * time.Millisecond

// isSettled reports whether the result of a login shows the state of a server that has finished its start. Every
// standby refuses logins like one with a pending snapshot until it is consistent, so that also needs a paused replay.
func (r *recovery) isSettled(loginErr error) bool {
	if !errors.Is(loginErr, errSnapshotPending) {
		return loginErr == nil || classifyRefusal(loginErr) != ""
	}
	isStreaming := r.x.dir().readPrimaryConninfo() != ""
	return isStreaming || r.idle >= replayPause
}

// isComplete is isSettled for a server that may lack the WAL to become consistent. Its replay pauses too.
func (r *recovery) isComplete(loginErr error) bool {
	if !r.isSettled(loginErr) {
		return false
	}
	if !errors.Is(loginErr, errSnapshotPending) {
		return true
	}
	_, err := r.x.wal().findWALEnd(fromRecoveryPoint)
	return err == nil
}

// bytesRead is how much a process has read, with all of its threads.
func bytesRead(pid int) uint64 {
	raw, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	count, _, _ := strings.Cut(strings.TrimPrefix(string(raw), "rchar: "), "\n")
	read, _ := strconv.ParseUint(count, 10, 64)
	return read
}

var segmentPath = regexp.MustCompile(`/[0-9A-F]{24}$`)

// hasOpenSegment reports whether a process has a WAL segment open. So does one whose files cannot be listed.
func hasOpenSegment(pid int) bool {
	links, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is well-formed
	return len(links) == 0 || slices.ContainsFunc(links, func(link string) bool {
		path, err := os.Readlink(link)
		return err != nil || segmentPath.MatchString(path)
	})
}

// begin starts the server as a replica that receives from nobody. As long as nobody was ever promoted it waits to the end, since the others may have an older
// database.
func (x lifecycle) begin(ctx context.Context) error {
	c, err := x.peers().configured(ctx)
	if err != nil || c.record.Generation == 0 {
		return x.engine.start(ctx)
	}
	early, cancel := context.WithTimeout(ctx, x.startWait())
	defer cancel()
	if err = x.engine.start(early); err != nil && early.Err() != nil && ctx.Err() == nil &&
		x.process().postmaster() != 0 {
		return errReplays
	}
	return err
}

// startWait is brief, or less in a monitor, which has a shorter timeout than a start.
func (x lifecycle) startWait() time.Duration {
	if x.call.Action == "monitor" {
		return min(brief, x.call.Timeout()/3)
	}
	return brief
}

// replay has the server go on to replay its log after the start. Meanwhile the instance counts as a running replica without data.
func (x lifecycle) replay(ctx context.Context, m arbitration.Member) error {
	x.call.Logf("the server is still replaying its WAL; continuing in the background")
	if err := x.resyncer().write(mending{Replays: true}); err != nil {
		return err
	}
	m.Position = x.engine.checkpoint() // for people
	return x.peers().hollow(ctx, m)
}

// replayed is the result of a monitor meanwhile.
func (m *mending) replayed(ctx context.Context, x *instance) error {
	if x.process().postmaster() == 0 {
		return errors.Join(os.Remove(x.resyncer().mendingFile()), ocf.ErrNotRunning)
	}
	_, err := x.engine.sql(ctx, "select 1")
	watch := &recovery{x: x, read: m.Read, busy: m.Busy}
	if watch.observe(monotonic()); watch.isComplete(err) {
		if err := os.Remove(x.resyncer().mendingFile()); err != nil {
			return err
		}
		return x.supervisor().attend(ctx)
	}
	if watch.idle <= idle {
		m.Read, m.Busy = watch.read, watch.busy
		return x.resyncer().write(*m)
	}
	if err := os.Remove(x.resyncer().mendingFile()); err != nil {
		return err
	}
	if err := x.lifecycle().silence(ctx, err); err != errIncomplete {
		return err
	}
	lost := arbitration.Member{Node: x.node}
	x.scores().updateSite(ctx, &lost)
	return x.lifecycle().surrender(ctx, lost)
}

// silence is the error of a server that does nothing and does not answer. One that has become ready lacks no WAL, even
// if its socket cannot be reached.
func (x lifecycle) silence(ctx context.Context, said error) error {
	if x.process().hasStatus(statusReady) || x.engine.accepts(ctx) {
		return ocf.Errorf(ocf.ErrGeneric, "%s is running, but refuses the agent's connection: %v", x.name(), said)
	}
	return errIncomplete
}
