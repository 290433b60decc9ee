// Package livestatus is the status section of the CIB as the controller keeps it in memory: typed, indexed, and changed
// in place. XML is rendered on request, and shares every unchanged element with the previous rendering, which keeps
// diffs cheap. What a client has written beyond the known fields is preserved.
package livestatus

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// Key identifies a node by its corosync id or, failing that, by its name.
type Key = status.Node

// Section is the status section. Use New.
type Section struct {
	nodes []*Node
	// byID and byName have the first node with each key. They are nil until they are needed.
	byID, byName map[string]*Node
	tickets      *cibxml.Element
	// foreign is the status element with the children that the controller does not know.
	foreign  *cibxml.Element
	xml      *cibxml.Element // nil after a change
	revision uint64
}

// New returns a section without nodes.
func New() *Section { return &Section{foreign: status.Empty()} }

// Revision rises with every change.
func (s *Section) Revision() uint64 { return s.revision }

func (s *Section) markChanged() { s.xml, s.revision = nil, s.revision+1 }

// Load replaces the whole section. Operation histories are parsed when they are first used, so a node that only mirrors
// the DC never pays for that.
func (s *Section) Load(e *cibxml.Element) {
	if e == nil {
		e = status.Empty()
	}
	if e = lrm.WithoutPlanInput(e); e == s.xml {
		return
	}
	old := make(map[*cibxml.Element]*Node, len(s.nodes))
	for _, n := range s.nodes {
		old[n.xml] = n
	}
	s.byID, s.byName = nil, nil
	s.nodes, s.tickets, s.foreign = nil, nil, e.WithChildren(nil)
	for _, c := range e.Children {
		switch {
		case c.IsTag("node_state"):
			if n := old[c]; n != nil {
				s.nodes = append(s.nodes, n)
			} else {
				s.nodes = append(s.nodes, parseNode(s, c))
			}
		case c.IsTag("tickets") && s.tickets == nil:
			s.tickets = c
		default:
			s.foreign.Append(c)
		}
	}
	s.markChanged()
	s.xml = e
}

// XML renders the section. The result is immutable.
func (s *Section) XML() *cibxml.Element {
	if s.xml == nil {
		children := make([]*cibxml.Element, 0, len(s.nodes)+len(s.foreign.Children)+1)
		for _, n := range s.nodes {
			children = append(children, n.XML())
		}
		if s.tickets != nil {
			children = append(children, s.tickets)
		}
		s.xml = s.foreign.WithChildren(append(children, s.foreign.Children...))
	}
	return s.xml
}

// Nodes returns the nodes. The caller must not change the slice.
func (s *Section) Nodes() []*Node { return s.nodes }

// Find returns a node, nil if the section does not have it. A nil Node can be read.
func (s *Section) Find(k Key) *Node {
	if s.buildIndex(); s.byID[k.ID] != nil {
		return s.byID[k.ID]
	}
	return s.FindName(k.Name)
}

// FindName returns the node with a name, in any case; nil if there is none.
func (s *Section) FindName(name string) *Node {
	s.buildIndex()
	return s.byName[strings.ToLower(name)]
}

func (s *Section) buildIndex() {
	if s.byID == nil {
		s.byID, s.byName = make(map[string]*Node, len(s.nodes)), make(map[string]*Node, len(s.nodes))
		for _, n := range slices.Backward(s.nodes) {
			s.index(n)
		}
	}
}

func (s *Section) index(n *Node) { s.byID[n.key.ID], s.byName[strings.ToLower(n.key.Name)] = n, n }

// Ensure returns a node, and adds it if it is missing. Nodes are sorted by id: the order decides which clone instance
// makes way for a returning node, and the next DC has to plan as the last one did.
func (s *Section) Ensure(k Key) *Node {
	if n := s.Find(k); n != nil {
		return n
	}
	added := parseNode(s, cibxml.New("node_state", "id", k.ID, "uname", k.Name))
	if id := parseID(k); id == math.MaxUint64 {
		s.nodes = append(s.nodes, added)
	} else if at := slices.IndexFunc(s.nodes, func(n *Node) bool { return parseID(n.key) > id }); at >= 0 {
		s.nodes = slices.Insert(slices.Clone(s.nodes), at, added)
	} else {
		s.nodes = append(s.nodes, added)
	}
	s.index(added)
	s.markChanged()
	return added
}

// parseID returns a node's corosync id. A node without one sorts last.
func parseID(k Key) uint64 {
	id, err := strconv.ParseUint(k.ID, 10, 32)
	if err != nil {
		return math.MaxUint64
	}
	return id
}

// Remove deletes a node.
func (s *Section) Remove(k Key) {
	if gone := s.Find(k); gone != nil {
		s.nodes = slices.DeleteFunc(slices.Clone(s.nodes), func(n *Node) bool { return n == gone })
		s.byID, s.byName = nil, nil
		s.markChanged()
	}
}

// Tickets returns the tickets element, nil if there is none. Only clients interpret it.
func (s *Section) Tickets() *cibxml.Element { return s.tickets }

// SetTickets replaces the tickets element; nil removes it.
func (s *Section) SetTickets(e *cibxml.Element) {
	if e != s.tickets {
		s.tickets = e
		s.markChanged()
	}
}

// FindActiveExcept returns the resources that are active on any node but the given one, which may be "".
func (s *Section) FindActiveExcept(node string) map[string]bool {
	active := make(map[string]bool)
	for _, n := range s.Nodes() {
		if n.Key().Name != node {
			for _, rsc := range n.ListActive() {
				active[rsc] = true
			}
		}
	}
	return active
}
