// Package cluster is the state that every part of the controller reads: the membership, raft, the configuration and the
// status section.
package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// State is the cluster as this node sees it.
type State struct {
	// This node. They never change.
	Node       string
	ID         api.NodeID
	UUID       string // of this crmd's transitions
	FeatureSet string

	// The controller copies these from its inputs.
	View api.View
	Raft Raft
	Now  time.Time // of the current step

	// Config is the committed configuration, with the fence repairs of an acting DC; nil until there is one. Package
	// proposal sets it.
	Config *cibxml.Element
	// Status is changed by every part on the DC, and mirrored by the other nodes.
	Status *livestatus.Section
	// AttrStore is this node's copy of the transient attributes. Package attribute sets it.
	AttrStore *attrs.Attrs
	// Transition is the number of the last transition. Package plan counts it.
	Transition int

	view     *effective.Config     // of Config; see Effective
	lastSeen map[string]api.Member // by name

	// See LogAtElection.
	termBase      api.LogPosition
	termHadLeader bool
}

// SetView replaces the view, and remembers its members.
func (s *State) SetView(v api.View) {
	if s.View = v; s.lastSeen == nil {
		s.lastSeen = make(map[string]api.Member)
	}
	for _, x := range v.Members {
		s.lastSeen[x.Name] = x
	}
}

// FindBoot returns the boot ID of the incarnation in which a node was last seen, 0 if it is unknown.
func (s *State) FindBoot(name string) uint32 {
	if _, incarnation := s.Incarnation(name); s.lastSeen[name].Incarnation == incarnation {
		return s.lastSeen[name].Boot
	}
	return 0
}

// Raft is the state of the replicated log.
type Raft struct {
	Leader           string // "" if none is known
	Term, Epoch      uint64
	Voters, Learners []string
	Volatile         []string // cannot store the log
	Last, Committed  api.LogPosition
	Started          bool
}

// SetRaft replaces the state of the log.
func (s *State) SetRaft(r Raft) {
	isNewTerm := r.Term != s.Raft.Term
	switch {
	case !s.Raft.Started:
		s.termBase = r.Last
	case isNewTerm && s.termHadLeader:
		s.termBase = s.Raft.Last
	}
	s.Raft, s.termHadLeader = r, r.Leader != "" || s.termHadLeader && !isNewTerm
}

// LogAtElection returns the end of the raft log with which this node has entered the last election, before the winner
// has replicated to it. The entry of an election that has not ended with a leader does not count.
func (s *State) LogAtElection() api.LogPosition {
	if s.Raft.Leader == "" && s.termHadLeader {
		return s.Raft.Last
	}
	return s.termBase
}

// ComparePositions orders positions in the raft log.
func ComparePositions(a, b api.LogPosition) int {
	return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.Term, b.Term), cmp.Compare(a.Index, b.Index))
}

// Member returns a node of the view, nil for any other.
func (s *State) Member(name string) *api.Member {
	if at := slices.IndexFunc(s.View.Members, func(x api.Member) bool { return x.Name == name }); at >= 0 {
		return &s.View.Members[at]
	}
	return nil
}

// Departure returns how a node has left the view, nil if this corosyncd has not seen it leave.
func (s *State) Departure(name string) *api.Departed {
	if at := slices.IndexFunc(s.View.Departed, func(d api.Departed) bool { return d.Name == name }); at >= 0 {
		return &s.View.Departed[at]
	}
	return nil
}

// Incarnation returns a node's id and the incarnation in which it was last seen, or zeros.
func (s *State) Incarnation(name string) (api.NodeID, api.Incarnation) {
	if x := s.Member(name); x != nil {
		return x.ID, x.Incarnation
	}
	if d := s.Departure(name); d != nil {
		return d.ID, d.Incarnation
	}
	return 0, 0
}

// NodeID returns the id of a node, 0 if the name is unknown.
func (s *State) NodeID(name string) api.NodeID {
	for _, n := range s.View.Nodes {
		if n.Name == name {
			return n.ID
		}
	}
	if x := s.Member(name); x != nil {
		return x.ID
	}
	return 0
}

// IsConfigured reports whether the cluster file has a node.
func (s *State) IsConfigured(name string) bool {
	return slices.ContainsFunc(s.View.Nodes, func(n api.ConfiguredNode) bool { return n.Name == name })
}

// IsVoter reports whether a node votes in raft.
func (s *State) IsVoter(name string) bool { return slices.Contains(s.Raft.Voters, name) }

// IsVolatile reports whether a node cannot store the raft log. Only the leader knows that of other nodes.
func (s *State) IsVolatile(name string) bool { return slices.Contains(s.Raft.Volatile, name) }

// VotersOutside lists the voters that are not members of a view.
func (s *State) VotersOutside(v *api.View) (names []string) {
	for _, name := range s.Raft.Voters {
		if !slices.ContainsFunc(v.Members, func(x api.Member) bool { return x.Name == name }) {
			names = append(names, name)
		}
	}
	return names
}

// HasRaftMajority reports whether more than half of the voters are members.
func (s *State) HasRaftMajority() bool { return 2*len(s.VotersOutside(&s.View)) < len(s.Raft.Voters) }

// StatusKey returns the key of a node in the status section.
func (s *State) StatusKey(name string) livestatus.Key {
	if id := s.NodeID(name); id != 0 {
		return status.NodeOf(id, name)
	}
	if n := s.Status.FindName(name); n != nil && n.Key().Name == name {
		return n.Key()
	}
	return livestatus.Key{ID: name, Name: name}
}

// StatusOf returns a node's part of the status section for reading, nil if it has none.
func (s *State) StatusOf(name string) *livestatus.Node { return s.Status.Find(s.StatusKey(name)) }

// EditStatus returns a node's part of the status section, which it adds if necessary.
func (s *State) EditStatus(name string) *livestatus.Node { return s.Status.Ensure(s.StatusKey(name)) }

// LeftCleanly reports whether a node has shut down with the DC's consent, or before it could run anything. The leave
// message says so, but an older corosyncd sends it whenever it is stopped, so a record of the node counts more.
func (s *State) LeftCleanly(d api.Departed) bool {
	st := s.Status.Find(status.NodeOf(d.ID, d.Name)).State()
	ranNothing := st.Controller != livestatus.Online && st.Expected != livestatus.Member && !s.IsMarked(d.Name)
	return d.How == api.DepartureLeft && (st.Expected == livestatus.Down || ranNothing)
}

// HasRebooted reports whether a member of an earlier view is known to have another boot ID in the present one.
func (s *State) HasRebooted(was api.Member) bool {
	x := s.Member(was.Name)
	return x != nil && was.Boot != 0 && x.Boot != 0 && x.Boot != was.Boot
}

// MarkPrefix and a node's name make the cluster-wide attribute that marks the node: a clean shutdown leaves resources
// running there. The mark is set in advance, because the node may be the last one to stop.
const MarkPrefix = "#unmanaged-"

// IsMarked reports whether a node ran unmanaged resources when its state was last known.
func (s *State) IsMarked(name string) bool {
	_, isSet := s.AttrStore.Get(MarkPrefix+name, api.ClusterScope)
	return isSet
}

// RaceWinner is the cluster-wide attribute that names the winner of a fence race between two nodes.
const RaceWinner = "#fence-race-winner"

// FindRaceWinner returns that node, "" if the nodes have not agreed on one, or are more than two.
func (s *State) FindRaceWinner() string {
	winner, _ := s.AttrStore.Get(RaceWinner, api.ClusterScope)
	if len(s.View.Nodes) != 2 || s.NodeID(winner) == 0 {
		return ""
	}
	return winner
}

// IsUnclean reports whether a cluster node that is not online may still be running resources, so that it has to be
// fenced. A node that has never joined has no entry in the configuration.
func (s *State) IsUnclean(name string) bool {
	key := s.StatusKey(name)
	n := s.Status.Find(key)
	switch st := n.State(); {
	case st.Controller == livestatus.Online || n.IsRemote() || !s.IsFencingEnabled():
		return false
	case s.Section("nodes").Find("node", key.ID) == nil:
		return false
	case st.Expected == "":
		return s.IsConfigured(name) && s.Options().StartupFencing
	default:
		return st.Expected == livestatus.Member || len(n.ListActive()) > 0
	}
}

// CheckRemoval returns an error for such a node. Without its entry, plans would take its resources for stopped.
func (s *State) CheckRemoval(name string) error {
	if !s.IsUnclean(name) {
		return nil
	}
	return &cib.Error{Code: api.CodeUnsafe, Msg: fmt.Sprintf("cannot remove %[1]s: it may still be running "+
		"resources. Fence it with `hcs stonith fence %[1]s`, or make sure that it is off and run "+
		"`hcs stonith confirm %[1]s`", name)}
}

// TransitionKey ties a result to an action of the last transition.
func (s *State) TransitionKey(a *graph.Action) lrm.Key {
	rc, _ := strconv.Atoi(a.Meta("op_target_rc"))
	return lrm.Key{Action: a.ID, Transition: s.Transition, TargetRC: lrm.RC(rc), UUID: s.UUID}
}

// Section returns a section of the committed configuration.
func (s *State) Section(name string) *cibxml.Element {
	return s.Config.Child("configuration").Child(name)
}

// Effective returns the committed configuration as it applies now.
func (s *State) Effective() *effective.Config {
	s.view = s.view.Refresh(s.Config, s.Now)
	return s.view
}

// Options returns the cluster options.
func (s *State) Options() *effective.Options { return s.Effective().Options() }

// MayRecover reports whether this partition may take resources over from another: it has quorum, or ignores its loss.
func (s *State) MayRecover() bool {
	return s.View.Quorum.Quorate || s.Options().NoQuorum == effective.QuorumIgnore
}

// IsFencingEnabled returns stonith-enabled.
func (s *State) IsFencingEnabled() bool { return s.Options().FencingEnabled }

// BootTimeout is how long a cold start waits for nodes that are still booting: dc-deadtime.
func (s *State) BootTimeout() time.Duration { return s.Options().DCDeadtime }
