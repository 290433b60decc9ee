// Package attribute connects the transient node attributes with the controller. On the DC it writes them into the
// status section, and keeps the fail counts.
package attribute

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/cluster"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/incarnation"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// Input is an event for the machine.
type Input interface{ input() }

type (
	// Wake writes the attributes whose dampening has expired.
	Wake struct{}
	// Request is a client's change. Answer follows.
	Request struct {
		Ticket int
		Update api.AttrUpdate
	}
	// Set is a change on the cluster's behalf.
	Set struct{ Update api.AttrUpdate }
	// Received are entries from another node.
	Received struct{ Entries []attrs.Entry }
	// Joined are the entries with which a member has joined this DC.
	Joined struct {
		Node    string
		Entries []attrs.Entry
	}
	// Writer says whether this node is the DC.
	Writer struct{ Leads bool }
	// ViewChanged follows a change of the cluster's view. Without a DC, nobody else deletes a lost node's attributes
	// from this node's status, and the node may be back before there is one.
	ViewChanged struct {
		Old   api.View
		HasDC bool
	}
	// FencesLearned follows news from the fencing history.
	FencesLearned struct{}
	// Forget drops the attributes of a fenced node.
	Forget struct{ Node string }
	// End deletes the attributes of a remote node on all members. Nobody else would: it is in no view.
	End struct {
		Node string
		// IsInUse keeps the record that the node may be running resources.
		IsInUse bool
	}
	// Restore writes the attributes of a remote node, which may have been set before it had a status.
	Restore struct{ Node string }
	// Planned follows a plan that is going to be carried out.
	Planned struct {
		Unmanaged []string       // the nodes on which unmanaged resources are active
		Load      map[string]int // each node's weight in a fence race
	}
)

func (Wake) input()          {}
func (Request) input()       {}
func (Set) input()           {}
func (Received) input()      {}
func (Joined) input()        {}
func (Writer) input()        {}
func (ViewChanged) input()   {}
func (FencesLearned) input() {}
func (Forget) input()        {}
func (End) input()           {}
func (Restore) input()       {}
func (Planned) input()       {}

// Package remote asks for both as outputs.
func (End) Effect()     {}
func (Restore) Effect() {}

// Share sends entries to one node, or to all members if Node is "".
type Share struct {
	Node    string
	Entries []attrs.Entry
}

// Answer ends a Request.
type Answer struct {
	Ticket int
	Err    error
}

func (Share) Effect()  {}
func (Answer) Effect() {}

// inherited are the attributes that a node had before its corosyncd restarted. They hold if only daemons have
// restarted, and end if the node has rebooted, was fenced or has shut down. It can be back before that is confirmed,
// and before it was missed.
type inherited struct {
	incarnation api.Incarnation
	entries     []attrs.Entry
	hasEnded    bool // by a reboot or a shutdown
}

// Machine owns this node's copy of the attributes.
type Machine struct {
	// Store may be read by the controller.
	Store *attrs.Attrs

	c            *cluster.State
	incarnations *incarnation.Machine
	members      *join.Machine
	inherited    map[string]inherited // by node
	departures   map[string]departure // by node
	own          api.Incarnation      // this node's last incarnation in a view of this crmd
	out          effect.List
}

// New returns a machine without attributes.
func New(c *cluster.State, incarnations *incarnation.Machine, members *join.Machine) *Machine {
	c.AttrStore = attrs.New(c.Node)
	return &Machine{Store: c.AttrStore, c: c, incarnations: incarnations, members: members,
		inherited: make(map[string]inherited), departures: make(map[string]departure)}
}

// Step takes an input and returns what follows from it.
func (m *Machine) Step(now time.Time, in Input) []effect.Output {
	switch in := in.(type) {
	case Wake:
		m.publish(m.Store.Wake(now))
	case Request:
		var names []string
		for _, x := range m.c.View.Members {
			names = append(names, x.Name)
		}
		changes, err := m.Store.Update(now, in.Update, names)
		m.publish(changes)
		m.out.Add(Answer{in.Ticket, err})
	case Set:
		m.set(now, in.Update)
	case Received:
		m.merge(now, in.Entries)
	case Joined:
		m.merge(now, in.Entries)
		m.endStaleShutdown(now, in.Node)
		m.endStaleShutdown(now, m.c.Node) // the entries include those of the DC
	case Writer:
		if in.Leads {
			m.dropStaleStatus()
		}
		m.publish(m.Store.SetWriter(now, in.Leads))
		if in.Leads {
			m.writeMissing()
		}
	case ViewChanged:
		m.forgetDeparted(in)
		restarted := m.noteRestarts(in.Old)
		m.trackIncarnations(now)
		m.renewShutdown(now)
		m.endInherited(now)
		for _, node := range restarted {
			m.returnUnfencing(node)
		}
		m.greetNewMembers(in.Old)
	case FencesLearned:
		m.endInherited(now)
	case Forget:
		m.Store.Forget(in.Node)
	case End:
		if n := m.c.StatusOf(in.Node); n != nil {
			n.DropAttributes()
		}
		m.publish(m.Store.End(now, slices.DeleteFunc(m.Store.Of(in.Node),
			func(e attrs.Entry) bool { return in.IsInUse && e.Name == attrs.Connected })))
	case Restore:
		for _, e := range m.Store.Of(in.Node) {
			if !e.Private {
				m.write(e)
			}
		}
	case Planned:
		m.updateMarks(now, in.Unmanaged)
		m.proposeRaceWinner(now, in.Load)
	case Failed:
		m.countFailure(now, in)
	case ClearFailures:
		m.clearFailures(now, in)
	}
	return m.out.Take()
}

func (m *Machine) set(now time.Time, u api.AttrUpdate) {
	changes, err := m.Store.Update(now, u, m.members.Names())
	if err != nil {
		m.out.Warnf("attribute", u.Name, "%v", err)
		return
	}
	m.publish(changes)
}

func (m *Machine) merge(now time.Time, entries []attrs.Entry) {
	m.publish(m.Store.Merge(now, m.holdLateEntries(entries)))
	m.confirmRaceWinner(now, entries)
}

func (m *Machine) forgetDeparted(in ViewChanged) {
	for _, d := range m.c.View.Departed {
		if !in.Old.Has(d.ID) {
			continue
		}
		m.Store.Forget(d.Name)
		if n := m.c.Status.Find(status.NodeOf(d.ID, d.Name)); n != nil && !in.HasDC {
			n.DropAttributes()
		}
	}
}

// noteRestarts returns the peers that have a new incarnation. What that one has set can arrive before the view, and is
// not inherited.
func (m *Machine) noteRestarts(old api.View) (nodes []string) {
	for _, was := range old.Members {
		x := m.c.Member(was.Name)
		if x == nil || x.Name == m.c.Node || x.Incarnation == was.Incarnation {
			continue
		}
		requested, _ := m.Store.Get(attrs.Shutdown, x.Name)
		hasShutDown := requested != "" && requested != "0" && m.c.StatusOf(x.Name).State().Expected == livestatus.Down
		isNew := func(e attrs.Entry) bool { return e.Incarnation == x.Incarnation }
		m.inherited[x.Name] = inherited{was.Incarnation, slices.DeleteFunc(m.Store.Of(x.Name), isNew),
			hasShutDown || m.c.HasRebooted(was)}
		nodes = append(nodes, x.Name)
	}
	return nodes
}

// returnUnfencing sends a member that has restarted without leaving the view the record that it has dropped.
func (m *Machine) returnUnfencing(node string) {
	record := slices.DeleteFunc(m.Store.Of(node), func(e attrs.Entry) bool { return !e.IsUnfencing() })
	if len(record) > 0 {
		m.out.Add(Share{node, record})
	}
}

// endInherited deletes the attributes of ended incarnations on all nodes. The DC may be the node that was fenced, and
// have received them again.
func (m *Machine) endInherited(now time.Time) {
	for node, old := range m.inherited {
		if old.hasEnded || m.incarnations.FenceOf(node, old.incarnation) != nil {
			delete(m.inherited, node)
			m.publish(m.Store.End(now, old.entries))
		}
	}
}

// greetNewMembers resends this node's own attributes. A member that had lost this node has forgotten them, and an agent
// that sets the same value again causes no change.
func (m *Machine) greetNewMembers(old api.View) {
	own := m.Store.Own()
	for _, x := range m.c.View.Members {
		if len(own) > 0 && !old.Has(x.ID) && x.Name != m.c.Node {
			m.out.Add(Share{x.Name, own})
		}
	}
}

func (m *Machine) publish(changes []attrs.Output) {
	for _, o := range changes {
		switch o := o.(type) {
		case attrs.Broadcast:
			m.out.Add(Share{Entries: o.Entries})
		case attrs.Write:
			for _, e := range o.Values {
				m.write(e)
			}
		}
	}
}

// writeMissing does not wait for the dampening of values that a new DC's status lacks. A rule with not_defined would
// stop resources meanwhile.
func (m *Machine) writeMissing() {
	for _, e := range m.Store.All() {
		if !e.Private && !e.Deleted && m.c.StatusOf(e.Node).Attribute(e.Name) == "" {
			m.write(e)
		}
	}
}

func (m *Machine) write(e attrs.Entry) {
	n := m.c.StatusOf(e.Node)
	if n == nil {
		return
	}
	was, before, value := n.Attribute(e.Name), m.c.Status.Revision(), e.Value
	if e.Deleted {
		n.UnsetAttribute(e.Name)
		value = "no longer set"
	} else {
		n.SetAttribute(e.Set, e.Name, e.Value)
	}
	if m.c.Status.Revision() != before {
		m.out.Replan(fmt.Sprintf("Transient attribute change: %s of %s is %s", e.Name, e.Node, value))
		m.explainChange(e, was)
	}
}
