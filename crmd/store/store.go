// Package store replicates the cluster's configuration between the crmds by raft.
//
// DESIGN.md in this directory describes what the store guarantees, what a crash leaves behind, and the reasons.
package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/crmd/store/disk"
	"github.com/holdfast-ha/holdfast/internal/wakeup"
)

// MaxVoters is the highest number of nodes that vote. More voters would make every change slower, and would hardly make a
// loss less likely.
const MaxVoters = 7

// DefaultHeartbeat is used when Config.Heartbeat is 0.
const DefaultHeartbeat = 2 * time.Second

// Config is what a store needs. The callbacks may be nil.
type Config struct {
	// Dir is the raft directory, such as /var/lib/holdfast/crmd/raft.
	Dir string
	// FallbackDir is on a file system in memory. While Dir is full, read-only, hung or damaged, the store follows the
	// log there without a vote. If it is "", the store stands still instead.
	FallbackDir string
	// NodeID is part of the epochs that this node begins to repair the replicas, see content.NextEpoch.
	NodeID uint16
	// Node is this node's name. Raft identifies nodes only by their names.
	Node string
	// Cluster identifies the cluster. A directory that was made for another one is refused.
	Cluster string
	// Network carries raft's traffic. Run closes it when it ends.
	Network Network
	// Heartbeat is how long raft waits for a silent leader before it elects another one by itself. It is also how long a
	// leader without a majority continues. The time is generous, so that a leader that is short of CPU time is not deposed:
	// crmd calls Campaign as soon as it knows that the leader is gone. Twice the token timeout is a good value. An election
	// begins after one to two times this value. The leader sends a heartbeat every Heartbeat/5 to 2*Heartbeat/5.
	Heartbeat time.Duration
	// Patch applies a patch to the document; nil is content.ApplyPatch.
	Patch content.PatchFunc
	// OnApply is called for each change, in the order of the log, from one goroutine. It must not block, and must not call
	// methods of Store that wait.
	OnApply func(Applied)
	// OnCommit is called for each entry that has changed the content, also when the log is replayed by Open and
	// Recover. So it may see an entry more than once. It must not block.
	OnCommit func(Commit)
	// OnStatus is called, from one goroutine, when the status has changed. It must not block, and must not call methods of
	// Store that wait.
	OnStatus func(Status)
	// OnRepair is told what was wrong with a stored configuration, and what was done about it. It must not block.
	OnRepair func(text string)
	Log      *slog.Logger

	// openLog replaces the log file in tests.
	openLog func(path string) (disk.LogFile, error)
}

// Network connects the stores of a cluster; crmd/peer's RaftLayer is one.
type Network interface {
	// Accept waits for a connection from another node. After Close it returns an error.
	Accept() (net.Conn, error)
	// Dial connects to the node of that name.
	Dial(ctx context.Context, node string) (net.Conn, error)
	Close() error
}

// Applied announces new content.
type Applied struct {
	// Change is the change that made this content. It is nil when the content was replaced as a whole, by a snapshot from
	// the leader, a recovery or a reset. Readers that follow changes then have to start again.
	Change  content.Change
	Content *content.Content
}

// Commit is a log entry with the content before and after it.
type Commit struct {
	Before, After *content.Content
	// Request is the name under which the change was submitted, "" if it had none.
	Request string
	// At is when the leader appended the entry.
	At time.Time
}

// Store is a node's replica. All methods are safe for concurrent use.
type Store struct {
	cfg     Config
	storage storage
	fsm     *machine

	findings chan finding
	joined   atomic.Bool // a node has joined since the last audit

	requests chan request
	wake     chan struct{} // capacity 1: the status has to be checked again
	started  chan struct{} // closed when raft runs for the first time
	ended    chan struct{} // closed when Run returns

	order     sync.Mutex // held while a proposal is handed to raft: the order of calls is the order of the log
	promoting sync.Mutex // held while a learner is made a voter
	inst      atomic.Pointer[instance]

	statusMu  sync.Mutex
	status    Status
	statusNew chan struct{} // closed and replaced when status changes
}

// request is work for the goroutine of Run. Only that goroutine starts and stops raft.
type request struct {
	do    func(ctx context.Context) error
	reply chan error
}

// Open opens the raft directory and reads the configuration as far as it is known to be committed. So Content is useful
// before there is a leader. Run must be called afterwards; it also closes the directory.
func Open(cfg Config) (*Store, error) {
	if cfg.Node == "" || cfg.Network == nil || cfg.Log == nil {
		return nil, errors.New("store: Node, Network and Log are required")
	}
	if cfg.Patch == nil {
		cfg.Patch = content.ApplyPatch
	}
	if cfg.Heartbeat == 0 {
		cfg.Heartbeat = DefaultHeartbeat
	}
	s := &Store{
		cfg: cfg, requests: make(chan request), wake: make(chan struct{}, 1),
		started: make(chan struct{}), ended: make(chan struct{}), statusNew: make(chan struct{}),
	}
	s.findings, s.fsm = make(chan finding, 1), newMachine(cfg.Patch, cfg.OnCommit)
	s.fsm.onApply, s.fsm.poke = cfg.OnApply, s.poke
	s.storage = storage{cfg: &s.cfg, fsm: s.fsm}
	if err := s.storage.openFirst(); err != nil {
		return nil, err
	}
	s.status = Status{Role: Stopped}
	return s, nil
}

// Content returns the configuration that this node has. It may be old if the node is not connected to the leader. It never
// goes back, except by Replace and Reset. It is immutable.
func (s *Store) Content() *content.Content { return s.fsm.content() }

// Document returns the <cib> without status, or nil when this node has none yet.
func (s *Store) Document() *cibxml.Element { return s.fsm.content().Doc }

// File is the cluster file.
func (s *Store) File() content.File { return s.fsm.content().File }

// Epoch is the cluster epoch, see content.Content.
func (s *Store) Epoch() uint64 { return s.fsm.content().Epoch }

// Run takes part in the cluster until ctx ends. It returns an error when this node cannot continue, because a newer version
// wrote its log or because raft does not start in a directory that is open.
func (s *Store) Run(ctx context.Context) error {
	defer close(s.ended)
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer s.cfg.Network.Close()
	defer cancel()
	defer func() {
		if err := s.storage.closeDirs(); err != nil {
			s.cfg.Log.Warn("cannot close the raft directory", "err", err)
		}
	}()
	if err := s.start(); err != nil {
		return err
	}
	close(s.started)
	wg.Go(s.accept)
	wg.Go(func() { s.watchReplicas(ctx) })
	err := s.loop(ctx)
	err = errors.Join(err, s.stop())
	s.publish(Status{Role: Stopped})
	return err
}

// accept gives incoming connections to the raft instance that is running.
func (s *Store) accept() {
	var handshakes sync.WaitGroup
	defer handshakes.Wait()
	for {
		c, err := s.cfg.Network.Accept()
		if err != nil {
			return
		}
		handshakes.Go(func() { s.inst.Load().net.deliver(c) })
	}
}

// diskInterval is how often a failed disk is checked.
const diskInterval = time.Second

func (s *Store) loop(ctx context.Context) error {
	tick := wakeup.NewTicker(diskInterval)
	defer tick.Stop()
	s.poke()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.inst.Load().observed:
		case <-s.wake:
		case r := <-s.requests:
			err := r.do(ctx)
			s.refresh(ctx) // whoever waits for the result must not see the status from before it
			r.reply <- err
		case <-tick.C:
			if s.storage.isRepaired() {
				s.cfg.Log.Info("the raft directory can be written again; restarting raft on it", "dir", s.cfg.Dir)
				_ = s.restart(nil, nil) // checkDisk retries
			}
		}
		if err := s.fsm.failed(); err != nil {
			return err
		}
		if err := s.checkDisk(); err != nil {
			return err
		}
		if s.inst.Load().outdated.Load() {
			_ = s.restart(nil, nil) // checkDisk retries
		}
		s.refresh(ctx)
		s.compact()
	}
}

// poke makes Run check the status. It never blocks.
func (s *Store) poke() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// perform lets the goroutine of Run execute a function.
func (s *Store) perform(ctx context.Context, do func(context.Context) error) error {
	r := request{do: do, reply: make(chan error, 1)}
	select {
	case s.requests <- r:
	case <-ctx.Done():
		return ctx.Err()
	case <-s.ended:
		return ErrStopped
	}
	select {
	case err := <-r.reply:
		return err
	case <-s.ended:
		return ErrStopped
	}
}

// running waits until Run has started raft.
func (s *Store) running(ctx context.Context) (*instance, error) {
	select {
	case <-s.started:
		return s.inst.Load(), nil
	case <-s.ended:
		return nil, ErrStopped
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// start starts raft on the open directory. Only the goroutine of Run calls it, like stop.
func (s *Store) start() error {
	if s.storage.disk.Log == nil {
		if err := s.storage.disk.Reopen(); err != nil {
			return err
		}
	}
	inst, err := s.newInstance()
	if err != nil {
		return fmt.Errorf("cannot start raft: %w", err)
	}
	s.inst.Store(inst)
	return nil
}

// stop stops raft. Proposals that are not committed by then have an uncertain result.
func (s *Store) stop() error {
	inst := s.inst.Load()
	s.order.Lock()
	inst.refuse()
	s.order.Unlock()
	return inst.stop()
}
