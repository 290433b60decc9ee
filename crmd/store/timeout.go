package store

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// leaderDelay lets the followers restart first, so that they can vote, and lets replies to clients go out.
	leaderDelay = 500 * time.Millisecond
	// reelectionRounds of reelectionWait each are how long a restarted leader tries to win before others may stand.
	reelectionRounds = 3
	reelectionWait   = 500 * time.Millisecond
)

// SetHeartbeat changes Config.Heartbeat while the store runs. hashicorp/raft cannot reload the leader lease or the
// timeout of its transport, so raft is restarted in this process. A follower keeps its leader, and a leader is elected
// again at once. Proposals in flight have an uncertain result, as after any election.
func (s *Store) SetHeartbeat(ctx context.Context, heartbeat time.Duration) error {
	i, err := s.running(ctx)
	if err != nil || i.heartbeat == heartbeat {
		return err
	}
	if i.raft.State() == raft.Leader {
		select {
		case <-time.After(leaderDelay):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return s.perform(ctx, func(ctx context.Context) error {
		old := s.inst.Load()
		led := old.raft.State() == raft.Leader
		addr, leader := old.raft.LeaderWithID()
		term := old.raft.CurrentTerm()
		if err := s.restart(nil, func() { s.cfg.Heartbeat = heartbeat }); err != nil {
			return err
		}
		next := s.inst.Load()
		next.heard.Store(old.heard.Load())
		switch {
		case led && !next.volatile:
			return next.regainLead(ctx)
		case leader != "" && string(leader) != next.node && term == next.raft.CurrentTerm():
			// The leader's next heartbeat may be seconds away. Until then this node would look leaderless, and stand.
			header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader), Addr: []byte(addr)}
			return next.trans.inject(ctx, &raft.AppendEntriesRequest{RPCHeader: header, Term: term})
		}
		return nil
	})
}

// regainLead stands for election until there is a leader. Run publishes no status meanwhile, so the DC keeps its role.
func (i *instance) regainLead(ctx context.Context) error {
	for range reelectionRounds {
		if err := i.campaign(ctx, len(i.servers()) == 1); err != nil {
			return err
		}
		for timeout, waiting := time.After(reelectionWait), true; waiting; {
			if _, leader := i.raft.LeaderWithID(); leader != "" {
				return nil
			}
			select {
			case <-i.observed:
			case <-timeout:
				waiting = false
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
	return nil
}
