package store

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// repeatAfter is when a peer is told the same again. Raft itself would repeat it after each commitInterval.
// Heartbeats are not held back.
const repeatAfter = 5 * time.Second

// said is what a request without entries says: the end of the log, and how far it is committed.
type said struct{ term, last, lastTerm, committed uint64 }

// news holds back requests that tell a peer what it has confirmed already.
type news struct {
	mu      sync.Mutex
	stored  uint64 // the last entry of this node's log that was written
	term    uint64 // of that entry
	known   map[raft.ServerID]said
	changed chan struct{} // closed when there may be something new
}

func newNews() *news { return &news{known: make(map[raft.ServerID]said), changed: make(chan struct{})} }

// stir lets the requests go that are held back. The caller holds mu.
func (n *news) stir() {
	close(n.changed)
	n.changed = make(chan struct{})
}

// wait returns when the request tells the peer something new, or after a while; false when this node does not lead any more. A request is not held
// back while some entry is not committed: it will be in a moment.
func (n *news) wait(id raft.ServerID, s said, done <-chan struct{}) bool {
	n.mu.Lock()
	changed, old := n.changed, n.known[id] == s && s.committed >= s.last && n.stored <= s.last
	n.mu.Unlock()
	if !old {
		return true
	}
	limit := time.NewTimer(repeatAfter)
	defer limit.Stop()
	select {
	case <-changed:
	case <-limit.C:
	case <-done:
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.term <= s.term
}

// answered notes what a peer has confirmed; nothing when it refused or did not answer.
func (n *news) answered(id raft.ServerID, s said) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.known[id] = s
}

// doubt is called when a heartbeat shows that a peer's log may not be what it was.
func (n *news) doubt(id raft.ServerID, last uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if s, ok := n.known[id]; ok && s.last != last {
		delete(n.known, id)
		n.stir()
	}
}

// newsLog is raft's log, which tells of new entries.
type newsLog struct {
	*raft.LogCache
	news *news
}

func (l newsLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

func (l newsLog) StoreLogs(entries []*raft.Log) error {
	if err := l.LogCache.StoreLogs(entries); err != nil || len(entries) == 0 {
		return err
	}
	l.news.mu.Lock()
	defer l.news.mu.Unlock()
	last := entries[len(entries)-1]
	l.news.stored, l.news.term = last.Index, last.Term
	l.news.stir()
	return nil
}
