package corosyncconf

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/export"
)

// generated is the id that Corosync makes of the first address of a node that has none: the IPv4 address as a number. For IPv6 it
// makes none, and the result is 0.
func (c *converter) generated(address string) uint64 {
	a, err := netip.ParseAddr(address)
	if err != nil || !a.Is4() {
		return 0
	}
	b := a.As4()
	id := binary.BigEndian.Uint32(b[:])
	if k := c.all("totem").find("clear_node_high_bit"); k != nil && k.Value == "yes" {
		id &^= 1 << 31
	}
	return uint64(id)
}

// members reads the nodes from totem.interface.member. Corosync 1 had them there with the transport udpu, in a list for each ring.
func (c *converter) members() []*node {
	var nodes []*node
	defer func() { c.listed = len(nodes) > 0 }()
	for ring, link := range links(c.all("totem")) {
		at := 0
		for _, s := range link.Sections {
			k := s.find("memberaddr")
			if s.Name != "member" || k == nil {
				continue
			}
			if ring == 0 {
				nodes = append(nodes, &node{section: s, votes: 1})
			}
			if at < len(nodes) {
				a := c.address(s, k)
				if a == "" {
					c.fate(s, k, Missing, noAddress)
				}
				nodes[at].links = append(nodes[at].links, a)
			} else {
				c.problem(s, k,
					"exceeds the number of members of the first ring; write a nodelist with the addresses of each node")
			}
			at++
		}
	}
	for _, n := range nodes {
		n.old = c.generated(n.links[0])
		c.nameOf(n, n.section.find("memberaddr"))
	}
	return nodes
}

// multicast makes the nodes of those in the CIB, because a cluster whose nodes find each other by multicast lists them nowhere
// else. Where Corosync made their ids, these are the addresses on the first ring. Other addresses are left blank.
func (c *converter) multicast() []*node {
	rings := links(c.all("totem"))
	if len(rings) == 0 {
		c.problems = append(c.problems, clusterfile.Problem{File: c.src.Name, Line: c.all("nodelist").Line, Key: "nodelist",
			Message: "has no node, and there is no totem.interface for multicast discovery"})
		return nil
	}
	var nodes []*node
	known := len(c.src.Names) > 0
	if !known {
		nodes = c.unknownNodes(rings[0])
	}
	for id, name := range c.src.Names {
		n := &node{section: rings[0], name: name, votes: 1, old: export.NumericID(id)}
		a := c.addressOf(n.old, rings[0])
		n.links = []string{a}
		known = known && a != ""
		nodes = append(nodes, n)
	}
	slices.SortFunc(nodes, func(a, b *node) int { return cmp.Or(cmp.Compare(a.old, b.old), strings.Compare(a.name, b.name)) })
	for ring, s := range rings {
		if ring == 0 && known {
			continue
		}
		c.missing(s)
		for i, n := range nodes {
			n.links = append(n.links[:min(ring, len(n.links))], export.Blank(i+1, ring, false))
		}
	}
	return nodes
}

// mostBlank is for how many nodes a file gets empty places.
const mostBlank = 32

// unknownNodes are places for the nodes of a cluster of which there is no CIB: one for each expected vote, or two.
func (c *converter) unknownNodes(ring *Section) []*node {
	count := 2
	if k := c.all("quorum").find("expected_votes"); k != nil {
		if n, err := strconv.Atoi(k.Value); err == nil && n > count && n <= mostBlank {
			count = n
		}
	}
	c.options = append(c.options, Option{Line: ring.Line, Key: "nodelist", Fate: Missing,
		Why: fmt.Sprintf("the nodes use multicast discovery; fill in one [[node]] per node (%d placeholders were "+
			"added). The CIB lists them", count)})
	nodes := make([]*node, count)
	for i := range nodes {
		nodes[i] = &node{section: ring, votes: 1}
	}
	return nodes
}

// addressOf is the address from which Corosync made an id, "" when it made it from none in the network of the ring.
func (c *converter) addressOf(id uint64, ring *Section) string {
	k := ring.find("bindnetaddr")
	if k == nil || id > 1<<32-1 {
		return ""
	}
	network, err := netip.ParseAddr(k.Value)
	if err != nil || !network.Is4() {
		return ""
	}
	var b [4]byte
	binary.BigEndian.PutUint32(b[:], uint32(id))
	first := network.As4()[0]
	if b[0] != first && b[0]|0x80 == first { // the high bit may have been cleared
		b[0] = first
	}
	if b[0] != first {
		return ""
	}
	return netip.AddrFrom4(b).String()
}

// fill puts blanks into the places of names and addresses that no file has.
func (c *converter) fill(nodes []*node) {
	for i, n := range nodes {
		for link, a := range n.links {
			if a == "" {
				n.links[link] = export.Blank(i+1, link, slices.ContainsFunc(nodes, func(o *node) bool { return link < len(o.links) && isIPv4(o.links[link]) }))
			}
		}
		if n.name == "" {
			n.name = export.BlankName(i + 1)
			c.options = append(c.options, Option{Line: n.section.Line, Key: "nodelist.node.name", Fate: Missing,
				Why: "set [[node]] name to the output of uname -n on that node; the CIB has it too"})
		}
	}
}

func isIPv4(address string) bool {
	a, err := netip.ParseAddr(address)
	return err == nil && a.Is4()
}

// missing reports a ring of which no address is in the files.
func (c *converter) missing(ring *Section) {
	network := ""
	if k := ring.find("bindnetaddr"); k != nil {
		network = k.Value
	}
	c.options = append(c.options, Option{Line: ring.Line, Key: ring.Path + ".member", Value: network, Fate: Missing,
		Why: "no file has the nodes' addresses on this network; fill them in at [[node]] links"})
}
