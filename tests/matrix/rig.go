package matrix

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/bmc"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

const (
	// setupTimeout bounds each step that must succeed for the cell to mean anything.
	setupTimeout = 2 * time.Minute
	// commandTimeout bounds a command that a degraded cluster may never answer.
	commandTimeout  = 10 * time.Second
	pollInterval    = 500 * time.Millisecond
	monitorInterval = judge.MonitorInterval
)

// rig is the cluster of one cell. Methods that can abort the cell belong to the goroutine of its test, or to
// that of an overlap's second event.
type rig struct {
	t     *testing.T
	ctx   context.Context
	stack stack
	began time.Duration // on the clock of journal.Now

	lab     *lab.Cluster
	nodes   []*lab.Node
	arbiter *lab.Node // the quorum device's machine, or nil
	remote  *lab.Node // or nil
	bmcs    map[*lab.Node]*bmc.Redfish
	sbd     sbdMode
	// dc and owner are the DC and the services' node before the state is entered.
	dc, owner *lab.Node

	down      nodeSet // runs no daemons because of the state
	unplugged nodeSet // stays off, even if a fence reboots it
	lost      nodeSet // destroyed or removed, and never returns
	unfenced  nodeSet // has a broken fence device
	paused    nodeSet
	departed  *nodeSet // has left in either event of an overlap; nil in other cells

	brokenLink  *fabric.Impairment // how the state has broken the first link, or nil
	switchDelay time.Duration      // until the power switch acts

	hasDatabase     bool
	hasVM           bool
	hasBundle       bool
	isInMaintenance bool
	isOwnerPending  bool
	isFencingBroken bool
	isHandingOver   atomic.Bool

	gates      []string
	repairs    []func()
	reverts    []string
	powerCuts  sync.Map // the boots that the test has ended
	remedies   sync.Map // those that the operator has run
	markers    atomic.Int32
	lastCommit atomic.Int64 // when the database has last acknowledged one through its address
	result     result
	witness    witness
	background sync.WaitGroup

	mu       sync.Mutex // guards the fields below
	evidence judge.Evidence
	timeline []string
}

// boot identifies one run of a node between two power losses.
type boot struct {
	node   string
	number int
}

// nodeSet is safe for concurrent use.
type nodeSet struct{ members sync.Map }

func (s *nodeSet) add(nodes ...*lab.Node) {
	for _, n := range nodes {
		s.members.Store(n, true)
	}
}

func (s *nodeSet) remove(n *lab.Node) { s.members.Delete(n) }

func (s *nodeSet) has(n *lab.Node) bool {
	_, ok := s.members.Load(n)
	return ok
}

// atRepair registers the end of a fault.
func (r *rig) atRepair(repair func()) { r.repairs = append(r.repairs, repair) }

// atRecovery registers the command that reverts an administrator's own setting. It is retried until it succeeds.
func (r *rig) atRecovery(script string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reverts = append(r.reverts, script)
}

func (r *rig) addNote(note string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.result.addNote(note)
}

func (r *rig) readClock() time.Duration { return journal.Now() - r.began }

func (r *rig) locateShared(name string) string { return filepath.Join(r.lab.SharedDir(), name) }

// listOthers returns all nodes but the original DC, the owner first.
func (r *rig) listOthers() []*lab.Node {
	rest := slices.DeleteFunc(slices.Clone(r.nodes), func(n *lab.Node) bool { return n == r.dc || n == r.owner })
	return slices.Insert(rest, 0, r.owner)
}

// listRunning returns the nodes that the state has left running, the owner first.
func (r *rig) listRunning() []*lab.Node {
	return slices.DeleteFunc(append(r.listOthers(), r.dc), func(n *lab.Node) bool {
		return r.down.has(n) || r.unplugged.has(n)
	})
}

// listPowered returns the nodes that have power and still belong to the cluster.
func (r *rig) listPowered() []*lab.Node {
	return slices.DeleteFunc(slices.Clone(r.nodes), func(n *lab.Node) bool { return !n.Powered() || r.lost.has(n) })
}

func (r *rig) withEvidence(use func(*judge.Evidence)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	use(&r.evidence)
}

// logf adds a line to the cell's timeline.
func (r *rig) logf(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.timeline = append(r.timeline, fmt.Sprintf("%s [%.1f s] %s",
		time.Now().Format("15:04:05.000"), r.readClock().Seconds(), fmt.Sprintf(format, args...)))
}

// must aborts the cell with an error, which is never a verdict.
func (r *rig) must(err error) {
	if err != nil {
		r.mu.Lock()
		r.result.err = err
		r.mu.Unlock()
		r.t.FailNow()
	}
}

// idle waits, and reports whether the cell is still running.
func (r *rig) idle(span time.Duration) bool {
	select {
	case <-time.After(span):
	case <-r.ctx.Done():
	}
	return r.ctx.Err() == nil
}

func (r *rig) sleep(span time.Duration) {
	r.idle(span)
	r.must(r.ctx.Err())
}

// poll reports whether the condition became true within the limit.
func (r *rig) poll(limit time.Duration, holds func() bool) bool {
	for deadline := r.readClock() + limit; !holds(); r.sleep(pollInterval) {
		if r.readClock() > deadline {
			return false
		}
	}
	return true
}

// await waits for a step of the set-up.
func (r *rig) await(what string, holds func() bool) {
	if !r.poll(setupTimeout, holds) {
		r.must(fmt.Errorf("cannot set up the cell: timed out waiting until %s", what))
	}
	r.logf("reached: %s", what)
}

// runScript returns within the limit even if the command cannot be killed, as on a hung disk.
func (r *rig) runScript(n *lab.Node, script string, limit time.Duration) (string, error) {
	ctx, cancel := context.WithTimeout(r.ctx, limit)
	defer cancel()
	var out string
	done := make(chan error, 1)
	go func() {
		var err error
		// bash replaces itself with a simple command, so that the timeout kills the command itself.
		out, err = n.Exec(ctx, "bash", "-c", script)
		done <- err
	}()
	select {
	case err := <-done:
		return out, err
	case <-ctx.Done():
		return "", fmt.Errorf("cannot finish %q on %s: %w", script, n.Name, ctx.Err())
	}
}

func (r *rig) mustRun(n *lab.Node, script string) {
	r.logf("%s# %.200s", n.Name, script)
	_, err := r.runScript(n, script, setupTimeout)
	r.must(err)
}

// tryRun runs a command that the cluster may refuse, and reports whether it succeeded.
func (r *rig) tryRun(n *lab.Node, script string) bool {
	r.logf("%s# %s", n.Name, script)
	out, err := r.runScript(n, script, commandTimeout)
	if err != nil {
		out = err.Error()
	}
	if out != "" {
		r.logf("%s", strings.TrimSpace(out))
	}
	return err == nil
}

// administer runs a command of hcs or pcs. A refusal is legitimate in a degraded cluster, and is noted in the result.
func (r *rig) administer(n *lab.Node, command string) bool {
	ok := r.tryRun(n, r.stack.cli+" "+command)
	if !ok {
		r.addNote("refused or timed out: " + command)
	}
	return ok
}
