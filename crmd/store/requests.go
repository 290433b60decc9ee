package store

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// Point is a place in the log between two entries.
type Point struct {
	Epoch uint64 // cluster epoch
	Index uint64 // of the entry before it
}

func pointOf(c *content.Content) Point { return Point{c.Epoch, c.Index} }

func (p Point) before(o Point) bool {
	return cmp.Or(cmp.Compare(p.Epoch, o.Epoch), cmp.Compare(p.Index, o.Index)) < 0
}

// Point is how far this node has applied the log. Whatever is proposed from now on, on any node, comes after it.
func (s *Store) Point() Point { return pointOf(s.Content()) }

// Made tells whether a request's change has been applied here, and which version of the configuration it has led to. A change that it does not know
// may have been made all the same: see Fate.
func (s *Store) Made(request string) (version string, made bool) {
	version, made, _ = s.fsm.requests.Load().find(request, Point{})
	return version, made
}

// Fate is Made for certain, of a request that was first sent when the log was at a point. The error is ErrUncertain if this node cannot tell: it does not
// lead, or has got that part of the log as a snapshot, or too many requests have come since.
func (s *Store) Fate(ctx context.Context, request string, sent Point) (version string, made bool, err error) {
	for drained := false; ; drained = true {
		version, made, complete := s.fsm.requests.Load().find(request, sent)
		switch {
		case !made && !complete:
			return "", false, fmt.Errorf("%w (%s has no request IDs for the changes of that period)",
				ErrUncertain, s.cfg.Node)
		case made || drained:
			return version, made, nil
		}
		// This entry changes nothing. When it is committed, every earlier one is applied or will never be.
		if err := s.Propose(ctx, content.SetEpoch{Epoch: s.Epoch()}); err != nil {
			return "", false, fmt.Errorf("%w (%v)", ErrUncertain, err)
		}
	}
}

// maxRequests is how many requests are remembered: those of the last minutes at least.
const maxRequests = 1024

// requests remembers whose changes have been made. Who has lost the leader before it answered learns from the next one what became of his.
// They are in the log with the changes, but not in snapshots.
type requests struct {
	mu       sync.Mutex
	versions map[string]string // of the configuration after the change, by request
	latest   [maxRequests]remembered
	next     int
	// All requests after from are known, up to the entry with the index to.
	from Point
	to   uint64
}

type remembered struct {
	name  string
	after Point
}

func newRequests() *requests { return &requests{versions: make(map[string]string)} }

// note is told of every entry, with the content after it. name is empty if the entry has none, or has failed.
func (r *requests) note(name []byte, c *content.Content) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.to = c.Index; len(name) == 0 {
		return
	}
	oldest := &r.latest[r.next]
	if delete(r.versions, oldest.name); r.from.before(oldest.after) {
		r.from = oldest.after
	}
	*oldest = remembered{string(name), pointOf(c)}
	r.versions[oldest.name] = content.Version(c.Doc)
	r.next = (r.next + 1) % maxRequests
}

// skip is told of a content that comes from a snapshot.
func (r *requests) skip(c *content.Content) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.Index > r.to {
		r.from, r.to = pointOf(c), c.Index
	}
}

// find looks for a request. complete says that all requests after a point are known.
func (r *requests) find(name string, after Point) (version string, made, complete bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	version, made = r.versions[name]
	return version, made, !after.before(r.from)
}
