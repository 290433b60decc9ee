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
	nodes   []*Node
	tickets *cibxml.Element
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
	old := s.nodes
	s.nodes, s.tickets, s.foreign = nil, nil, e.WithChildren(nil)
	for _, c := range e.Children {
		switch {
		case c.IsTag("node_state"):
			if at := slices.IndexFunc(old, func(n *Node) bool { return n.xml == c }); at >= 0 {
				s.nodes = append(s.nodes, old[at])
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
	at := slices.IndexFunc(s.nodes, func(n *Node) bool { return n.key.ID == k.ID })
	if at < 0 {
		at = slices.IndexFunc(s.nodes, func(n *Node) bool { return strings.EqualFold(n.key.Name, k.Name) })
	}
	if at < 0 {
		return nil
	}
	return s.nodes[at]
}

// Ensure returns a node, and adds it if it is missing. Nodes are sorted by id: the order decides which clone instance
// makes way for a returning node, and the next DC has to plan as the last one did.
func (s *Section) Ensure(k Key) *Node {
	if n := s.Find(k); n != nil {
		return n
	}
	added := parseNode(s, cibxml.New("node_state", "id", k.ID, "uname", k.Name))
	at := slices.IndexFunc(s.nodes, func(n *Node) bool { return parseID(n.key) > parseID(k) })
	if at < 0 {
		at = len(s.nodes)
	}
	s.nodes = slices.Insert(slices.Clone(s.nodes), at, added)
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
