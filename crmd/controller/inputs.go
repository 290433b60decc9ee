// Package controller decides what a node does in the cluster: whether it leads, whom it enlists, when the
// scheduler runs, and how its plan is carried out.
package controller

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/sched/graph"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

// Input is an event that the controller reacts to.
type Input interface{ input() }

// ViewChanged is a new view of corosyncd.
type ViewChanged struct{ View api.View }

// RaftState is what the store knows about raft.
type RaftState struct {
	Leader string // node name, "" when none is known
	Term   uint64
	Voters []string
	// Learners follow the log without a vote.
	Learners []string
	Epoch    uint64 // cluster epoch
	Last     Progress
	// Committed is how far the log is certainly committed, on its leader; zero on the others.
	Committed Progress
	Started   bool // false while the store has no configuration yet, on a machine that is just joining
	// Volatile are the nodes that cannot store the log, as far as this node knows.
	Volatile []string
}

// Progress says how much of the log a node has. Of several survivors, the one with the most becomes the leader.
type Progress struct {
	Epoch uint64 `json:"epoch"`
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

// RaftChanged is a change of raft's state.
type RaftChanged struct{ State RaftState }

// PeerProgress answers AskProgress.
type PeerProgress struct {
	Node     string
	Progress Progress
	Volatile bool        // the node cannot store the log
	Applied  cib.Version // of the node's configuration; zero from an older version
}

// GivenUp says that an administrator accepts the loss of the writes that only these absent nodes have.
type GivenUp struct{ Nodes []string }

// ConfigChanged is a newly committed configuration: a <cib> without status.
type ConfigChanged struct{ Doc *cibxml.Element }

// Mirrored is the DC's status section, as a follower received it.
type Mirrored struct {
	DC         string
	Status     *cibxml.Element
	NumUpdates int
	Acting     bool
	Committed  Progress // see Machine.Committed; zero from an older version
	Tickets    int64    // revision of the tickets; zero from an older version
}

// Met is an incarnation of a node that may be running resources.
type Met struct {
	Node        string          `json:"node"`
	Incarnation api.Incarnation `json:"incarnation"`
	// LeftActive has the histories of the resources that a clean shutdown has left running or locked, as XML.
	LeftActive string `json:"left_active,omitempty"`
	// TimedOut marks a member whose crmd has not joined in time. An older version takes it for one that was online.
	TimedOut bool `json:"timed_out,omitempty"`
}

// DownReport lists the absent nodes that a member knows to be fenced or shut down cleanly.
type DownReport struct {
	Nodes []string `json:"nodes,omitempty"`
	// Log is the end of the member's raft log before the DC's election.
	Log api.LogPosition `json:"log"`
}

// Remembered are the members that this node knew to be online before its crmd restarted. A DC without the status must
// hear from all of them before it starts anything.
type Remembered struct{ Met []Met }

// ElectionMemory tells a restarted crmd that it is not in a cold start, and whether its raft log is complete.
type ElectionMemory struct {
	Incarnation api.Incarnation `json:"incarnation"`
	Complete    api.LogPosition `json:"complete,omitzero"`
}

// Tickets is a node's copy of the tickets in the status section. As an input, it is this node's from before its crmd
// restarted.
type Tickets struct {
	// Revision orders the copies: the higher one is newer.
	Revision int64  `json:"revision"`
	XML      string `json:"xml,omitempty"` // "" when the element was deleted
}

// EnlistResult is a node's answer to Enlist.
type EnlistResult struct {
	Node   string
	Answer api.Enlisted
	// Attributes are what the node repeats to this one (AttrsFor).
	Attributes []attrs.Entry
	Met        []Met
	Tickets    Tickets
	Down       DownReport
	// LacksRemoteNodes marks a version that does not know remote nodes.
	LacksRemoteNodes bool
	Err              error
	// IsRefusal says that Err is the answer of the node's crmd, and no failure to reach it.
	IsRefusal bool
	// IsTimeout says that the request got no answer in time.
	IsTimeout bool
}

// NodeReported contains updates from an enlisted node.
type NodeReported struct{ Updates api.Updates }

// CRMGone says that the connection with a node's crmd has broken, or that this crmd refuses orders.
type CRMGone struct{ Node, Session, Reason string }

// Enticed says that this node obeys another DC now. If it still leads itself, it gets no results from its own node any more. Of other
// members a DC learns that when their mirrors end.
func Enticed(node, dc string) CRMGone {
	return CRMGone{Node: node, Reason: "it follows the DC " + dc}
}

// Planned is the scheduler's answer to Plan.
type Planned struct {
	Run   int
	Graph *graph.Graph
	// Load is how much each node runs, and more for a node that a fencing delay protects. When the cluster is cut into
	// equal halves, it decides which one fences first.
	// It is nil if more than two members are online and none is unclean.
	Load map[string]int
	Err  error
	// Source names the file with the input of this run, "" when it was not kept.
	Source string
	// Changes lists what the plan does with resources, for the incident.
	Changes []incident.Change
	// Duplicates are the resources that are active on more nodes than allowed.
	Duplicates []incident.MultiplyActive
	// FenceReasons say why the plan fences each node.
	FenceReasons map[string]string
	// RemoteNodes are the remote and guest nodes.
	RemoteNodes []RemoteNode
	// LeaseSteps say by ticket what a remote node has to do when that is lost.
	LeaseSteps map[string][]api.LeaseStep
	Relations  Relations
	// Unmanaged are the cluster nodes on which unmanaged resources are active.
	Unmanaged []string
	// LeavesInactive is set if a start or promotion that the configuration asks for is still missing after the plan.
	LeavesInactive bool
	// IsGain is set if the plan probes something, or has more starts and promotions than stops and demotions.
	IsGain bool
}

// Relations say which of a plan's decisions depend on the state of which resources, so that only those wait for a probe.
type Relations struct {
	// Components has the same value for resources that constraints connect. Its keys have no instance numbers.
	Components map[string]string
	// Rebalanced are the components with a move that only evens out the load. It depends on all resources.
	Rebalanced map[string]bool
	// Forced are the stops and demotions that depend on no other resource, such as those for a failure or a standby.
	Forced []*graph.Action
	// Migratable are the stops that move a healthy resource which allows live migration.
	Migratable []*graph.Action
	// BeforeSwitchover are the starts for which the plan leaves out a switchover. Each result needs a new plan.
	BeforeSwitchover []*graph.Action
	// HasDependents are the resources whose stop or demotion is ordered after an action of another resource.
	HasDependents map[string]bool
	// Reaches reports whether a component may have a resource on a remote node. nil means that every one may.
	Reaches func(component, node string) bool
}

// FenceDone is the outcome of Fence.
type FenceDone struct {
	ID     string
	Result api.FenceResult
	// IsFencedDown says that this node's fenced has not answered, although it had the time to restart.
	IsFencedDown bool
}

// FenceHappened is a fencing that another client asked for.
type FenceHappened struct{ Event api.FenceEvent }

// FenceHistory is fenced's list of past fences. It includes those that happened while this crmd was not connected.
type FenceHistory struct{ Events []api.FenceEvent }

// AttrRequest is a client's change of a transient attribute; Answer{Ticket} follows.
type AttrRequest struct {
	Ticket int
	Update api.AttrUpdate
}

// AttrReceived are attribute entries of another node.
type AttrReceived struct{ Entries []attrs.Entry }

// CIBCommand is a client's write to the CIB. Only the DC accepts it. Answer{Ticket} follows, with the version that the
// write has produced.
type CIBCommand struct {
	Ticket  int
	Command cib.Command
	// With is passed on in Propose: something that must be committed in one step with the write, or nil.
	With any
	// Request is passed on in Propose: it tells this write from all others.
	Request string
}

// Committed is the outcome of Propose.
type Committed struct {
	ID  int
	Err error
}

// Cleanup deletes operation history; Answer{Ticket} follows.
type Cleanup struct {
	Ticket  int
	Request api.CleanupRequest
}

// ThrottleChanged contains the throttle settings of the cluster file. Cluster options override parts of them.
type ThrottleChanged struct {
	All   throttle.Config
	Nodes map[string]throttle.Config // the complete settings of each node that has its own
}

// Wake says that time has passed and nothing else happened.
type Wake struct{}

func (ViewChanged) input()     {}
func (RaftChanged) input()     {}
func (PeerProgress) input()    {}
func (ConfigChanged) input()   {}
func (Mirrored) input()        {}
func (Tickets) input()         {}
func (Remembered) input()      {}
func (ElectionMemory) input()  {}
func (EnlistResult) input()    {}
func (NodeReported) input()    {}
func (CRMGone) input()         {}
func (Planned) input()         {}
func (FenceDone) input()       {}
func (FenceHappened) input()   {}
func (FenceHistory) input()    {}
func (AttrRequest) input()     {}
func (AttrReceived) input()    {}
func (CIBCommand) input()      {}
func (Committed) input()       {}
func (Cleanup) input()         {}
func (ThrottleChanged) input() {}
func (GivenUp) input()         {}
func (Wake) input()            {}
