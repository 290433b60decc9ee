package livestatus

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// Presence says whether a node is in the cluster's view (in_ccm).
type Presence string

// Controller says whether a node's crmd answers (crmd).
type Controller string

// Phase says whether a node has joined the DC (join), or is expected to (expected).
type Phase string

// The values that the controller writes. "" is unknown, and a client may have written others.
const (
	Present Presence   = "true"
	Absent  Presence   = "false"
	Online  Controller = "online"
	Offline Controller = "offline"
	Member  Phase      = "member"
	Down    Phase      = "down"
	// TimedOut is only a value of Join.
	TimedOut Phase = lrm.JoinTimedOut
)

// State is what the section says of a node itself.
type State struct {
	Presence       Presence
	Controller     Controller
	Join, Expected Phase
	Origin         string // crm-debug-origin, for people who read the XML
}

// Joined is the state of a member that follows the DC.
func Joined(origin string) State { return State{Present, Online, Member, Member, origin} }

// Lost is the state of a node that has fallen silent. It is unclean if it is still expected to be a member.
func Lost(origin string) State { return State{Absent, Offline, Down, "", origin} }

// Stopped is the state of a node that was fenced, or has shut down cleanly.
func Stopped(origin string) State { return State{Absent, Offline, Down, Down, origin} }

// IsStopped reports whether the node was fenced or has shut down cleanly, and has not been seen since.
func (s State) IsStopped() bool { return s.Presence == Absent && s.Expected == Down }

// IsLeaving reports whether the node has been told to shut down, and has neither left nor joined a DC since.
func (s State) IsLeaving() bool { return s.Controller == Online && s.Expected == Down }

// Node is the state, the transient attributes and the operation history of one node.
type Node struct {
	section *Section
	key     Key
	state   State
	// source is the element from which the node was read. It supplies what has no field here.
	source     *cibxml.Element
	attributes *cibxml.Element // transient_attributes, in which a client may have written any set or rule
	history    history
	xml        *cibxml.Element // nil after a change
	retained   *string         // the result of RetainedXML, nil after a change
}

func parseNode(s *Section, e *cibxml.Element) *Node {
	return &Node{section: s, key: Key{ID: e.ID(), Name: e.Get("uname")}, source: e, xml: e,
		attributes: e.Child("transient_attributes"), history: history{xml: e.Child("lrm")},
		state: State{Presence(e.Get("in_ccm")), Controller(e.Get("crmd")), Phase(e.Get("join")),
			Phase(e.Get("expected")), e.Get("crm-debug-origin")}}
}

func (n *Node) markChanged() {
	n.xml, n.retained = nil, nil
	n.section.markChanged()
}

// XML renders the node_state element.
func (n *Node) XML() *cibxml.Element {
	if n.xml != nil {
		return n.xml
	}
	e := &cibxml.Element{Name: n.source.Name, Attrs: slices.Clone(n.source.Attrs)}
	for _, a := range [...][2]string{{"in_ccm", string(n.state.Presence)}, {"crmd", string(n.state.Controller)},
		{"crm-debug-origin", n.state.Origin}, {"join", string(n.state.Join)}, {"expected", string(n.state.Expected)}} {
		if a[1] != "" {
			e.Set(a[0], a[1])
		}
	}
	for _, c := range []*cibxml.Element{n.history.render(n.key), n.attributes} {
		if c != nil {
			e.Append(c)
		}
	}
	for _, c := range n.source.Children {
		if c != n.source.Child("lrm") && c != n.source.Child("transient_attributes") {
			e.Append(c)
		}
	}
	n.xml, n.source = e, e
	return e
}

// Key returns the node's id and name.
func (n *Node) Key() Key { return n.key }

// State returns the node's state.
func (n *Node) State() State {
	if n == nil {
		return State{}
	}
	return n.state
}

// HasTimedOut reports whether a DC has stopped waiting for the crmd of a member that was expected to be down.
func (n *Node) HasTimedOut() bool { return n.State().Join == TimedOut }

// Update changes the fields of the state that are not empty in change.
func (n *Node) Update(change State) {
	old := n.state
	n.state = State{cmp.Or(change.Presence, old.Presence), cmp.Or(change.Controller, old.Controller),
		cmp.Or(change.Join, old.Join), cmp.Or(change.Expected, old.Expected), cmp.Or(change.Origin, old.Origin)}
	if n.state != old {
		n.markChanged()
	}
}

// MarkFenced records that the node is down, and that nothing of what it ran is left.
func (n *Node) MarkFenced() {
	n.Update(Stopped("fenced"))
	n.DropContents()
}

// MarkFencedAndBack records a fence after which the node has booted, and is pending.
func (n *Node) MarkFencedAndBack() {
	n.Update(State{Present, Offline, Down, Down, "fenced"})
	n.SetResources(nil)
}

// DropContents deletes the attributes and the operation history.
func (n *Node) DropContents() {
	if len(n.XML().Children) > 0 {
		n.source, n.attributes, n.history = n.source.WithChildren(nil), nil, history{}
		n.markChanged()
	}
}

// Attributes returns the transient attributes by name.
func (n *Node) Attributes() map[string]string {
	if n == nil {
		return nil
	}
	return cib.Values(n.attributes, "instance_attributes")
}

// Attribute returns the value of a transient attribute, "" if it is not set.
func (n *Node) Attribute(name string) string {
	if n == nil {
		return ""
	}
	value, _ := cib.Value(n.attributes, "instance_attributes", name)
	return value
}

// SetAttribute sets a transient attribute. A new one goes into the given set, "" for the default one.
func (n *Node) SetAttribute(set, name, value string) {
	sets := n.attributes
	if sets == nil {
		sets = cibxml.New("transient_attributes", "id", n.key.ID)
	}
	n.replaceAttributes(status.WithAttr(sets, n.key, set, name, value))
}

// UnsetAttribute deletes a transient attribute.
func (n *Node) UnsetAttribute(name string) {
	n.replaceAttributes(status.WithoutAttr(n.attributes, name))
}

// DropAttributes deletes all transient attributes.
func (n *Node) DropAttributes() { n.replaceAttributes(nil) }

func (n *Node) replaceAttributes(sets *cibxml.Element) {
	if sets != n.attributes {
		n.attributes = sets
		n.markChanged()
	}
}

// Resources returns the operation histories. The slice is valid until the next change.
func (n *Node) Resources() []*Resource {
	if n == nil {
		return nil
	}
	return n.history.load().resources
}

// Resource returns the operation history of a resource, nil if there is none. A nil Resource can be read.
func (n *Node) Resource(id string) *Resource {
	if n == nil {
		return nil
	}
	if at, found := n.history.load().index[id]; found {
		return n.history.resources[at]
	}
	return nil
}

// SetResource adds or replaces the operation history of a resource.
func (n *Node) SetResource(r *Resource) {
	n.history.load().put(r)
	n.markChanged()
}

// DeleteResource deletes the operation history of a resource.
func (n *Node) DeleteResource(id string) {
	if n.history.load().delete(id) {
		n.markChanged()
	}
}

// SetResources replaces all operation histories.
func (n *Node) SetResources(resources []*Resource) {
	same := func(a, b *Resource) bool { return a.xml.Equal(b.xml) }
	if n.history.render(n.key) == nil || !slices.EqualFunc(n.Resources(), resources, same) {
		n.history = history{changed: true}
		n.history.reindex(slices.Clone(resources))
		n.markChanged()
	}
}

// ListActive names the resources that may be running, without fence devices and instance numbers.
func (n *Node) ListActive() (names []string) {
	seen := make(map[string]bool)
	for _, r := range n.Resources() {
		if name := TrimInstance(r.ID()); !r.IsFenceDevice() && r.IsActive() && !seen[name] {
			names, seen[name] = append(names, name), true
		}
	}
	return names
}

// AbandonChanges counts each resource as started whose operation has no result, because the node has shut down.
func (n *Node) AbandonChanges() {
	for _, r := range slices.Clone(n.Resources()) {
		n.SetResource(abandonChange(r))
	}
}

func abandonChange(r *Resource) *Resource {
	if r.IsChanging() && !r.IsFenceDevice() {
		return r.AsStarted()
	}
	return r
}

// RetainedXML returns the histories that the scheduler needs after the node has shut down: those of the resources that
// may be running, or are locked to it. It returns "" if there are none.
func (n *Node) RetainedXML() string {
	if n.retained == nil {
		list := cibxml.New("lrm_resources")
		for _, r := range n.Resources() {
			if !r.IsFenceDevice() && r.IsActive() || r.IsLocked() {
				list.Append(r.xml)
			}
		}
		if n.retained = new(string); len(list.Children) > 0 {
			*n.retained = list.Compact()
		}
	}
	return *n.retained
}

// RestoreRetained adds the histories that RetainedXML has returned.
func (n *Node) RestoreRetained(text string) error {
	list, err := cibxml.Parse(text)
	if err != nil {
		return err
	}
	for e := range list.Tags("lrm_resource") {
		n.SetResource(abandonChange(NewResource(e)))
	}
	return nil
}
