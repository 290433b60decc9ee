package store

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/internal/revision"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/crmd/store/disk"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// host is a machine of a history: a disk that can fail and, while it has power, a store with the real controller.
type host struct {
	w           *world
	id          api.NodeID
	name        string
	side        int // of a partition
	incarnation api.Incarnation
	diskError   atomic.Pointer[error] // errStuck makes it hang
	*daemon                           // nil without power

	mu             sync.Mutex
	history, saved []revision.Header // saved belongs to the disk's backup
}

// daemon stands in for crmd: it passes raft's state to the controller, and performs its decisions about raft.
type daemon struct {
	*node
	control                  *controller.Machine
	view                     api.View
	dc                       *host
	generation               api.Generation
	results                  chan controller.Input
	isCampaigning, isJoining atomic.Bool
}

func (h *host) dir(suffix string) string { return filepath.Join(h.w.root, h.name+suffix) }

func (h *host) configure(cfg *Config) {
	cfg.FallbackDir, cfg.NodeID, cfg.OnCommit = h.dir(".run"), uint16(h.id), h.recordCommit
	cfg.OnRepair = func(text string) { h.w.repairs.Add(1); h.w.trace("%s: %s", h.name, text) }
	cfg.openLog = func(path string) (disk.LogFile, error) {
		if err := h.accessDisk(); err != nil {
			return nil, err
		}
		f, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &boltOptions})
		return faultyLog{f, h.accessDisk}, err
	}
}

func (h *host) accessDisk() error {
	for ; ; time.Sleep(tick) {
		if err := h.diskError.Load(); err == nil {
			return nil
		} else if !errors.Is(*err, errStuck) {
			return *err
		}
	}
}

func describeContent(c *content.Content) string { return strings.Join(ids(c.Doc), " ") }

func (h *host) recordCommit(c Commit) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if c.Before.Doc != c.After.Doc {
		h.history = append(h.history, revision.Header{
			Before: describeContent(c.Before), After: describeContent(c.After),
			Key: revision.Key{Epoch: c.After.Epoch, Index: c.After.Index, At: c.At.UnixMilli()}})
	}
}

func (h *host) fetchHistory(peer *host) {
	offered := mergeHistories(peer)
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, r := range offered {
		if !slices.ContainsFunc(h.history, func(own revision.Header) bool { return own.Key == r.Key }) {
			h.history = append(h.history, r)
		}
	}
}

func (h *host) boot() {
	if h.daemon == nil {
		h.attach(h.w.start(h.name))
	}
}

func (h *host) attach(n *node) {
	h.incarnation++
	h.daemon = &daemon{node: n, results: make(chan controller.Input, 1024), control: controller.New(
		controller.Config{Node: h.name, ID: h.id, UUID: h.name, Times: controller.DefaultTimes()})}
	h.step(controller.ConfigChanged{Doc: h.w.config})
}

// kill ends the daemon. A write that hangs fails, because a goroutine cannot be killed.
func (h *host) kill() {
	if h.daemon == nil {
		return
	}
	fault := h.diskError.Swap(&errDiskFailed)
	if fault != nil {
		time.Sleep(2 * tick)
	}
	h.w.powerCut(h.name)
	h.diskError.Store(fault)
	h.daemon = nil
}

func (h *host) powerOff() {
	h.kill()
	h.w.must(os.RemoveAll(h.dir(".run")))
}

func (h *host) reaches(o *host) bool { return h.daemon != nil && o.daemon != nil && h.side == o.side }

func (h *host) isHealthy() bool {
	return h.daemon != nil && h.Status().Role != Stopped && h.Status().Disk == "" && h.Document() != nil
}

// poll gives the controller the inputs of one tick.
func (h *host) poll() {
	st := h.Status()
	state := controller.RaftState{Leader: st.Leader, Term: st.Term, Voters: st.Voters, Learners: st.Learners,
		Volatile: st.Volatile, Epoch: h.Epoch(), Last: controller.Progress(h.Last()),
		Started:   h.Document() != nil && len(st.Voters) > 0,
		Committed: controller.Progress{Epoch: h.Epoch(), Term: st.Term, Index: h.Content().Index}}
	if st.Leader == h.name && !st.Ready {
		state.Leader = ""
	}
	h.step(controller.RaftChanged{State: state})
	for range len(h.results) {
		h.step(<-h.results)
	}
	if dc := h.dc; dc != nil && dc != h && h.reaches(dc) && dc.control.Leads() {
		h.step(controller.Mirrored{DC: dc.name, Status: dc.control.Document().Child("status"),
			Acting: dc.control.Acting(), Committed: dc.control.Committed()})
	}
	for _, o := range h.w.hosts {
		if h.reaches(o) {
			h.fetchHistory(o)
		}
		if h.reaches(o) && o.dc != h && h.control.Takes(o.name, "") { // its mirror has ended
			h.step(controller.CRMGone{Node: o.name})
		}
	}
}

func (h *host) step(in controller.Input) {
	for _, o := range h.control.Step(time.Now(), in) {
		h.perform(h.daemon, o)
	}
}

// perform ignores errors, because the controller asks again.
func (h *host) perform(d *daemon, o controller.Output) {
	switch spawn := h.w.spawn; o := o.(type) {
	case controller.Campaign:
		if d.isCampaigning.CompareAndSwap(false, true) { // virtual time stands still while one waits for a mutex
			spawn(func(ctx context.Context) { _ = d.elect(ctx, o.Ask); d.isCampaigning.Store(false) })
		}
	case controller.Recover:
		epoch := content.NextEpoch(d.Epoch(), uint16(h.id))
		if o.Forced {
			epoch, h.w.mayLoseWrites = content.ForceEpoch(d.Epoch(), uint16(h.id)), true
		}
		h.w.trace("%s re-bootstraps: %s", h.name, o.Reason)
		spawn(func(ctx context.Context) { _ = d.Recover(ctx, epoch) })
	case controller.AddVoter:
		spawn(func(ctx context.Context) { _ = d.AddLearner(ctx, o.Node) == nil && d.Promote(ctx, o.Node) == nil })
	case controller.AddLearner:
		spawn(func(ctx context.Context) { _ = d.AddLearner(ctx, o.Node) })
	case controller.DemoteVoter:
		spawn(func(ctx context.Context) { _ = d.Demote(ctx, o.Node) })
	case controller.RemoveVoter:
		spawn(func(ctx context.Context) { _ = d.Remove(ctx, o.Node) })
	case controller.AskProgress:
		for _, peer := range h.w.hosts {
			if slices.Contains(o.Nodes, peer.name) && h.reaches(peer) {
				d.results <- controller.PeerProgress{Node: peer.name, Progress: controller.Progress(peer.Last()),
					Volatile: slices.Contains(peer.Status().Volatile, peer.name)}
			}
		}
	case controller.Enlist:
		fresh, err := h.w.find(o.Node).join(h, o.Generation)
		d.results <- controller.EnlistResult{Node: o.Node, Answer: api.Enlisted{Node: o.Node, Fresh: fresh}, Err: err}
	case controller.Plan:
		d.results <- controller.Planned{Run: o.Run, Graph: &graph.Graph{}}
	}
}

// join follows a DC, after replacing the log if that is from an older epoch.
func (h *host) join(dc *host, g api.Generation) (fresh bool, err error) {
	if !h.reaches(dc) || h.Status().Role == Stopped || h.dc != dc && g.Before(h.generation) {
		return false, errors.New("refused")
	}
	if d, source := h.daemon, dc.daemon; h.Epoch() < g.Epoch && !h.Status().Fresh {
		if d.isJoining.CompareAndSwap(false, true) {
			h.w.spawn(func(ctx context.Context) {
				defer d.isJoining.Store(false)
				if snapshot, err := source.Export(ctx, h.name); err == nil {
					_ = d.Replace(ctx, g.Epoch, snapshot)
				} else if errors.Is(err, ErrNoSnapshot) {
					_ = d.Reset(ctx)
				}
			})
		}
		return false, errors.New("fetching the configuration")
	}
	if err := h.control.Admit(api.Enlist{DC: dc.name, Generation: g}); err != nil && h != dc {
		return false, err
	}
	h.dc, h.generation = dc, g
	dc.Reached(h.name)
	return h.Status().Fresh, nil
}
