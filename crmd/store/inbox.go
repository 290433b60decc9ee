package store

import (
	"errors"
	"slices"

	"github.com/hashicorp/raft"
)

// forward passes requests from the network to raft until the instance ends. Where raft would be wrong about its own log, it
// corrects the request, or holds everything back until raft has been started anew.
func (i *instance) forward() {
	for {
		var rpc raft.RPC
		select {
		case rpc = <-i.trans.NetworkTransport.Consumer():
		case <-i.trans.done:
			return
		}
		switch cmd := rpc.Command.(type) {
		case *raft.RequestVoteRequest:
			if !i.mayVote() {
				rpc.Respond(&raft.RequestVoteResponse{RPCHeader: cmd.RPCHeader, Term: cmd.Term}, nil)
				continue
			}
		case *raft.RequestPreVoteRequest:
			if !i.mayVote() {
				rpc.Respond(&raft.RequestPreVoteResponse{RPCHeader: cmd.RPCHeader, Term: cmd.Term}, nil)
				continue
			}
		case *raft.TimeoutNowRequest:
			if i.volatile {
				rpc.Respond(nil, errVolatileVoter)
				continue
			}
		case *raft.AppendEntriesRequest:
			if i.replacesApplied(cmd.Entries) {
				rpc.Respond(nil, errReplacesApplied)
				continue
			}
			i.heard.Store(true)
			i.join(cmd)
		case *raft.InstallSnapshotRequest:
			if !i.install(rpc, cmd.LastLogIndex) {
				return
			}
			continue
		}
		select {
		case i.trans.rpcs <- rpc:
		case <-i.trans.done:
			return
		}
	}
}

// mayVote is false on a node without a log, and on a volatile one. It may be a voter that has lost its disk, and raft
// relies on the entries that it had acknowledged.
func (i *instance) mayVote() bool { return len(i.servers()) > 0 && !i.volatile }

var errReplacesApplied = errors.New("the entries conflict with those that the node has applied")

// replacesApplied reports whether raft would delete an applied entry to store these. The handshake does not rule that
// out: its hello can be old, and a deposed leader's last request is not checked.
func (i *instance) replacesApplied(entries []*raft.Log) bool {
	_, applied := i.fsm.readApplied()
	conflicts := func(e *raft.Log) bool {
		if e.Index > applied.Index {
			return false
		}
		own := i.readEntryID(e.Index)
		return own.Index != 0 && own.Term != e.Term
	}
	// After a fallback, the content can come from another log than this one.
	return slices.ContainsFunc(entries, conflicts) && i.readEntryID(applied.Index) == applied
}

// join lets entries follow directly on this node's snapshot. Raft looks for the entry before them in the log only, and a log
// that continues a snapshot from the leader does not have it any more.
func (i *instance) join(req *raft.AppendEntriesRequest) {
	if req.PrevLogEntry == 0 || req.PrevLogEntry >= i.raft.LastIndex() {
		return
	}
	if _, snapshot := i.ends(); snapshot.Index == req.PrevLogEntry && snapshot.Term == req.PrevLogTerm {
		req.PrevLogEntry, req.PrevLogTerm = 0, 0 // there is nothing left to compare
	}
}

// install lets raft install a snapshot. It returns false when the instance must take no more requests. If this node had
// entries up to the snapshot's end or beyond it, raft deletes them and goes on as if they were there: it would refuse whatever
// follows the snapshot, and could vote for a node that lacks committed entries.
func (i *instance) install(rpc raft.RPC, index uint64) bool {
	answer := make(chan raft.RPCResponse, 1)
	own := rpc
	own.RespChan = answer
	select {
	case i.trans.rpcs <- own:
	case <-i.trans.done:
		return false
	}
	select {
	case a := <-answer:
		log, _ := i.ends()
		if resp, ok := a.Response.(*raft.InstallSnapshotResponse); ok && resp.Success && log.Index >= index {
			i.outdated.Store(true)
			i.poke()
		}
		rpc.Respond(a.Response, a.Error)
	case <-i.trans.done:
	}
	return !i.outdated.Load()
}
