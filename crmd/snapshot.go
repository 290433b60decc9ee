package crmd

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/mirror"
)

// snapshot is what the loop lets everybody read. It is immutable; next is closed when a newer one is there.
type snapshot struct {
	doc     *cibxml.Element // the whole CIB, nil before the first configuration
	status  api.CRMStatus
	dc      string // who leads, as far as this node knows
	obeys   string // the DC that has enlisted this node
	leads   bool
	acting  bool
	log     api.LogPosition // how far the configuration log is committed
	tickets int64           // revision of the tickets in doc
	// statusVersion is the DC's version of the status section in doc. That of doc mixes it with raft's epoch.
	statusVersion cib.Version
	// awaitsVote is set on the DC while a member has not become a raft voter.
	awaitsVote bool
	// pendingFences counts the lost nodes that are about to be fenced.
	pendingFences int
	leftActive    []string
	next          chan struct{}
}

// snapshots has the latest snapshot. There is none before Run.
type snapshots struct {
	latest atomic.Pointer[snapshot]
	ended  <-chan struct{} // closed when there will be no other
}

func (s *snapshots) load() *snapshot { return s.latest.Load() }

// ListLeftActive returns the nodes that may have shut down cleanly and left resources running.
func (s *snapshots) ListLeftActive() []string { return s.load().leftActive }

// doc is the CIB as this node has it now, nil before Run and until there is one.
func (s *snapshots) doc() *cibxml.Element {
	if now := s.load(); now != nil {
		return now.doc
	}
	return nil
}

// cib is the CIB with a channel that is closed when there may be a newer one.
func (s *snapshots) cib() (*cibxml.Element, <-chan struct{}) {
	now := s.load()
	return now.doc, now.next
}

// mirrored is what the other nodes copy.
func (s *snapshots) mirrored() mirror.State {
	now := s.load()
	return mirror.State{Doc: now.doc, Obeys: now.obeys, Leads: now.leads, Acting: now.acting, Log: now.log,
		Tickets: now.tickets, Next: now.next}
}

// errStopping ends requests that arrive while the daemon stops.
var errStopping = errors.New("crmd is stopping")

// await waits until the condition holds for a snapshot.
func (s *snapshots) await(ctx context.Context, limit time.Duration, ok func(*snapshot) bool) (*snapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for {
		now := s.load()
		if ok(now) {
			return now, nil
		}
		select {
		case <-now.next:
		case <-ctx.Done():
			return nil, fmt.Errorf("no result within %s: %w", limit, ctx.Err())
		case <-s.ended:
			return nil, errStopping
		}
	}
}

// lastWord is how long the answer of a node that has left may still be on its way.
const lastWord = time.Second

// whileMember is the context for a call to a node that may take any time. It ends when that incarnation of the node is no member any more, because a
// machine without power closes no connection.
func (s *snapshots) whileMember(ctx context.Context, node string) (context.Context, context.CancelFunc) {
	called := s.load().incarnation(node)
	return s.whileTrue(ctx, fmt.Errorf("%s is no longer a member", node), func(now *snapshot) bool {
		return now.status.View.Stale || called != 0 && now.incarnation(node) == called
	})
}

// whileDC is like whileMember, and also ends when the DC has a successor: a hung crmd stays a member.
func (s *snapshots) whileDC(ctx context.Context, dc string) (context.Context, context.CancelFunc) {
	ctx, cancel := s.whileTrue(ctx, fmt.Errorf("%s is no longer the DC", dc), func(now *snapshot) bool {
		return now.dc == dc || now.dc == "" || now.status.Acting // that cannot tell what became of a write
	})
	ctx, _ = s.whileMember(ctx, dc) // it ends with its parent
	return ctx, cancel
}

// whileTrue returns a context that ends shortly after the first snapshot for which a condition is false.
func (s *snapshots) whileTrue(
	ctx context.Context, cause error, holds func(*snapshot) bool,
) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	now := s.load()
	go func() {
		for ; holds(now); now = s.load() {
			select {
			case <-now.next:
			case <-ctx.Done():
				return
			}
		}
		select {
		case <-time.After(lastWord):
			cancel(cause)
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(nil) }
}

// incarnation is that of a member, 0 for any other node.
func (s *snapshot) incarnation(node string) api.Incarnation {
	for _, m := range s.status.View.Members {
		if m.Name == node {
			return m.Incarnation
		}
	}
	return 0
}
