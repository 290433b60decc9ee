package cluster

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// fill leaves no room for the log on a node's disk for a while, and has something written meanwhile.
func (n *node) fill(last time.Duration) {
	c := n.c
	c.note("%s: its disk is full", n.name)
	c.lasts(last)
	n.full = true
	c.admin.mark()
	c.net.At(last, func() { n.full = false })
}

// abdicates gives the lead to the voter with the most recent log if this node's disk is full.
func (r *raft) abdicates() bool {
	if !r.n.full {
		return false
	}
	others := r.disk.servers().without(r.n.name).voters
	r.follow(r.disk.term, "")
	if len(others) > 0 {
		next := slices.MaxFunc(others, func(a, b string) int { return r.has[a] - r.has[b] })
		callRaft(r, next, func(o *raft, reply func(struct{}, error)) {
			o.acceptTransfer()
			reply(struct{}{}, nil)
		}, func(struct{}, error) {})
	}
	return true
}

// tear has a node lose its power in the middle of the next write to its log. From now on each loss of power also takes what was not flushed.
func (n *node) tear() {
	n.tears, n.caches = true, true
	n.c.admin.mark()
}

// torn reports whether a write to the log ends with a loss of power. The log then has the write or not, and nobody is told.
func (n *node) torn(write func()) bool {
	if !n.tears {
		return false
	}
	n.tears = false
	if n.c.rng.IntN(2) == 0 {
		write()
	}
	n.cut("an accident in the middle of a write")
	return true
}

// loseCache takes back what the daemons do not wait for the disk to have: how much of the log is committed, and the latest fences.
// The beginning of an epoch stays, because it is in a snapshot.
func (n *node) loseCache() {
	d := &n.disk
	for range n.c.rng.IntN(8) {
		if d.committed <= 1 || !d.entries[d.committed-1].inEpochOf(d.entries[d.committed-2]) {
			break
		}
		d.committed--
	}
	history := n.fences.history
	n.fences.history = history[:max(0, len(history)-n.c.rng.IntN(3))]
}

// inEpochOf reports whether an entry has left the epoch as it was, and is not the first configuration.
func (e *entry) inEpochOf(before *entry) bool {
	epoch := func(c *content.Content) uint64 {
		if c == nil || c.Doc == nil {
			return 0
		}
		return c.Epoch
	}
	return epoch(before.after) != 0 && epoch(before.after) == epoch(e.after)
}
