package service

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
)

var votequorumRoutes = map[uint32]route{
	0: {size: 20, handle: (*Session).getVoteInfo},
	1: {size: 20, handle: (*Session).setExpectedVotes, blocks: true},
	2: {size: 24, handle: (*Session).setVotes, blocks: true},
	3: {size: 28, handle: (*Session).trackVotes},
	4: {handle: (*Session).untrackVotes},
	// These are for corosync-qdevice. corosyncd is the quorum device's client itself.
	5: refuse(0), 6: refuse(0), 7: refuse(0), 8: refuse(0), 9: refuse(0),
}

const (
	stateMember, stateDead = 1, 2

	eventVoteVerdict   = 3
	eventExpectedVotes = 4
	eventVoteNodeList  = 5

	flagDeviceRegistered = 64
)

// voteFlags are the bits for the words in api.Quorum.Flags and api.Member.Device.
var voteFlags = map[string]uint32{
	"2Node": 1, "Quorate": 2, "WaitForAll": 4, "LastManStanding": 8, "AutoTieBreaker": 16, "AllowDownscale": 32,
	"Qdevice": flagDeviceRegistered, "A": 128, "V": 256, "MW": 512,
}

func (s *Server) currentView() *api.View {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.view
}

func findNode(v *api.View, id api.NodeID) *api.ConfiguredNode {
	if i := slices.IndexFunc(v.Nodes, func(n api.ConfiguredNode) bool { return n.ID == id }); i >= 0 {
		return &v.Nodes[i]
	}
	return nil
}

func (s *Session) getVoteInfo(request message) message {
	id, q := cmp.Or(api.NodeID(request.u32(16)), s.self()), &s.view.Quorum
	response := newMessage(1, 320).putNode(24, id)
	words := slices.Clone(q.Flags)
	hasDeparted := slices.ContainsFunc(s.view.Departed, func(d api.Departed) bool { return d.ID == id })
	switch member, node := s.view.Member(id), findNode(s.view, id); {
	case member != nil:
		response.put32(28, stateMember).putCount(32, member.Votes)
		words = append(words, strings.Split(member.Device, ",")...)
	case node != nil && hasDeparted:
		response.put32(28, stateDead).putCount(32, node.Votes)
	default:
		return response.withResult(errNotExist)
	}
	var flags uint32
	for _, word := range words {
		flags |= voteFlags[word]
	}
	if flags&flagDeviceRegistered != 0 {
		copy(response[60:], "Qdevice")
	}
	response.putCount(36, q.Expected).putCount(40, q.Highest).putCount(44, q.Votes).putCount(48, q.Needed)
	return response.put32(52, flags).putCount(56, q.Device.Votes)
}

func (s *Session) setExpectedVotes(request message) message {
	change := api.VotesChange{Votes: int(request.u32(16))}
	return newReply(0, s.call(s.ctx, http.MethodPost, api.PathVotes, change, nil))
}

func (s *Session) setVotes(request message) message {
	change := api.VotesChange{Votes: int(request.u32(16)), Node: cmp.Or(api.NodeID(request.u32(20)), s.self())}
	if findNode(s.currentView(), change.Node) == nil {
		return newReply(0, errNameNotFound)
	}
	return newReply(0, s.call(s.ctx, http.MethodPost, api.PathVotes, change, nil))
}

func (s *Session) trackVotes(request message) message {
	if !s.tracker.subscribed {
		s.tracker.context = request.u64(16)
	}
	return newReply(0, s.track(request.u32(24)))
}

func (s *Session) untrackVotes(message) message {
	if !s.tracker.subscribed {
		return newReply(0, errNotExist)
	}
	s.tracker.subscribed = false
	return newReply(0, ok)
}

func (s *Session) notifyVotes(withNodeList bool) {
	members := s.ring.NodeIDs()
	if withNodeList {
		list := newMessage(eventVoteNodeList, 56+4*len(members)).put64(24, s.tracker.context).putRing(32, s.ringID())
		s.conn.Notify(list.putCount(48, len(members)).putNodes(56, members), nil)
	}
	seen := slices.Clone(members)
	for _, d := range s.view.Departed {
		seen = append(seen, d.ID)
	}
	slices.Sort(seen)
	seen = slices.Compact(seen)
	verdict := newMessage(eventVoteVerdict, 48+8*len(seen)).putFlag(24, s.quorate).put64(32, s.tracker.context)
	for i, id := range seen {
		state := uint32(stateDead)
		if slices.Contains(members, id) {
			state = stateMember
		}
		verdict.putNode(48+8*i, id).put32(52+8*i, state)
	}
	s.conn.Notify(verdict.putCount(40, len(seen)), nil)
}

func (s *Server) announceExpectedVotes() {
	for _, c := range s.sessions {
		if c.service == Votequorum && c.tracker.subscribed {
			event := newMessage(eventExpectedVotes, 40).put64(24, c.tracker.context)
			c.conn.Notify(event.putCount(32, s.view.Quorum.Expected), nil)
		}
	}
}
