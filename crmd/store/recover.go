package store

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/crmd/store/disk"
)

// Bootstrap starts the log of a new cluster with these voters. This node must be fresh and one of them. If it is the only
// one, it is the leader when Bootstrap returns.
func (s *Store) Bootstrap(ctx context.Context, voters ...string) error {
	servers := raft.Configuration{}
	for _, v := range voters {
		servers.Servers = append(servers.Servers, raft.Server{ID: raft.ServerID(v), Address: raft.ServerAddress(v)})
	}
	if len(voters) > MaxVoters || !slices.Contains(voters, s.cfg.Node) {
		return fmt.Errorf("cannot bootstrap raft: %v must be at most %d nodes and include %s",
			voters, MaxVoters, s.cfg.Node)
	}
	err := s.perform(ctx, func(context.Context) error {
		if s.storage.disk == nil {
			return s.storage.explainFallback()
		}
		if fresh, err := s.storage.disk.Fresh(); err != nil || !fresh {
			return errors.Join(err, errors.New("this node already has a raft log"))
		}
		config := raftConfig(&s.cfg)
		return s.restartDurably(func(d *disk.Disk) error {
			_, trans := raft.NewInmemTransport(raft.ServerAddress(s.cfg.Node)) // only encodes names, and sends nothing
			return raft.BootstrapCluster(config, d.Log, d.Terms.Impatient(), d.Snapshots, trans, servers)
		}, nil)
	})
	if err == nil && len(voters) == 1 {
		err = s.lead(ctx)
	}
	if err != nil {
		return fmt.Errorf("cannot bootstrap raft: %w", err)
	}
	return nil
}

// Recover starts the log anew, with a higher cluster epoch and with this node as the only voter. This node is the leader
// when Recover returns. No entry that this node has is lost, even if it was not committed yet.
//
// It may be called only on a node that has every committed entry, while all voters that are not with it are proven dead.
// That is the survivor with the most recent log, after a confirmed fence. The other survivors, and the dead nodes when they
// come back, have to call Replace or Reset and are then added again.
//
// After a crash or an error, the log is either as it was or recovered. Recover can be repeated.
func (s *Store) Recover(ctx context.Context, epoch uint64) error {
	return s.rebootstrap(ctx, epoch, nil)
}

// errSuperseded refuses a decision about a log that may have been replaced since.
var errSuperseded = errors.New("raft has been restarted meanwhile")

// rebootstrap is Recover. It is refused unless the given instance, if any, is still running.
func (s *Store) rebootstrap(ctx context.Context, epoch uint64, of *instance) error {
	err := s.perform(ctx, func(context.Context) error {
		switch now, i := s.Epoch(), s.inst.Load(); {
		case of != nil && of != i:
			return errSuperseded
		case epoch <= now:
			return fmt.Errorf("epoch %s is not above the current %s", content.EpochText(epoch), content.EpochText(now))
		case len(i.servers()) == 0:
			return errors.New("this node has no raft log")
		}
		s.cfg.Log.Info("continuing as the only raft voter", "epoch", content.EpochText(epoch))
		var all *machine
		return s.restartDurably(func(d *disk.Disk) (err error) {
			all, err = s.storage.beginEpoch(d, epoch)
			return err
		}, func() { s.fsm.requests.Store(all.requests.Load()) }) // with those that were not applied yet
	})
	if err == nil {
		err = s.lead(ctx)
	}
	if err != nil {
		return fmt.Errorf("cannot re-bootstrap raft: %w", err)
	}
	return nil
}

// beginEpoch replaces the log by a snapshot of all its entries, with this node as the only server. Unlike
// raft.RecoverCluster, it leaves no snapshot or entry of the old epoch that a later start could fall back to.
func (s *storage) beginEpoch(d *disk.Disk, epoch uint64) (*machine, error) {
	all, last, err := s.replayAll(d, s.cfg.OnCommit)
	if err != nil {
		return nil, err
	}
	c := *all.content()
	c.Epoch = epoch
	snapshot := Snapshot{Index: last.Index, Term: last.Term, Voters: []string{s.cfg.Node}, ServersIndex: last.Index}
	return all, d.Replace(snapshot.meta(), c.Encode())
}

// replayAll applies a whole log, committed or not, to a new machine. It also returns the end of the log.
func (s *storage) replayAll(d *disk.Disk, onCommit func(Commit)) (*machine, Position, error) {
	m := newMachine(s.cfg.Patch, onCommit)
	if err := m.replay(d, math.MaxUint64); err != nil {
		return nil, Position{}, err
	}
	index, term, err := d.Last()
	return m, Position{Epoch: m.content().Epoch, Term: term, Index: index}, err
}

// Reset discards this node's log and configuration, because the others have a higher epoch. The node is then fresh and has
// to be added as a learner.
func (s *Store) Reset(ctx context.Context) error { return s.reset(ctx, nil) }

// reset does nothing unless the given instance, if any, is still running.
func (s *Store) reset(ctx context.Context, of *instance) error {
	err := s.perform(ctx, func(context.Context) error {
		if of != nil && of != s.inst.Load() {
			return nil
		}
		s.cfg.Log.Info("discarding this node's raft log", "epoch", content.EpochText(s.Epoch()))
		return s.restart((*disk.Disk).Discard, s.fsm.reset)
	})
	if err != nil {
		return fmt.Errorf("cannot reset the raft log: %w", err)
	}
	return nil
}

// lead makes the only voter the leader without waiting for a timeout.
func (s *Store) lead(ctx context.Context) error {
	if err := s.Campaign(ctx); err != nil {
		return err
	}
	if st, err := s.await(ctx, func(st Status) bool { return st.Ready }); err != nil {
		return fmt.Errorf("cannot become raft leader (state %s): %w", st.Role, err)
	}
	return nil
}
