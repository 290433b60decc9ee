// Package proposal takes the writes to the CIB on the DC. Each is validated on top of those before it, and answered
// when raft has committed it.
//
// Raft knows a patch's base only by its version. If a patch were submitted before its base is committed, another
// configuration could get that version first. So writes that arrive during a commit wait, and then go as one group,
// which the store submits under a guard.
package proposal

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/document"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/election"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/incarnation"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/voters"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// MaxQueued is how many writes may wait for raft.
const MaxQueued = 1024

// Temporary is a refusal that ends in a moment. Nothing was done, so the write may be retried.
type Temporary struct{ Err error }

func (t Temporary) Error() string { return t.Err.Error() }

// Refusals. With each of them, nothing was done.
var (
	ErrNotDC = errors.New("this node is no longer the DC; try again")
	ErrBusy  = fmt.Errorf("the change was not made: %d other changes are already queued for the raft log",
		MaxQueued)
	errBaseLost    = Temporary{errors.New("the change was not made, because an earlier one failed; try again")}
	errNotJoined   = Temporary{errors.New("the status was not changed, because nodes are joining the DC; try again")}
	errModeChanged = Temporary{errors.New(
		"the change was not made, because raft lost or regained its majority; try again")}
)

// Input is an event for the machine.
type Input interface{ input() }

type (
	// Write is a client's command. Answer follows.
	Write struct {
		Ticket  int
		Command cib.Command
		// Request is its ID. With is committed together with it; only crmd interprets that.
		Request string
		With    any
	}
	// Committed is the result of a proposal. Those of a group come in order.
	Committed struct {
		ID  int
		Err error
	}
	// ConfigChanged is a newly committed configuration.
	ConfigChanged struct{ Doc *cibxml.Element }
	// Maintain writes what the cluster itself keeps in the configuration, if something is missing.
	Maintain struct{}
	// RoleChanged says that this node has become the DC, or ceased to be it.
	RoleChanged struct{}
	// ModeChanged says that the DC has gained or lost its raft majority.
	ModeChanged struct{}
)

func (Write) input()         {}
func (Committed) input()     {}
func (ConfigChanged) input() {}
func (Maintain) input()      {}
func (RoleChanged) input()   {}
func (ModeChanged) input()   {}

// Proposal is a change from one configuration to the next.
type Proposal struct {
	ID       int
	Old, New *cibxml.Element
	With     any
	Request  string
}

// Submit asks for proposals to be committed. Each is based on the one before.
type Submit struct{ Group []Proposal }

// Answer ends a Write.
type Answer struct {
	Ticket int
	// Version is that of the configuration that a write has proposed. Result is set for a write that proposed none.
	Version string
	Result  *cib.Result
	Err     error
	// IsStatusOnly marks a write to the status section that raft has not replicated.
	IsStatusOnly bool
}

func (Submit) Effect() {}
func (Answer) Effect() {}

// queued is a proposal without a result.
type queued struct {
	Proposal
	ticket int // 0 for the cluster's own write
	// dependents are answers that hold only if it is committed: refusals, and writes that change nothing.
	dependents []Answer
}

// Parts are the other parts of the controller that the machine reads.
type Parts struct {
	Cluster      *cluster.State
	Role         *election.Machine
	Incarnations *incarnation.Machine
	Members      *join.Machine
	Voters       *voters.Machine
	Documents    *document.Assembler
}

// Config has the machine's settings.
type Config struct {
	// MaxGroup is how many proposals a Submit may have; at least 1.
	MaxGroup int
	// Retry is the pause after the cluster's own write has failed.
	Retry time.Duration
	// Version and Watchdog are for the properties dc-version and have-watchdog.
	Version  string
	Watchdog bool
}

// Machine is the queue of writes.
type Machine struct {
	parts Parts
	cfg   Config
	out   effect.List

	committed *cibxml.Element
	repairs   []Proposal      // provisional ones, which raft has not seen
	head      *cibxml.Element // the configuration once all proposals are committed
	queue     []queued
	submitted int // how many at the front of the queue raft has
	lastID    int
	deferred  []statusPatch // in the order of the versions that they wait for
	own       ownWrite
}

// New returns an empty queue.
func New(parts Parts, cfg Config) *Machine { return &Machine{parts: parts, cfg: cfg} }

// Step takes an input and returns what follows from it.
func (m *Machine) Step(now time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case Write:
		m.write(now, in)
	case Committed:
		m.takeResult(now, in)
	case ConfigChanged:
		m.takeConfig(in.Doc)
	case Maintain:
		m.maintain(now)
	case RoleChanged:
		m.dropRepairs()
		m.withdraw(ErrNotDC)
		m.deferred = nil
	case ModeChanged:
		m.withdraw(errModeChanged)
		m.commitRepairs()
	}
	return m.out.Take()
}

// Deadline is when Step needs a Maintain, zero for never.
func (m *Machine) Deadline() time.Time { return deadline.Earliest(m.own.retryAt, m.own.dueAt) }

// Head returns the configuration as it will be once all proposals are committed.
func (m *Machine) Head() *cibxml.Element { return m.head }

// ListQueued returns the IDs of the proposals without a result.
func (m *Machine) ListQueued() (ids []int) {
	for _, q := range m.queue {
		ids = append(ids, q.ID)
	}
	return ids
}

func (m *Machine) propose(doc *cibxml.Element, w Write) {
	m.lastID++
	p := Proposal{ID: m.lastID, Old: m.head, New: document.Stored(doc), With: w.With, Request: w.Request}
	m.queue, m.head = append(m.queue, queued{Proposal: p, ticket: w.Ticket}), p.New
	m.submit()
}

// submit hands raft the next group, once it has finished the last. What has more than a patch goes alone.
func (m *Machine) submit() {
	if m.submitted > 0 || len(m.queue) == 0 {
		return
	}
	group := []Proposal{m.queue[0].Proposal}
	for _, q := range m.queue[1:] {
		if last := group[len(group)-1]; len(group) >= m.cfg.MaxGroup || q.Old != last.New || q.With != nil ||
			last.With != nil {
			break
		}
		group = append(group, q.Proposal)
	}
	m.submitted = len(group)
	m.out.Add(Submit{group})
}

// answerLater answers a write that is refused or changes nothing. That may follow from a change that can still be lost,
// so the answer waits for it.
func (m *Machine) answerLater(a Answer) {
	switch last := len(m.queue) - 1; {
	case last < 0:
		m.out.Add(a)
	case m.queue[last].New != m.head: // it was validated without a change that may be committed already
		m.out.Add(Answer{Ticket: a.Ticket, Err: errModeChanged})
	default:
		m.queue[last].dependents = append(m.queue[last].dependents, a)
	}
}

func (m *Machine) takeResult(now time.Time, in Committed) {
	if m.submitted == 0 || m.queue[0].ID != in.ID {
		return
	}
	q := m.queue[0]
	m.answer(q, in.Err)
	if in.Err != nil {
		m.dropRepairs()
		m.withdraw(errBaseLost)
		m.deferred = nil
		if q.ticket == 0 {
			m.own.retryAt = now.Add(m.cfg.Retry)
			m.out.Warnf("configuration", m.parts.Cluster.Node,
				"cannot write the CIB entries that the cluster maintains: %v", in.Err)
		}
	}
	m.queue, m.submitted = slices.Delete(m.queue, 0, 1), m.submitted-1
	m.submit()
}

// withdraw goes back to the committed configuration. Only what raft already has may still be committed.
func (m *Machine) withdraw(why error) {
	m.head, m.own.last = m.committed, ""
	if m.submitted == 0 {
		return
	}
	for _, q := range m.queue[m.submitted:] {
		m.answer(q, why)
	}
	m.queue = slices.Delete(m.queue, m.submitted, len(m.queue))
	last := cib.VersionOf(m.queue[m.submitted-1].New)
	m.deferred = slices.DeleteFunc(m.deferred, func(p statusPatch) bool { return p.version.Compare(last) > 0 })
}

// answer ends all writes that wait for a proposal.
func (m *Machine) answer(q queued, err error) {
	for _, a := range q.dependents {
		if err != nil {
			a = Answer{Ticket: a.Ticket, Err: err}
		}
		m.out.Add(a)
	}
	if q.ticket != 0 {
		m.out.Add(Answer{Ticket: q.ticket, Version: cib.VersionOf(q.New).String(), Err: err})
	}
}
