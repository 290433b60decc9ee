package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// mending is about a database that is being copied or rewound. That may take hours, so a process of its own does it. Meanwhile the
// instance counts as a running replica.
type mending struct {
	PID     int // 0 while there is no primary yet
	Start   uint64
	From    string
	Failure string
	// Device is the file system that held the data directory when the wait for a primary began.
	Device uint64
	// EmptySince is when that wait began on the monotonic clock, if the directory had no database then.
	EmptySince time.Duration
	// Replays is set while the server has started and lets nobody in yet. Read and Busy are of a recovery.
	Replays bool
	Read    uint64
	Busy    time.Duration
}

func (x resyncer) mendingFile() string { return x.call.StateFile(".mending") }

// mending returns nil when nothing is mended.
func (x resyncer) mending() *mending {
	raw, err := os.ReadFile(x.mendingFile())
	if err != nil {
		return nil
	}
	m := &mending{}
	if json.Unmarshal(raw, m) != nil {
		return nil
	}
	return m
}

func (x resyncer) write(m mending) error {
	raw, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(x.mendingFile()), 0o755); err != nil {
		return err
	}
	return atomicfile.Replace(x.mendingFile(), raw, 0o600)
}

// state is the result of a monitor while a database is mended.
func (m *mending) state(ctx context.Context, x *instance) error {
	if !m.Replays && isCandidateScore(x.scores().preferred(ctx)) { // the primary has set it from an older report
		x.scores().withdraw(ctx)
	}
	switch {
	case m.Failure != "":
		_ = os.Remove(x.resyncer().mendingFile())
		return ocf.Errorf(ocf.ErrGeneric, "%s", m.Failure)
	case m.Replays:
		return m.replayed(ctx, x)
	case x.resyncer().isDataBack(m):
		x.call.Logf("%s was mounted or moved into place; repeating the start", x.data)
		x.resyncer().stopMending()
		return start(ctx, x)
	case x.resyncer().hasLateFiles(m):
		return ocf.Errorf(ocf.Degraded, "its data directory has new files; when they are complete: "+
			"crm_resource --restart -r %s -N %s", x.rsc, x.node)
	case m.PID == 0:
		if err := x.resyncer().supply(ctx); errors.Is(err, errResyncDeferred) {
			return ocf.Errorf(ocf.Degraded, "%v", err)
		} else if err != nil {
			x.call.Logf("%v", err)
		}
		return nil
	case !proc.Alive(m.PID, m.Start):
		_ = os.Remove(x.resyncer().mendingFile())
		return ocf.Errorf(ocf.ErrGeneric, "the base backup from the primary was interrupted")
	}
	x.diskWatch().disks(ctx)
	if c, err := x.peers().configured(ctx); err == nil && m.From != "" && c.record.Generation > 0 &&
		c.record.Primary != m.From {
		x.call.Logf("%s is now the primary instead of %s; resyncing from the new primary", c.record.Primary, m.From)
		x.resyncer().stopMending()
		if err := x.process().halt(ctx, x.call.Timeout()/2); err != nil {
			return err
		}
		return x.resyncer().await()
	}
	return nil
}

// supply begins to copy the database if there is a primary.
func (x resyncer) supply(ctx context.Context) error {
	all, err := x.peers().members(ctx)
	if err != nil {
		return err
	}
	c, err := x.peers().configured(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(all, func(m arbitration.Member) bool { return m.Primary && m.Node == c.record.Primary })
	if i < 0 || all[i].Node == x.node {
		return nil
	}
	if err := x.checkBackoff(all[i].Node); err != nil {
		return err
	}
	return x.startResync(all[i].Node, "")
}

// MendFlag makes this program copy or rewind a database. Mend reads the arguments after it.
const MendFlag = "--mend-postgres"

// copyAll is the argument with which the database is not rewound.
const copyAll = "copy"

// uncountedName is what a server calls itself while it is mended. No rule for commits has it.
const uncountedName = "holdfast_copy"

// startResync starts the process that makes this node's database a copy of another node's.
func (x resyncer) startResync(from, how string) error {
	x.call.Logf("resyncing from %s; the output is in %s", from, x.process().logFile())
	return x.background(from, how, func(pid int) bool { m := x.mending(); return m != nil && m.PID == pid })
}

// spawn starts this program with MendFlag in the background, and waits until it has recorded its pid.
func (x resyncer) spawn(from, how string, isRecorded func(pid int) bool) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	log, err := x.process().log()
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(self, MendFlag, from, how)
	cmd.Dir, cmd.Stdout, cmd.Stderr = "/", log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return err
	}
	for range 200 {
		if isRecorded(cmd.Process.Pid) || !running(cmd.Process.Pid) {
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	return cmd.Process.Release()
}

func running(pid int) bool {
	p, err := proc.Read(pid)
	return err == nil && !p.Gone()
}

// stopMending ends that process, and those that it has started.
func (x resyncer) stopMending() {
	m := x.mending()
	if m == nil {
		return
	}
	for range 100 {
		if m.PID == 0 || len(proc.Group(m.PID, 1)) == 0 {
			break
		}
		_ = syscall.Kill(-m.PID, syscall.SIGKILL)
		time.Sleep(50 * time.Millisecond)
	}
	_ = os.Remove(x.mendingFile())
}

// Mend is the work of that process.
func Mend(ctx context.Context, p ocf.Process) int {
	if len(p.Args) != 2 {
		fmt.Fprintf(p.Stderr, "%s: expected a node name and a resync method\n", MendFlag)
		return int(ocf.ErrArgs)
	}
	from, how := p.Args[0], p.Args[1]
	a := Agent()
	a.Actions = []ocf.Action{{Name: "mend", Run: with(func(ctx context.Context, x *instance) error {
		if how == archiveBacklog {
			return postgreSQL{x}.archive().runBackfill(ctx)
		}
		p, err := proc.Read(os.Getpid())
		if err == nil {
			err = x.resyncer().write(mending{PID: p.PID, Start: p.Start, From: from})
		}
		if err == nil {
			x.resyncer().release(ctx)
			err = x.engine.repair(ctx, from, how)
		}
		if x.resyncer().recordResult(from, err); err != nil {
			return errors.Join(err, x.resyncer().write(mending{Failure: err.Error()}))
		}
		return os.Remove(x.resyncer().mendingFile())
	})}}
	p.Args = []string{"mend"}
	return ocf.Main(ctx, a, p)
}

// release waits until no acknowledged commit relies on what is here. The primary sees to that with its next monitor, unless it has to have this replica.
func (x resyncer) release(ctx context.Context) {
	for end := time.Now().Add(30 * time.Second); !x.dir().empty() && time.Now().Before(end); {
		c, err := x.peers().configured(ctx)
		if err != nil || !slices.Contains(c.record.Members, x.node) || len(c.record.Members) <= x.call.Int("min_standbys")+1 {
			return
		}
		if pause(ctx, 200*time.Millisecond) != nil {
			return
		}
	}
}

func (x peers) anotherDatabase(node, other string) error {
	return fmt.Errorf("%s has another database (%s) than this node (%s); %s to have it copied", node, other,
		x.dir().system(), x.engine.replaceAdvice())
}
