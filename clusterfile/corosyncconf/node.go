package corosyncconf

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/export"
)

// node is one node of the cluster.
type node struct {
	section *Section
	name    string
	// old is the id that the node had with Corosync: the one in the file, or what Corosync makes of the first address. It is 0
	// when neither is known. id is the one that it gets.
	old   uint64
	id    int
	votes int
	links []string
}

// nodes finds the nodes: in nodelist, else in the member lists of Corosync 1, else in the CIB.
func (c *converter) nodes() []*node {
	list := c.all("nodelist")
	for _, k := range list.Keys {
		c.fate(list, k, Unknown, "")
	}
	var nodes []*node
	for _, s := range list.Sections {
		if s.Name != "node" {
			c.below(s, Unknown, "Corosync does not know this section")
			continue
		}
		c.dedupe(s)
		nodes = append(nodes, c.node(s))
	}
	if len(nodes) == 0 {
		nodes = c.members()
	}
	if len(nodes) == 0 {
		nodes = c.multicast()
	}
	c.sameLinks(nodes)
	c.number(nodes)
	c.fill(nodes)
	return nodes
}

func (c *converter) node(s *Section) *node {
	n := &node{section: s, votes: 1}
	rings := map[int]*Key{}
	for _, k := range s.Keys {
		ring, isRing := strings.CutPrefix(k.Name, "ring")
		ring, isAddr := strings.CutSuffix(ring, "_addr")
		number, err := strconv.Atoi(ring)
		switch {
		case isRing && isAddr && err == nil && number >= 0 && number <= 7:
			rings[number] = k
		case k.Name == "nodeid":
			n.old = uint64(c.small(s, k, 1, 1<<32-1))
		case k.Name == "quorum_votes":
			n.votes = c.small(s, k, 0, 1000)
			c.fate(s, k, Mapped, "[[node]] votes")
		case k.Name == "name":
			n.name = k.Value
			c.fate(s, k, Used, "")
		default:
			c.fate(s, k, Unknown, "Corosync only stores it for other programs")
		}
	}
	for _, sub := range s.Sections {
		c.below(sub, Unknown, "Corosync does not know this section")
	}
	var numbers []int
	for ring := range 8 {
		if k := rings[ring]; k != nil {
			a := c.address(s, k)
			if a != "" && slices.Contains(n.links, a) {
				c.fate(s, k, NoMeaning, "another link has the same address, so it adds no redundancy")
				continue
			}
			numbers = append(numbers, ring)
			if n.links = append(n.links, a); a != "" {
				c.fate(s, k, Mapped, fmt.Sprintf("[[node]] links, position %d", len(n.links)))
			} else {
				c.fate(s, k, Missing, noAddress)
			}
		}
	}
	if c.order == nil {
		c.order = numbers
	}
	switch {
	case len(n.links) == 0 && n.name != "":
		n.links = []string{""}
		c.options = append(c.options, Option{Line: s.Line, Key: s.Path + ".ring0_addr", Fate: Missing, Why: "fill in the address of " + n.name + " at [[node]] links"})
	case len(n.links) == 0:
		n.links = []string{""} // the remaining checks still run, and expect a link
		c.problem(s, nil, "has no ring0_addr")
	case n.old == 0:
		n.old = c.generated(n.links[0])
	}
	c.nameOf(n, rings[0])
	return n
}

// nameOf finds the name of a node that has none in the file. The CIB may know it, or the address is a name.
func (c *converter) nameOf(n *node, ring0 *Key) {
	if n.name == "" && n.old != 0 {
		n.name = c.src.Names[strconv.FormatUint(n.old, 10)]
	}
	if n.name == "" && ring0 != nil {
		if _, err := netip.ParseAddr(ring0.Value); err != nil {
			n.name = ring0.Value
		}
	}
	switch {
	case n.name == "" && len(c.src.Names) > 0:
		c.problem(n.section, nil,
			"has no name, and no node in the CIB has its id; add name: with the output of uname -n on that node")
	case n.name == "": // left blank
	case !clusterfile.PlainName(n.name):
		c.problem(n.section, n.section.find("name"),
			"invalid node name %q: use only letters, digits, dots, dashes and underscores", n.name)
	}
}

// number gives the nodes their ids, and reports them.
func (c *converter) number(nodes []*node) {
	old := make([]uint64, len(nodes))
	for i, n := range nodes {
		old[i] = n.old
	}
	for i, id := range export.NodeIDs(old) {
		n := nodes[i]
		n.id = id
		switch k := n.section.find("nodeid"); {
		case k != nil && n.old == uint64(id):
			c.fate(n.section, k, Mapped, "[[node]] id")
		case k != nil:
			c.fate(n.section, k, Mapped, fmt.Sprintf("[[node]] id = %d: the highest node id is 65535", id))
		case n.old == uint64(id):
			c.chosen(n, "the id of "+or(n.name, n.links[0])+" in the CIB")
		case n.old != 0:
			c.chosen(n, fmt.Sprintf("the id of %s; Corosync derived %d from its address",
				or(n.name, n.links[0]), n.old))
		case n.name == "" && (n.links[0] == "" || n.links[0] == export.Blank(i+1, 0, false)):
			c.chosen(n, "the id of a placeholder node")
		default:
			c.chosen(n, "the id of "+or(n.name, n.links[0])+", which had none")
		}
	}
}

func (c *converter) chosen(n *node, why string) {
	c.options = append(c.options, Option{Line: n.section.Line, Key: "nodelist.node.nodeid", Value: strconv.Itoa(n.id), Fate: Added, Why: why})
}

// newID is the id that the node with this one gets, and "" when there is none.
func newID(nodes []*node, old string) string {
	for _, n := range nodes {
		if n.old != 0 && strconv.FormatUint(n.old, 10) == old {
			return strconv.Itoa(n.id)
		}
	}
	return ""
}

// small reads a number.
func (c *converter) small(s *Section, k *Key, lo, hi int) int {
	n, err := strconv.Atoi(k.Value)
	if err != nil || n < lo || n > hi {
		c.problem(s, k, "is %q, must be a whole number from %d to %d", k.Value, lo, hi)
		return lo
	}
	return n
}

func (c *converter) sameLinks(nodes []*node) {
	for _, n := range nodes {
		if len(n.links) != len(nodes[0].links) {
			c.problem(n.section, nil, "has %d addresses, the first node has %d; every node must be on every link", len(n.links), len(nodes[0].links))
		}
		first := func(same func(*node) bool) *node { return nodes[slices.IndexFunc(nodes, same)] }
		if k, o := n.section.find("nodeid"), first(func(o *node) bool { return o.old == n.old }); k != nil && o != n {
			c.problem(n.section, k, "%d is already the id of the node in line %d", n.old, o.section.Line)
		}
		if o := first(func(o *node) bool { return o.name == n.name }); n.name != "" && o != n {
			c.problem(n.section, n.section.find("name"), "%q is already the name of the node in line %d",
				n.name, o.section.Line)
		}
	}
}

// nodeText writes [[node]].
func nodeText(nodes []*node) string {
	var b strings.Builder
	sorted := slices.SortedFunc(slices.Values(nodes), func(x, y *node) int { return x.id - y.id })
	for _, n := range sorted {
		quoted := make([]string, len(n.links))
		for i, l := range n.links {
			quoted[i] = export.Quote(l)
		}
		fmt.Fprintf(&b, "\n[[node]]\nname = %s\nid = %d\nlinks = [%s]\n", export.Quote(n.name), n.id, strings.Join(quoted, ", "))
		if n.votes != 1 {
			fmt.Fprintf(&b, "votes = %d\n", n.votes)
		}
	}
	return b.String()
}
