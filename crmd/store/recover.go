package store

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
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
		if fresh, err := s.disk.Fresh(); err != nil || !fresh {
			return errors.Join(err, errors.New("this node already has a raft log"))
		}
		return s.restart(func() error {
			_, trans := raft.NewInmemTransport(raft.ServerAddress(s.cfg.Node)) // only encodes names, and sends nothing
			return raft.BootstrapCluster(raftConfig(&s.cfg), s.disk.Log, s.disk.Terms.Impatient(), s.disk.Snapshots, trans, servers)
		})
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
	err := s.perform(ctx, func(context.Context) error {
		if now := s.Epoch(); epoch <= now {
			return fmt.Errorf("epoch %s is not above the current %s", content.EpochText(epoch), content.EpochText(now))
		}
		if len(s.inst.Load().servers()) == 0 {
			return errors.New("this node has no raft log")
		}
		s.cfg.Log.Info("continuing as the only raft voter", "epoch", content.EpochText(epoch))
		err := s.restart(func() error { return s.recoverDisk(epoch) })
		if err != nil && s.Epoch() == epoch {
			s.cfg.Log.Warn("cannot clear the old raft log; it is ignored from now on", "err", err)
			err = nil
		}
		return err
	})
	if err == nil {
		err = s.lead(ctx)
	}
	if err != nil {
		return fmt.Errorf("cannot re-bootstrap raft: %w", err)
	}
	return nil
}

// recoverDisk writes a snapshot of the whole log, with the new epoch and with this node as the only server, and empties the
// log. The snapshot is put in place by a rename. From then on, the log before it does not count.
func (s *Store) recoverDisk(epoch uint64) error {
	fsm := &recovery{machine: &machine{patch: s.cfg.Patch, onCommit: s.cfg.OnCommit, poke: func() {}}, epoch: epoch}
	fsm.requests.Store(newRequests())
	fsm.current.Store(&content.Content{})
	_, trans := raft.NewInmemTransport(raft.ServerAddress(s.cfg.Node)) // only encodes names, and sends nothing
	self := raft.Configuration{Servers: []raft.Server{{ID: raft.ServerID(s.cfg.Node), Address: raft.ServerAddress(s.cfg.Node)}}}
	if err := raft.RecoverCluster(raftConfig(&s.cfg), fsm, s.disk.Log, s.disk.Terms.Impatient(), s.disk.Snapshots, trans, self); err != nil {
		return err
	}
	s.fsm.requests.Store(fsm.requests.Load()) // with those that were not applied yet
	return nil
}

// recovery is a state machine that is used only once, to make the snapshot of a new epoch.
type recovery struct {
	*machine
	epoch uint64
}

func (r *recovery) Snapshot() (raft.FSMSnapshot, error) {
	if err := r.failed(); err != nil {
		return nil, err
	}
	c := *r.content()
	c.Epoch = r.epoch
	return frozen{&c, &r.bytes}, nil
}

// Reset discards this node's log and configuration, because the others have a higher epoch. The node is then fresh and has
// to be added as a learner.
func (s *Store) Reset(ctx context.Context) error {
	err := s.perform(ctx, func(context.Context) error {
		s.cfg.Log.Info("discarding this node's raft log", "epoch", content.EpochText(s.Epoch()))
		return s.restart(func() error {
			if err := s.disk.Discard(); err != nil {
				return err
			}
			s.fsm.reset()
			return nil
		})
	})
	if err != nil {
		return fmt.Errorf("cannot reset the raft log: %w", err)
	}
	return nil
}

// restart stops raft, calls do to change its directory, and starts raft again. If raft cannot be started, Run ends. Only
// the goroutine of Run calls it.
func (s *Store) restart(do func() error) error {
	if err := s.stop(); err != nil {
		return s.fsm.fail(err)
	}
	if err := s.disk.Reopen(); err != nil {
		return s.fsm.fail(err)
	}
	s.disk.Health.Mended()
	err := do()
	if serr := s.start(); serr != nil {
		return s.fsm.fail(errors.Join(err, serr))
	}
	return err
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
