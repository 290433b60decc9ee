package store

import (
	"context"
	"fmt"
	"math"

	"github.com/hashicorp/raft"
)

// Campaign makes this node stand for election now, because the leader is known to be gone. Call it on the survivor with the
// most recent log (Last): another node cannot win and would only delay the election. Call it on one node at a time. It
// returns when the election has begun; Status shows the result. Until a leader has spoken to this node since raft was started, it does the same
// as Stand.
func (s *Store) Campaign(ctx context.Context) error { return s.elect(ctx, false) }

// Stand is Campaign for a node that was away: another one may lead that it has not heard of. So the other voters are asked first, and there is
// no election if they have a leader.
func (s *Store) Stand(ctx context.Context) error { return s.elect(ctx, true) }

func (s *Store) elect(ctx context.Context, ask bool) error {
	i, err := s.running(ctx)
	if err != nil {
		return err
	}
	var others []raft.Server
	votes := false
	for _, srv := range i.servers() {
		switch {
		case srv.Suffrage != raft.Voter:
		case string(srv.ID) == i.node:
			votes = true
		default:
			others = append(others, srv)
		}
	}
	if !votes || i.volatile {
		return fmt.Errorf("cannot start an election on %s: the node is not a voter", i.node)
	}
	if (ask || !i.heard.Load()) && !i.wanted(ctx, others) {
		i.log.Debug("not starting a raft election: no majority would vote for this node")
		return nil
	}
	if err := i.campaign(ctx, len(others) == 0); err != nil {
		return fmt.Errorf("cannot start an election on %s: %w", i.node, err)
	}
	return nil
}

// wanted reports whether this node would have a majority: raft's voters refuse while they have a leader, and when their log is newer.
func (i *instance) wanted(ctx context.Context, others []raft.Server) bool {
	end := i.last(0)
	// The term is no reason to refuse: the node takes over a higher one when it stands.
	ask := &raft.RequestPreVoteRequest{RPCHeader: campaignRequest(i.node).RPCHeader, Term: math.MaxUint64, LastLogIndex: end.Index, LastLogTerm: end.Term}
	answers := make(chan bool, len(others))
	for _, srv := range others {
		go func() { // ends with the instance's connections at the latest
			var resp raft.RequestPreVoteResponse
			err := i.trans.RequestPreVote(srv.ID, srv.Address, ask, &resp)
			answers <- err == nil && resp.Granted
		}()
	}
	votes, needed := 1, (len(others)+1)/2+1
	for range others {
		if votes == needed {
			break
		}
		select {
		case yes := <-answers:
			if yes {
				votes++
			}
		case <-ctx.Done():
			return false
		case <-i.trans.done:
			return false
		}
	}
	return votes == needed
}

// campaign begins an election. A second one would take the lead again that the first is winning: so they are begun one
// after the other, and a candidate that is the only voter is left alone.
func (i *instance) campaign(ctx context.Context, alone bool) error {
	i.campaigning.Lock()
	defer i.campaigning.Unlock()
	switch state := i.raft.State(); {
	case state == raft.Leader, state == raft.Candidate && alone:
		return nil
	case state == raft.Candidate:
		// The node may be a candidate in an election that it is losing, and would wait for its end. A heartbeat of a later
		// term, without a sender, makes it a follower.
		heartbeat := &raft.AppendEntriesRequest{
			RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}, Term: i.raft.CurrentTerm() + 1,
		}
		if err := i.trans.inject(ctx, heartbeat); err != nil {
			return err
		}
	}
	i.log.Info("starting a raft election", "term", i.raft.CurrentTerm()+1)
	return i.trans.inject(ctx, campaignRequest(i.node))
}
