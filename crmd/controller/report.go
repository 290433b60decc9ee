package controller

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

// Document is the whole CIB as this node sees it: the committed configuration and the status.
func (m *Machine) Document() *cibxml.Element { return m.documents.Get() }

// DC is the name of the node that leads, "" when none is known.
func (m *Machine) DC() string { return m.role.DC() }

// Leads reports whether this node is the DC.
func (m *Machine) Leads() bool { return m.role.Leads() }

// Acting reports whether this node leads without a raft majority.
func (m *Machine) Acting() bool { return m.role.IsActing() }

// ReadOnly says why the configuration cannot be changed now, "" if it can.
func (m *Machine) ReadOnly() string { return m.role.ExplainReadOnly() }

// Committed is how far the raft log is committed, as far as this node knows. A DC tells its followers.
func (m *Machine) Committed() Progress { return Progress(m.role.Committed()) }

// Admit returns an error if another node asks this one to join while it hears an elected DC.
func (m *Machine) Admit(in api.Enlist) error { return m.role.Admit(in) }

// Takes reports whether that session of a node's crmd has joined this DC. Only then do its reports count.
func (m *Machine) Takes(node, session string) bool { return m.members.Accepts(node, session) }

// Met lists the nodes that may be running resources, for the next session of this crmd.
func (m *Machine) Met() (list []Met) {
	for _, x := range m.members.ListKnown() {
		list = append(list, Met(x))
	}
	return list
}

// ReadElectionMemory returns the input for the next session of this crmd.
func ReadElectionMemory(m *Machine) ElectionMemory { return ElectionMemory(m.role.Memory()) }

// ListLeftActive returns the nodes that may have shut down cleanly and left resources running.
func ListLeftActive(m *Machine) []string { return m.attributes.ListLeftActive() }

// Outsider reports whether no DC will hear of a request to shut this node down: it was removed, or has not joined yet.
func (m *Machine) Outsider() bool { return !m.members.RemembersAny() && m.role.IsOutsider() }

// AwaitsVote reports whether this node leads raft and a member is still to become a voter. Without this node, such a
// member could run resources but not change the configuration.
func (m *Machine) AwaitsVote() bool { return m.voters.IsVotePending() }

// CheckRemoval returns an error if a node must not be removed from the cluster, because it may be running resources.
func (m *Machine) CheckRemoval(node string) error { return m.cluster.CheckRemoval(node) }

// FenceFailures says which nodes could not be fenced, and why.
func (m *Machine) FenceFailures() map[string]string { return m.fences.Failures() }

// CountPendingFences counts the lost nodes that are about to be fenced, without those whose fence has failed.
// Only the DC knows them, so another node counts all that have left.
func (m *Machine) CountPendingFences() (count int) {
	c := m.cluster
	if !m.role.Leads() || c.Config == nil {
		return len(c.View.Departed)
	}
	for _, d := range c.View.Departed {
		if c.IsUnclean(d.Name) && !c.Options().Maintenance && !m.fences.HasFailed(d.Name) {
			count++
		}
	}
	return count
}

// RunsElsewhere reports whether a resource is active or starting on another node.
func (m *Machine) RunsElsewhere(rsc string) bool { return FindActiveElsewhere(m, m.cluster.Node)[rsc] }

// FindActiveElsewhere returns the resources that are active or starting on any node but the given one. A retry there
// would interrupt them.
func FindActiveElsewhere(m *Machine, node string) map[string]bool {
	return m.cluster.Status.FindActiveExcept(node)
}

// Attrs answers queries.
func (m *Machine) Attrs(name, node string) ([]api.AttrValue, bool) {
	return m.attributes.Store.Query(name, node)
}

// AttrsFor are the entries that this node repeats to a DC that it joins. The DC has forgotten them if its crmd has
// restarted, and an agent that sets the same value again causes no change.
func (m *Machine) AttrsFor(dc string) []attrs.Entry { return m.attributes.Store.Own(dc) }

// OwnAttrs are the attributes of this node that outlast a restart of its crmd.
func (m *Machine) OwnAttrs() []attrs.Entry { return m.attributes.Store.Own() }

// OwnRevision changes with them.
func (m *Machine) OwnRevision() uint64 { return m.attributes.Store.OwnRevision() }

// AllAttrs are the entries that a joining node needs.
func (m *Machine) AllAttrs() []attrs.Entry { return m.attributes.Store.All() }

// TicketRevision is the revision of this node's copy of the tickets, 0 if it knows of none.
func (m *Machine) TicketRevision() int64 { return m.tickets.Revision }

// Tickets returns this node's copy of the tickets.
func (m *Machine) Tickets() Tickets {
	return Tickets{Revision: m.tickets.Revision, XML: m.tickets.XML()}
}

// ThrottleOf returns a node's throttle settings, from the cluster file and the cluster options.
func (m *Machine) ThrottleOf(node string) throttle.Config { return m.limits.Settings(node) }

// Throttle shows the limits of each node, and the actions that wait because of them.
func (m *Machine) Throttle(now time.Time) api.ThrottleStatus {
	return m.limits.Describe(now, m.plans.Limits(), m.plans.Engine())
}

// State is Pacemaker's name for what the controller is doing.
func (m *Machine) State() string {
	switch dc, _ := m.role.KnownDC(); {
	case dc == "":
		return "S_PENDING"
	case !m.role.Leads():
		return "S_NOT_DC"
	case !m.members.IsSettled():
		return "S_INTEGRATION"
	case m.plans.Engine() != nil:
		return "S_TRANSITION_ENGINE"
	case m.plans.IsPlanning():
		return "S_POLICY_ENGINE"
	case m.plans.AwaitsRemoteNodes() || m.members.HasStartingMember():
		return "S_INTEGRATION"
	case m.flights.Has(func(a *inflight.Action) bool { return a.ChangesState() && m.members.Member(a.Node).IsReady() }):
		return "S_TRANSITION_ENGINE" // the last plan has no use for the result, for example in maintenance
	}
	return "S_IDLE"
}

// Status is the controller's part of the node's status.
func (m *Machine) Status() api.CRMStatus {
	c := m.cluster
	dc, isActing := m.role.KnownDC()
	s := api.CRMStatus{State: m.State(), DC: dc, DCID: c.NodeID(dc), Acting: isActing, ReadOnly: m.ReadOnly(),
		Transition: c.Transition, Voters: slices.Clone(c.Raft.Voters), ClusterEpoch: c.Raft.Epoch,
		Unreachable: make(map[string]string), Unfenced: m.FenceFailures(), RemoteProblems: m.remotes.Problems()}
	if e := m.plans.Engine(); e != nil {
		s.Pending = e.Remaining()
	}
	for _, name := range m.members.Names() {
		if x := m.members.Member(name); !x.IsReady() && x.Problem != "" {
			s.Unreachable[name] = x.Problem
		}
	}
	return s
}
