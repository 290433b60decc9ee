// Package cmanconf reads cluster.conf, in which cman and rgmanager (RHCS, RHEL 5 and 6) have their configuration, and makes the
// sections of a cluster file and a CIB of it.
//
// What has no counterpart is reported with its line, and so is everything that was converted to something else.
package cmanconf

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/corosyncconf"
	"github.com/holdfast-ha/holdfast/clusterfile/export"
)

// Source is the file that is converted.
type Source struct {
	Name string // of the file, for problems
	Text string
	// Lookup finds the addresses of a node by its name, because a cluster file contains only addresses. A name without one gets a
	// blank address (export.LeaveBlank).
	Lookup func(host string) ([]netip.Addr, error)
}

// Result is a converted file.
type Result struct {
	// Membership contains the cluster file's sections about nodes and links.
	Membership string
	// CIB has the resources and fence devices.
	CIB *cibxml.Element
	// Options say what happened to each element, by line.
	Options []corosyncconf.Option
}

// Convert reads cluster.conf. Problems have the type clusterfile.Problems.
func Convert(src Source) (*Result, error) {
	root, lines, err := cibxml.ParseLines(src.Text)
	if err != nil {
		return nil, clusterfile.Problems{{File: src.Name, Message: err.Error()}}
	}
	c := &converter{src: src, lines: lines, used: map[*cibxml.Element]bool{}, told: map[*cibxml.Element]bool{}, ids: build.NewIDs(nil), conf: cib.Empty("").Child("configuration")}
	if root.Name != "cluster" {
		return nil, clusterfile.Problems{{File: src.Name, Line: lines[root], Message: "is not a cluster.conf: its " +
			"root element is <" + root.Name + ">"}}
	}
	membership := c.membership(root)
	c.fencing(root)
	c.services(root.Child("rm"))
	c.others(root.Child("rm"))
	c.unused(root)
	for e := range root.Tags() {
		if why, ok := daemons[e.Name]; ok {
			c.report(e, corosyncconf.NoMeaning, why)
		} else if !slices.Contains(known, e.Name) {
			c.report(e, corosyncconf.Unknown, "")
		}
	}
	if len(c.problems) > 0 {
		slices.SortStableFunc(c.problems, func(a, b clusterfile.Problem) int { return a.Line - b.Line })
		return nil, c.problems
	}
	slices.SortStableFunc(c.options, func(a, b corosyncconf.Option) int { return a.Line - b.Line })
	doc := cib.Empty("")
	return &Result{Membership: membership, CIB: cib.WithConfiguration(doc, c.conf), Options: c.options}, nil
}

// known are the elements that other functions read.
var known = []string{"cman", "totem", "clusternodes", "clusternode", "fencedevices", "rm", "quorumd", "fence_daemon"}

// daemons are elements for daemons that there are none of here.
var daemons = map[string]string{
	"logging": "logs go to the journal", "dlm": "the lock manager (DLM) is not imported",
	"gfs_controld": "the lock manager (DLM) is not imported",
	"group":        "all nodes run the same daemons", "clvmd": "the lock manager (DLM) is not imported",
	"rrp": "links are monitored " +
		"with heartbeats",
}

type converter struct {
	src      Source
	lines    map[*cibxml.Element]int
	ids      *build.IDs
	conf     *cibxml.Element
	nodes    []string
	problems clusterfile.Problems
	options  []corosyncconf.Option
	used     map[*cibxml.Element]bool // definitions to which something refers
	told     map[*cibxml.Element]bool // by others
	// pacemaker is set when cman only told Pacemaker who is a member.
	pacemaker bool
}

func (c *converter) problem(e *cibxml.Element, format string, args ...any) {
	c.problems = append(c.problems, clusterfile.Problem{File: c.src.Name, Line: c.lines[e], Key: e.Name, Message: fmt.Sprintf(format, args...)})
}

// report tells what happened to an element.
func (c *converter) report(e *cibxml.Element, fate corosyncconf.Fate, why string) {
	c.options = append(c.options, corosyncconf.Option{Line: c.lines[e], Key: e.Name, Value: label(e), Fate: fate, Why: why})
}

// attribute tells what happened to an attribute of an element.
func (c *converter) attribute(e *cibxml.Element, name string, fate corosyncconf.Fate, why string) {
	if v, ok := e.Lookup(name); ok {
		c.options = append(c.options, corosyncconf.Option{Line: c.lines[e], Key: e.Name + "." + name, Value: v, Fate: fate, Why: why})
	}
}

// label is what names an element.
func label(e *cibxml.Element) string {
	for _, a := range []string{"name", "ref", "address", "label", "addr", "InstanceName", "SID"} {
		if v := e.Get(a); v != "" {
			return v
		}
	}
	return ""
}

// membership writes [cluster], [totem], [[node]] and [quorum].
func (c *converter) membership(root *cibxml.Element) string {
	name := root.Get("name")
	if !clusterfile.PlainName(name) {
		c.problem(root, "invalid cluster name %q: use only letters, digits, dots, dashes and underscores", name)
	}
	var list []*cibxml.Element
	var old []uint64
	for n := range members(root).Tags("clusternode") {
		list = append(list, n)
		old = append(old, export.NumericID(n.Get("nodeid")))
	}
	if len(list) == 0 {
		c.problem(root, "has no clusternode in clusternodes")
		return ""
	}
	links := c.links(list)
	text := "[cluster]\nname = " + export.Quote(name) + "\n" + c.totem(root.Child("totem"), len(links[0]))
	for i, id := range export.NodeIDs(old) {
		n := list[i]
		if !clusterfile.PlainName(n.Get("name")) {
			c.problem(n, "invalid node name %q: use only letters, digits, dots, dashes and underscores", n.Get("name"))
		}
		if old[i] != uint64(id) {
			c.options = append(c.options, corosyncconf.Option{Line: c.lines[n], Key: "clusternode.nodeid", Value: n.Get("nodeid"), Fate: corosyncconf.Added, Why: fmt.Sprintf("id = %d", id)})
		}
		for j, o := range list[:i] {
			if old[i] != 0 && old[i] == old[j] {
				c.problem(n, "%d is already the nodeid of the clusternode in line %d", old[i], c.lines[o])
			}
			if n.Get("name") == o.Get("name") {
				c.problem(n, "%q is already the name of the clusternode in line %d", n.Get("name"), c.lines[o])
			}
		}
		c.nodes = append(c.nodes, n.Get("name"))
		text += fmt.Sprintf("\n[[node]]\nname = %s\nid = %d\nlinks = [%s]\n", export.Quote(n.Get("name")), id, strings.Join(links[i], ", "))
		if v := n.Get("votes"); v != "" && v != "1" {
			text += "votes = " + export.Value(v) + "\n"
		}
	}
	return text + c.quorum(root, len(list))
}

// links finds the addresses of the nodes: those of their names, and of their altnames for a second link.
func (c *converter) links(nodes []*cibxml.Element) [][]string {
	links := make([][]string, len(nodes))
	for link := range 2 {
		hosts := make([]string, len(nodes))
		some := false
		for i, n := range nodes {
			if hosts[i] = n.Get("name"); link == 1 {
				hosts[i] = n.Child("altname").Get("name")
			}
			some = some || hosts[i] != ""
		}
		if !some {
			break
		}
		found := make([]string, len(nodes))
		v4 := false
		for i, host := range hosts {
			found[i] = c.address(host)
			v4 = v4 || strings.Contains(found[i], ".")
		}
		for i, a := range found {
			if a == "" {
				a = export.Blank(i+1, link, v4)
				c.report(nodes[i], corosyncconf.Missing, fmt.Sprintf("cannot resolve %q on this machine; fill in "+
					"the address of link %d at [[node]] links", hosts[i], link))
			}
			links[i] = append(links[i], export.Quote(a))
		}
	}
	return links
}

func (c *converter) address(host string) string {
	if a, err := netip.ParseAddr(host); err == nil {
		return a.String()
	}
	if c.src.Lookup == nil || host == "" {
		return ""
	}
	list, err := c.src.Lookup(host)
	if err != nil {
		return ""
	}
	for _, a := range list {
		if a = a.Unmap(); a.Is4() && !a.IsLoopback() { // cman used IPv4 unless it was told otherwise
			return a.String()
		}
	}
	return ""
}

// cmanToken is how long cman let a node be silent.
const cmanToken = "10000"

// totem writes [totem]. links is how many addresses a node has.
func (c *converter) totem(t *cibxml.Element, links int) string {
	token, mode := cmanToken, ""
	if t != nil {
		for _, a := range t.Attrs {
			why, ignored := corosyncconf.NoUse(a.Name)
			switch {
			case a.Name == "token":
				token = a.Value
				c.attribute(t, a.Name, corosyncconf.Used, "")
			case a.Name == "rrp_mode" && links > 1 && (a.Value == "active" || a.Value == "passive"):
				mode = "link_mode = " + export.Quote(a.Value) + "\n"
				c.attribute(t, a.Name, corosyncconf.Mapped, "link_mode")
			case a.Name == "rrp_mode":
				c.attribute(t, a.Name, corosyncconf.NoMeaning, "a link mode needs more than one link")
			case ignored:
				c.attribute(t, a.Name, corosyncconf.NoMeaning, why)
			default:
				c.attribute(t, a.Name, corosyncconf.NoMeaning, "it is derived from the token timeout")
			}
		}
	}
	if n, err := strconv.Atoi(token); err != nil || n <= 0 {
		c.problem(t, "token is %q, must be a number of milliseconds", token)
	}
	return "\n[totem]\ntoken = " + token + "\n" + mode
}

// quorum reads cman's settings and those of the quorum disk.
func (c *converter) quorum(root *cibxml.Element, nodes int) string {
	cman, disk := root.Child("cman"), root.Child("quorumd")
	if disk != nil {
		c.report(disk, corosyncconf.Left, "quorum disks are not supported. Use a quorum device (hcs quorum device "+
			"add), and sbd for disk-based fencing")
	}
	if cman != nil {
		for _, a := range cman.Attrs {
			if a.Name == "two_node" {
				c.attribute(cman, a.Name, corosyncconf.Mapped, "[quorum] two_node")
				continue
			}
			c.attribute(cman, a.Name, corosyncconf.NoMeaning, "votes and link addresses are set in each [[node]]")
		}
	}
	switch {
	case nodes != 2:
		return ""
	case cman.Get("two_node") == "1" || disk != nil:
		return "\n[quorum]\ntwo_node = true\n"
	}
	return "\n[quorum]\ntwo_node = false\n"
}

// members is the element that has the nodes. Pages leave clusternodes out.
func members(root *cibxml.Element) *cibxml.Element {
	if list := root.Child("clusternodes"); list != nil {
		return list
	}
	return root
}
