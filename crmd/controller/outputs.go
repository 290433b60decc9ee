package controller

import (
	"errors"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/proposal"
	"github.com/holdfast-ha/holdfast/crmd/incident"
)

// Output is something that the owner of the controller has to do. Outputs are begun in order; none of them waits for the
// end of the one before.
type Output interface{ output() }

// Campaign asks raft to elect this node now, because the leader is gone. With Ask there may be one that this node has not heard of. It is not
// deposed.
type Campaign struct {
	Ask bool
	// Term is the raft term that the controller knew.
	Term uint64
}

// IsOutdated reports whether raft has a new leader that the controller has yet to be told of, as after a pause. The
// campaign must be dropped then.
func (c Campaign) IsOutdated(leader string, term uint64) bool { return leader != "" && term > c.Term }

// Transfer makes another voter raft's leader, and so the DC.
type Transfer struct{ Node string }

// AskProgress asks the members how much of the log they have.
type AskProgress struct{ Nodes []string }

// Enlist tells a node (possibly this one) to take orders from this DC. The answer is EnlistResult.
type Enlist struct {
	Node       string
	Generation api.Generation
}

// Send gives an order to a node that was enlisted in that session.
type Send struct {
	Node, Session string
	Generation    api.Generation
	Order         api.Order
	// Earlier repeats or withdraws the orders for the same resource that the node has not answered. They may have been lost.
	Earlier []api.Order
}

// Orders is what the node has to get in one request, so that the order cannot overtake an earlier one. It names
// the session, because a retry may reach a daemon that has restarted since.
func (s Send) Orders(dc string) api.Orders {
	return api.Orders{DC: dc, Generation: s.Generation, Session: s.Session,
		Orders: append(slices.Clip(s.Earlier), s.Order)}
}

// Plan runs the scheduler on a document; Planned answers.
type Plan struct {
	Run int
	Doc *cibxml.Element
	// IsFollowUp is set if the plan is going to be discarded unless Planned.IsGain is set.
	IsFollowUp bool
}

// Fence asks fenced to fence a node; FenceDone answers.
type Fence struct{ Request api.FenceRequest }

// Proven tells corosyncd that this incarnation of a node has certainly ended.
type Proven struct {
	ID          api.NodeID
	Incarnation api.Incarnation
}

// LetGo makes this node leave the cluster at once, because it was fenced but still runs. corosyncd leaves the membership
// and crmd ends. Neither of them starts again by itself, and only floating addresses are stopped. With Reset the
// machine is reset instead.
type LetGo struct{ Reset bool }

// Share sends attribute entries to all other members.
type Share struct{ Entries []attrs.Entry }

// ShareWith sends attributes to one node: all of them to a node that has just been enlisted, and only this node's own to a
// new member.
type ShareWith struct {
	Node    string
	Entries []attrs.Entry
}

// Propose asks for a new configuration, made from the old one, to be committed. The answer is Committed; the next Propose comes after it.
type Propose struct {
	ID       int
	Old, New *cibxml.Element
	With     any    // of the CIBCommand
	Request  string // of the CIBCommand, "" for a change that the cluster makes itself
}

// ProposeGroup is several Propose, each based on the one before, and none with a With. A Committed follows for each, in
// order. One must not take effect unless all before it have. See Config.MaxGroup.
type ProposeGroup struct{ Proposals []Propose }

// Recover starts raft anew with this node alone, because every missing voter is proven to be dead.
type Recover struct {
	Reason string
	// Forced says that this node may lack writes of nodes that were given up, and that its log must outrank theirs.
	Forced bool
}

// DemoteVoter makes a voter a learner, because it cannot store the raft log.
type DemoteVoter struct{ Node string }

// Provisional is a change of fence devices that an acting DC has put into effect without raft. The controller commits
// it when it can, but forgets it if it resigns first. So its owner has to keep it, and submit it again.
type Provisional struct {
	Request       string // of the CIBCommand
	Before, After string // digests of the fencing configuration
	Patch         string
}

// AddVoter gives a node a vote in raft once it has the log.
type AddVoter struct{ Node string }

// AddLearner makes a node follow the raft log without a vote, because the cluster has enough voters.
type AddLearner struct{ Node string }

// RemoveVoter takes a node out of raft.
type RemoveVoter struct{ Node string }

// Answer ends a client's request.
type Answer struct {
	Ticket int
	// Write answers a CIBCommand, Cleanup a Cleanup.
	Write   api.CIBReply
	Cleanup *api.CleanupReply
	// Value has the same without a type: the version that a write has committed, or else its cib.Result, or an
	// api.CleanupReply.
	Value any
	Err   error
	// IsStatusOnly marks a write to the status section that raft has not replicated.
	IsStatusOnly bool
}

// ErrNotDC is the answer to a request that came when this node had just ceased to be the DC. Nothing was done.
var ErrNotDC = proposal.ErrNotDC

var errHistoriesPending = errors.New("a node has not yet reported its resources to the DC; try again")

// Temporary is a refusal that ends in a moment. Nothing was done, so the command may be retried.
type Temporary struct{ Err error }

func (t Temporary) Error() string { return t.Err.Error() }

func (t Temporary) Unwrap() error { return t.Err }

// Blocked is a refusal that ends when a fence succeeds or raft elects a leader. Nothing was done.
type Blocked struct{ Err error }

func (b Blocked) Error() string { return b.Err.Error() }

func (b Blocked) Unwrap() error { return b.Err }

// Note is an event for the log and the timeline that people read.
type Note struct {
	Kind, Subject, Text string
	// Loud notes are logged as warnings.
	Loud bool
}

// Happened is an event that belongs to an incident.
type Happened struct{ Event incident.Event }

func (Campaign) output()     {}
func (Transfer) output()     {}
func (AskProgress) output()  {}
func (Enlist) output()       {}
func (Send) output()         {}
func (Plan) output()         {}
func (Fence) output()        {}
func (Proven) output()       {}
func (LetGo) output()        {}
func (Share) output()        {}
func (ShareWith) output()    {}
func (Propose) output()      {}
func (ProposeGroup) output() {}
func (Recover) output()      {}
func (AddVoter) output()     {}
func (AddLearner) output()   {}
func (RemoveVoter) output()  {}
func (Answer) output()       {}
func (DemoteVoter) output()  {}
func (Provisional) output()  {}
func (Note) output()         {}
func (Happened) output()     {}
