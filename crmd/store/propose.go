package store

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// maxProposals is how many changes may wait for their commit.
const maxProposals = 1024

// Results of a proposal. Others are ErrStale and ErrNoToken of package content, and the errors of the patch function.
var (
	// ErrUncertain means that it is not known whether the change is in the log, because this node lost the leadership
	// meanwhile. Read the configuration again. All changes except an unconditional Replace may simply be repeated: if they
	// are in the log already, they fail with ErrStale or change nothing.
	ErrUncertain = errors.New(
		"the raft leader changed while the change was in flight; it may or may not have been committed")
	// ErrDisk means that the leader could not write the change; the wrapped error says why. The change is not committed.
	// After an I/O error, but not after a full disk, it may later turn out to be in the log.
	ErrDisk = errors.New("the configuration cannot be written")
	// ErrBusy means that the change was refused because too many others are waiting.
	ErrBusy = errors.New("too many configuration changes are waiting")
	// ErrStopped means that the store is not running.
	ErrStopped = errors.New("the configuration store is not running")
)

// NotLeader means that only the leader can make the change. The change is not in the log.
type NotLeader struct {
	Leader string // node to ask instead, "" when there is none
	Disk   error  // why this node cannot lead, nil when its disk works
}

func (e *NotLeader) Error() string {
	text := "this node is not the raft leader"
	switch {
	case e.Leader != "":
		text += "; " + e.Leader + " does"
	case e.Disk != nil:
		text += fmt.Sprintf(" and there is no leader: %v", e.Disk)
	default:
		text += " and there is no leader: no majority of the voters is reachable"
	}
	return text
}

// Proposal is a change whose result is not known yet.
type Proposal struct {
	future raft.ApplyFuture
	once   sync.Once
	done   chan struct{}
	gone   <-chan struct{} // closed when the instance that took it has ended
	err    error           // valid when done is closed
}

func (p *Proposal) finish(err error) {
	p.once.Do(func() {
		p.err = err
		close(p.done)
	})
}

// settled reports whether the result is known.
func (p *Proposal) settled() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// Wait returns the change's result: nil when it is committed and applied on this node.
func (p *Proposal) Wait(ctx context.Context) error {
	select {
	case <-p.done:
		return p.err
	default:
	}
	select {
	case <-p.done:
		return p.err
	case <-p.gone:
		if p.settled() {
			return p.err
		}
		return ErrUncertain
	case <-ctx.Done():
		return fmt.Errorf("%w (%w)", ErrUncertain, ctx.Err())
	}
}

// Submit proposes a change without waiting for its result. The order of the calls is the order in the log. When a change
// fails, the ones after it are tried all the same; a Patch then fails with ErrStale.
func (s *Store) Submit(change content.Change) *Proposal { return s.SubmitFor("", change) }

// SubmitFor is Submit for a request that may be repeated: Made finds the change by it. "" is none.
func (s *Store) SubmitFor(request string, change content.Change) *Proposal {
	raw, err := encodeEntry(change)
	if err != nil {
		return newRefusal(err)
	}
	return s.handOver(request, raw)
}

// encodeEntry also decodes the entry, because one that cannot be read back would stop every node of the cluster.
func encodeEntry(change content.Change) ([]byte, error) {
	raw := content.Encode(change)
	if _, err := content.Decode(raw); err != nil {
		return nil, fmt.Errorf("this change cannot be written: %w", err)
	}
	return raw, nil
}

// newRefusal returns a proposal that has failed already.
func newRefusal(err error) *Proposal {
	p := &Proposal{done: make(chan struct{})}
	p.finish(err)
	return p
}

// Propose proposes a change and waits until it is committed and applied on this node. Only the leader can do this; the
// others return *NotLeader.
func (s *Store) Propose(ctx context.Context, change content.Change) error {
	return s.Submit(change).Wait(ctx)
}

// ProposeFor is Propose for a request that may be repeated, see SubmitFor.
func (s *Store) ProposeFor(ctx context.Context, request string, change content.Change) error {
	return s.SubmitFor(request, change).Wait(ctx)
}

func (s *Store) handOver(request string, raw []byte) *Proposal {
	s.order.Lock()
	defer s.order.Unlock()
	if i := s.inst.Load(); i != nil {
		return i.submit(request, raw)
	}
	return newRefusal(ErrStopped)
}
