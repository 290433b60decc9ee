package store

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// Transfer gives the leadership to another voter, after bringing it up to date. Until then, changes are refused with
// NotLeader. Only the leader can do this.
func (s *Store) Transfer(ctx context.Context, node string) error {
	return s.member(ctx, "transfer leadership to "+node, func(i *instance, _ time.Duration) (raft.Future, error) {
		srv, ok := i.server(node)
		if !ok || srv.Suffrage != raft.Voter {
			return nil, fmt.Errorf("%s is not a voter", node)
		}
		return i.raft.LeadershipTransferToServer(srv.ID, srv.Address), nil
	})
}

// AddLearner adds a node that follows the log without a vote. Only the leader can do this.
func (s *Store) AddLearner(ctx context.Context, node string) error {
	return s.member(ctx, "add learner "+node, func(i *instance, wait time.Duration) (raft.Future, error) {
		if srv, ok := i.server(node); ok && srv.Suffrage == raft.Voter {
			return nil, fmt.Errorf("%s is already a voter", node)
		}
		return i.raft.AddNonvoter(raft.ServerID(node), raft.ServerAddress(node), 0, wait), nil
	})
}

// promoteLag is how many entries a learner may be behind when it becomes a voter.
const promoteLag = 32

// promotePoll is how often the learner's progress is checked.
const promotePoll = 20 * time.Millisecond

// behind reports whether a learner still lacks too much of the log. A node without any log gives no vote, however short the
// log is. If its vote were needed for a majority, a leader that was deposed could never be elected again.
func (i *instance) behind(learner raft.ServerID) bool {
	has := i.trans.peer(learner).last
	return has == 0 || has+promoteLag < i.raft.LastIndex()
}

// Promote gives a learner a vote as soon as it has caught up. Before that, its vote would only delay commits. Only the
// leader can do this. At most MaxVoters nodes have a vote.
func (s *Store) Promote(ctx context.Context, node string) error {
	return s.member(ctx, "promote "+node+" to voter", func(i *instance, wait time.Duration) (raft.Future, error) {
		srv, ok := i.server(node)
		if !ok {
			return nil, fmt.Errorf("%s does not replicate the raft log yet; add it as a learner first", node)
		}
		if err := i.checkSeat(srv); err != nil {
			return nil, err
		}
		for i.behind(srv.ID) {
			select {
			case <-time.After(promotePoll):
			case <-ctx.Done():
				return nil, fmt.Errorf("it has not caught up: %w", ctx.Err())
			case <-i.trans.done:
				return nil, ErrStopped
			}
			if i.raft.State() != raft.Leader {
				return nil, i.notLeader()
			}
		}
		if slices.Contains(i.gate.listVolatile(), node) {
			return nil, errVolatileVoter
		}
		s.promoting.Lock() // otherwise concurrent promotions would all find the last seat free
		defer s.promoting.Unlock()
		if err := i.checkSeat(srv); err != nil {
			return nil, err
		}
		added := i.raft.AddVoter(srv.ID, srv.Address, 0, wait)
		_ = added.Error() // the future keeps it for the caller
		return added, nil
	})
}

// checkSeat returns an error if a learner would be one voter too many.
func (i *instance) checkSeat(candidate raft.Server) error {
	voters := 0
	for _, srv := range i.servers() {
		if srv.Suffrage == raft.Voter && srv.ID != candidate.ID {
			voters++
		}
	}
	if candidate.Suffrage != raft.Voter && voters >= MaxVoters {
		return fmt.Errorf("there are already %d voters; more would not make the cluster safer", voters)
	}
	return nil
}

// Demote makes a voter a learner. Only the leader can do this.
func (s *Store) Demote(ctx context.Context, node string) error {
	return s.member(ctx, "demote voter "+node, func(i *instance, wait time.Duration) (raft.Future, error) {
		return i.raft.DemoteVoter(raft.ServerID(node), 0, wait), nil
	})
}

// Remove removes a node from the servers of the log. Only the leader can do this. It can remove itself, and then no longer
// leads.
func (s *Store) Remove(ctx context.Context, node string) error {
	return s.member(ctx, "remove "+node, func(i *instance, wait time.Duration) (raft.Future, error) {
		return i.raft.RemoveServer(raft.ServerID(node), 0, wait), nil
	})
}

// memberLimit bounds how long a change of the members waits for the one before it if the caller sets no deadline.
const memberLimit = 10 * time.Second

// member makes one change of the members. begin may block for as long as it is told. The goroutine ends when raft answers,
// at the latest when this node stops being the leader.
func (s *Store) member(ctx context.Context, what string, begin func(i *instance, wait time.Duration) (raft.Future, error)) error {
	i, err := s.running(ctx)
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	if i.raft.State() != raft.Leader {
		return fmt.Errorf("%s: %w", what, i.notLeader())
	}
	wait := memberLimit
	if deadline, ok := ctx.Deadline(); ok {
		wait = min(wait, time.Until(deadline))
	}
	result := make(chan error, 1)
	go func() {
		f, err := begin(i, max(wait, time.Millisecond))
		if err == nil {
			if err = f.Error(); err != nil {
				err = i.explain(err)
			}
		}
		result <- err
	}()
	select {
	case err = <-result:
	case <-ctx.Done():
		err = ctx.Err()
	case <-i.gone:
		err = ErrStopped
	}
	if err == nil {
		err = s.perform(ctx, func(context.Context) error { return nil }) // from now on Status shows the change
	}
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

func (i *instance) server(node string) (raft.Server, bool) {
	for _, srv := range i.servers() {
		if string(srv.ID) == node {
			return srv, true
		}
	}
	return raft.Server{}, false
}
