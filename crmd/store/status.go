package store

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/raft"
)

// Role is the role of a node in raft.
type Role string

const (
	// Stopped is a store whose Run has not started or has ended.
	Stopped Role = "stopped"
	// Outsider is not among the servers of the log: it waits to be added, or it was removed.
	Outsider Role = "outsider"
	// Learner follows the log without a vote.
	Learner Role = "learner"
	// Follower is a voter with or without a leader.
	Follower Role = "follower"
	// Candidate stands for election.
	Candidate Role = "candidate"
	// Leader leads.
	Leader Role = "leader"
)

// Position says how recent a log is. The node with the highest position becomes the acting DC.
type Position struct {
	Epoch uint64 `json:"epoch"` // cluster epoch
	Term  uint64 `json:"term"`  // of the last entry
	Index uint64 `json:"index"` // of the last entry
}

// Compare orders positions by recency; a log of a later epoch is always more recent.
func (p Position) Compare(o Position) int {
	return cmp.Or(cmp.Compare(p.Epoch, o.Epoch), cmp.Compare(p.Term, o.Term), cmp.Compare(p.Index, o.Index))
}

// Status is the state of a store at one moment.
type Status struct {
	Role Role
	// Ready is set when this node leads, has applied everything that was committed before, and can write. Only then is it
	// certain that a change computed from Content is based on the latest configuration.
	Ready  bool
	Leader string // "" when there is none that this node knows of
	Term   uint64
	// Fresh is set on a node without any log. It has to bootstrap a cluster or to be added to one. If it is among the
	// voters of the others, it has lost its disk, and must be removed and added again as a learner.
	Fresh    bool
	Voters   []string // by name
	Learners []string // by name
	Disk     string   // why writes fail, "" when they work
	// Volatile are the nodes that follow the log in their FallbackDir, as far as this node knows, itself included.
	Volatile []string
}

// Status returns the current status.
func (s *Store) Status() Status {
	s.statusMu.Lock()
	defer s.statusMu.Unlock()
	return s.status
}

// Last says how recent this node's log is. The acting DC is chosen by that. Before Run has started, only the index is
// known.
func (s *Store) Last() Position {
	c := s.fsm.content()
	if i := s.inst.Load(); i != nil {
		return i.last(c.Epoch)
	}
	return Position{Epoch: c.Epoch, Index: c.Index}
}

// Leader is the leader's node name, "" when this node knows of none.
func (s *Store) Leader() string { return s.Status().Leader }

// await waits until the status meets a condition, and returns that status.
func (s *Store) await(ctx context.Context, wanted func(Status) bool) (Status, error) {
	for {
		s.statusMu.Lock()
		status, next := s.status, s.statusNew
		s.statusMu.Unlock()
		if wanted(status) {
			return status, nil
		}
		select {
		case <-next:
		case <-ctx.Done():
			return status, ctx.Err()
		case <-s.ended:
			return status, ErrStopped
		}
	}
}

// refresh reads raft's state and reports changes. Only the goroutine of Run calls it.
func (s *Store) refresh(ctx context.Context) {
	i := s.inst.Load()
	status := i.status()
	if status.Volatile = i.gate.listVolatile(); s.storage.fallback != nil {
		status.Disk, status.Volatile = s.storage.fallback.cause.Error(), append(status.Volatile, i.node)
	}
	if i.stopped && status.Role == Leader { // it is still in a write
		status.Role, status.Leader = Follower, ""
	}
	i.pace(status.Role == Leader)
	if status.Role == Leader {
		s.initialize(i, status.Term)
		status.Ready = i.opened(status.Term)
	}
	before := s.publish(status)
	if status.Disk != "" && before.Role == Leader && before.Disk == "" && !i.stopped {
		i.wg.Go(func() { i.nominate(ctx) })
	}
	if (status.Disk == "") != (before.Disk == "") {
		s.logDisk(status.Disk)
	}
}

// publish makes a status the current one and returns the one before.
func (s *Store) publish(status Status) (before Status) {
	s.statusMu.Lock()
	before = s.status
	same := reflect.DeepEqual(status, before)
	if !same {
		s.status = status
		close(s.statusNew)
		s.statusNew = make(chan struct{})
	}
	s.statusMu.Unlock()
	if !same && s.cfg.OnStatus != nil {
		s.cfg.OnStatus(status)
	}
	return before
}

func (s *Store) logDisk(problem string) {
	if problem == "" {
		s.cfg.Log.Info("the raft directory can be written again", "dir", s.cfg.Dir)
	} else {
		s.cfg.Log.Error("this node cannot write the configuration", "dir", s.cfg.Dir, "err", problem)
	}
}

func (i *instance) status() Status {
	_, leader := i.raft.LeaderWithID()
	st := Status{Role: Outsider, Leader: string(leader), Term: i.raft.CurrentTerm()}
	servers := i.servers()
	st.Fresh = len(servers) == 0
	for _, server := range servers {
		name := string(server.ID)
		role := Learner
		if server.Suffrage == raft.Voter {
			role = Follower
			st.Voters = append(st.Voters, name)
		} else {
			st.Learners = append(st.Learners, name)
		}
		if name == i.node {
			st.Role = role
		}
	}
	slices.Sort(st.Voters)
	slices.Sort(st.Learners)
	if st.Role == Follower {
		switch i.raft.State() {
		case raft.Leader:
			st.Role = Leader
		case raft.Candidate:
			st.Role = Candidate
		}
	}
	i.diskStatus(&st)
	return st
}

// diskStatus shows a leader whose disk hangs as a follower, because raft itself does not notice.
func (i *instance) diskStatus(st *Status) {
	err := i.diskError()
	if err != nil {
		st.Disk = err.Error()
	}
	if errors.Is(err, errStuck) && st.Role == Leader {
		st.Role, st.Leader = Follower, ""
	}
}

// diskError says why the instance cannot write, nil if it can.
func (i *instance) diskError() error {
	if i.health.Stuck() > stuckLimit {
		return errStuck
	}
	return i.health.Err()
}

// last returns the end of the log according to raft.
func (i *instance) last(epoch uint64) Position {
	log, snapshot := i.ends()
	if snapshot.Index > log.Index {
		log = snapshot
	}
	log.Epoch = epoch
	return log
}

// ends returns the last entry in the log and the last one in the newest snapshot, without their epochs. Raft shows the terms
// only in its statistics.
func (i *instance) ends() (log, snapshot Position) {
	stats := i.raft.Stats()
	number := func(key string) uint64 {
		n, err := strconv.ParseUint(stats[key], 10, 64)
		if err != nil {
			return 0
		}
		return n
	}
	return Position{Term: number("last_log_term"), Index: number("last_log_index")},
		Position{Term: number("last_snapshot_term"), Index: number("last_snapshot_index")}
}

// nominateWait is how long a nominated node has to win its election before the next one is asked.
const nominateWait = 500 * time.Millisecond

// nominate asks the other voters to take over the leadership, because this node cannot write. The most up-to-date one is
// asked first. Raft gives up the leadership after a failed write, but the others would notice that only by their timeout.
func (i *instance) nominate(ctx context.Context) {
	var others []raft.Server
	for _, server := range i.servers() {
		if server.Suffrage == raft.Voter && string(server.ID) != i.node {
			others = append(others, server)
		}
	}
	slices.SortStableFunc(others, func(a, b raft.Server) int {
		return cmp.Compare(i.trans.peer(b.ID).last, i.trans.peer(a.ID).last)
	})
	for _, server := range others {
		err := i.trans.TimeoutNow(server.ID, server.Address, campaignRequest(i.node), &raft.TimeoutNowResponse{})
		if err != nil {
			i.log.Info("transferring raft leadership to another node", "node", string(server.ID), "err", err)
			continue
		}
		select {
		case <-time.After(nominateWait):
		case <-i.trans.done:
			return
		case <-ctx.Done():
			return
		}
		if _, leader := i.raft.LeaderWithID(); leader != "" && string(leader) != i.node {
			i.log.Info("another node is now the raft leader", "node", string(leader))
			return
		}
	}
}

// compactRetry is how soon a failed snapshot is tried again.
const compactRetry = 30 * time.Second

// compact takes a snapshot when the entries since the last one have become too large. Raft itself counts only their number.
func (s *Store) compact() {
	i := s.inst.Load()
	if i.stopped || s.fsm.bytes.Load() <= compactBytes || !i.compacting.CompareAndSwap(false, true) {
		return
	}
	i.wg.Go(func() {
		defer i.compacting.Store(false)
		err := i.raft.Snapshot().Error()
		if err == nil || errors.Is(err, raft.ErrRaftShutdown) {
			return
		}
		s.cfg.Log.Warn("cannot compact the raft log", "err", err)
		select {
		case <-time.After(compactRetry):
		case <-i.trans.done:
		}
	})
}
