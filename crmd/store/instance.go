package store

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/crmd/store/disk"
	"github.com/holdfast-ha/holdfast/internal/logx"
)

// Settings of raft that have no option.
const (
	// commitInterval is how soon an idle leader tells the followers what is committed; it can take twice as long. A
	// write on a follower waits for that. What they know already is not repeated that often, see news.
	commitInterval = 2 * time.Millisecond
	// maxBatch is how many entries are written and sent together.
	maxBatch = 64
	// logCache is how many entries stay in memory for followers that are slightly behind.
	logCache = 64
	// trailingLogs is how many entries stay in the log after a snapshot, so that a node that was away for a moment does not
	// need the snapshot.
	trailingLogs = 256
	// A snapshot is taken after snapshotAfter entries, or after entries of compactBytes. So the log on the disk has at most
	// twice that size.
	snapshotAfter    = 1024
	compactBytes     = 16 << 20
	snapshotInterval = 30 * time.Second
)

// Time limits for stopping an instance.
const (
	// drainLimit is the time in which pending proposals can still be committed by a majority.
	drainLimit = 100 * time.Millisecond
	// stopLimit bounds the wait for raft. Raft can hang only in a write to the disk.
	stopLimit = 5 * time.Second
)

// instance is one run of raft, from a start or a recovery until the next one.
type instance struct {
	node      string
	heartbeat time.Duration
	log       *slog.Logger
	raft      *raft.Raft
	net       *streams
	trans     *transport
	health    *disk.Health
	terms     *disk.Terms
	observed  chan raft.Observation
	entries   *disk.Log
	fsm       *feed
	gate      *gate
	findings  chan<- finding
	volatile  bool // see fallback

	campaigning sync.Mutex  // held while an election is begun
	heard       atomic.Bool // a leader has spoken to this instance

	// proposals were given to raft and wait for their results, in order. Store.order guards refused.
	proposals chan *Proposal
	refused   bool
	acked     chan struct{} // closed when all proposals have their result
	gone      chan struct{} // closed when the instance has ended
	halted    chan struct{} // closed when raft no longer uses the disk, which is later if a write hangs
	wg        sync.WaitGroup

	// Only the goroutine of Run uses these.
	openedTerm uint64 // the term for which opening was proposed
	opening    *Proposal
	stopped    bool
	leads      bool // raft was told that it leads, see pace

	compacting atomic.Bool
	// outdated is set when raft has to be started anew, because it is wrong about its log.
	outdated atomic.Bool
	poke     func() // makes Run look
}

// newInstance starts raft. The caller must call refuse and stop.
func (s *Store) newInstance() (*instance, error) {
	cfg, d := &s.cfg, s.storage.disk
	i := &instance{
		node: cfg.Node, heartbeat: cfg.Heartbeat, log: cfg.Log, health: d.Health, terms: d.Terms, entries: d.Log,
		fsm: &feed{machine: s.fsm, mark: d.Applied}, findings: s.findings, volatile: s.storage.fallback != nil, poke: s.poke,
		observed: make(chan raft.Observation, 16), proposals: make(chan *Proposal, maxProposals),
		acked: make(chan struct{}), gone: make(chan struct{}), halted: make(chan struct{}),
	}
	cache, err := raft.NewLogCache(logCache, guardedLog{d.Log, i})
	if err != nil {
		return nil, err
	}
	i.gate = &gate{inst: i, volatile: make(map[string]bool)}
	i.net = newStreams(cfg, i.gate)
	i.trans = newTransport(cfg, i.net, d.Health)
	config := raftConfig(cfg)
	if i.volatile {
		config.LocalID += " (volatile)" // no voter has this name, so raft never campaigns
	}
	i.raft, err = raft.NewRaft(config, i.fsm, newsLog{cache, i.trans.news}, d.Terms, d.Snapshots, i.trans)
	if err != nil {
		i.trans.NetworkTransport.Close()
		return nil, errors.Join(err, s.fsm.failed())
	}
	close(i.net.ready)
	i.raft.RegisterObserver(raft.NewObserver(i.observed, false, nil))
	i.wg.Go(i.forward)
	go i.acknowledge()
	return i, nil
}

func raftConfig(cfg *Config) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(cfg.Node)
	c.HeartbeatTimeout = cfg.Heartbeat
	c.ElectionTimeout = cfg.Heartbeat
	c.LeaderLeaseTimeout = cfg.Heartbeat
	c.CommitTimeout = commitInterval
	c.MaxAppendEntries = maxBatch
	c.BatchApplyCh = true
	c.ShutdownOnRemove = false
	c.TrailingLogs = trailingLogs
	c.SnapshotThreshold = snapshotAfter
	c.SnapshotInterval = snapshotInterval
	c.NoLegacyTelemetry = true
	c.Logger = logx.HC(cfg.Log)
	return c
}

// pace sets how often a leader sends heartbeats. Raft sends them more often than its own limits need, at a tenth of the time after which a follower
// misses them. For a leader that time has no other meaning.
func (i *instance) pace(leads bool) {
	if leads == i.leads {
		return
	}
	i.leads = leads
	c := i.raft.ReloadableConfig()
	if leads {
		c.HeartbeatTimeout, c.ElectionTimeout = 2*i.heartbeat, 2*i.heartbeat
	} else {
		c.HeartbeatTimeout, c.ElectionTimeout = i.heartbeat, i.heartbeat
	}
	if err := i.raft.ReloadConfig(c); err != nil {
		i.log.Error("cannot change raft's heartbeat timeout", "err", err)
	}
}

// refuse makes the instance take no more proposals. The caller holds Store.order.
func (i *instance) refuse() {
	if !i.refused {
		i.refused = true
		close(i.proposals)
	}
}

// stop ends raft and everything that waits for it. The connections are closed first, because raft would otherwise wait for
// answers from dead nodes.
func (i *instance) stop() error {
	if i.stopped {
		return nil
	}
	i.stopped = true
	defer close(i.gone)
	select {
	case <-i.acked:
	case <-time.After(drainLimit):
	}
	i.terms.Stop()
	close(i.trans.done)
	i.trans.NetworkTransport.Close()
	defer i.fsm.detach()
	go func() {
		defer close(i.halted)
		// Shutdown would never answer the proposals that have queued up behind a hung write.
		for isWriting := i.health.Stuck() > 0; isWriting && !isClosed(i.acked); time.Sleep(drainLimit) {
			isWriting = i.health.Stuck() > 0
		}
		_ = i.raft.Shutdown().Error() // always nil
		i.wg.Wait()
	}()
	select {
	case <-i.halted:
	case <-time.After(stopLimit - i.health.Stuck()):
		return fmt.Errorf("cannot stop raft: %w", errStuck)
	}
	select {
	case <-i.acked:
	case <-time.After(stopLimit):
		i.log.Warn("raft stopped with unresolved configuration changes")
	}
	return nil
}

// acknowledge gives the proposals their results. It can run longer than the instance only if raft loses a result. That
// happens only to a committed entry whose application OnApply has delayed for longer than drainLimit.
func (i *instance) acknowledge() {
	defer close(i.acked)
	for p := range i.proposals {
		err := p.future.Error()
		if err == nil {
			err, _ = p.future.Response().(error)
		} else {
			err = i.explain(err)
		}
		p.finish(err)
	}
}

// explain translates raft's errors to those of this package.
func (i *instance) explain(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return i.notLeader()
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return ErrBusy
	case errors.Is(err, raft.ErrLeadershipLost), errors.Is(err, raft.ErrRaftShutdown), errors.Is(err, raft.ErrAbortedByRestore):
		return ErrUncertain
	}
	if failed := i.health.Err(); failed != nil {
		return fmt.Errorf("%w: %w", ErrDisk, failed)
	}
	return err
}

// submit gives a log entry to raft. The caller holds Store.order. Older versions ignore the entry's extensions.
func (i *instance) submit(request string, raw []byte) *Proposal {
	p := &Proposal{done: make(chan struct{}), gone: i.gone}
	switch {
	case i.refused:
		p.finish(ErrStopped)
		return p
	case i.raft.State() != raft.Leader || i.health.Stuck() > stuckLimit:
		p.finish(i.notLeader())
		return p
	case len(i.proposals) == cap(i.proposals):
		p.finish(ErrBusy)
		return p
	}
	p.future = i.raft.ApplyLog(raft.Log{Data: raw, Extensions: []byte(request)}, stuckLimit)
	i.proposals <- p
	return p
}

func (i *instance) notLeader() error {
	_, leader := i.raft.LeaderWithID()
	if string(leader) == i.node {
		leader = ""
	}
	return &NotLeader{Leader: string(leader), Disk: i.health.Err()}
}

func (i *instance) servers() []raft.Server {
	f := i.raft.GetConfiguration()
	if f.Error() != nil {
		return nil
	}
	return f.Configuration().Servers
}

func (i *instance) isVoter(node string) bool {
	server, ok := i.server(node)
	return ok && server.Suffrage == raft.Voter
}

// initialize proposes what every new leader proposes first: the cluster epoch, which is 1 in a new cluster. When this entry
// is committed, the leader has applied everything that was committed before. Only the goroutine of Run calls it.
func (s *Store) initialize(i *instance, term uint64) {
	switch {
	case i.openedTerm != term:
		i.openedTerm = term
		i.opening = s.Submit(content.SetEpoch{Epoch: max(1, s.Epoch())})
	case i.opening.settled() && i.opening.err != nil:
		i.openedTerm = 0 // the next tick tries again
		return
	default:
		return
	}
	opening := i.opening
	i.wg.Go(func() {
		select {
		case <-opening.done:
		case <-i.trans.done:
		}
		s.poke()
	})
}

// opened says that the entry of initialize is committed, so that the leader of this term can begin its work.
func (i *instance) opened(term uint64) bool {
	return i.openedTerm == term && i.opening.settled() && i.opening.err == nil
}
