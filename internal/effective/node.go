package effective

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/pairs"
	"github.com/holdfast-ha/holdfast/sched/rule"
)

// Node is a node as rules see it: its attributes, including the built-in ones. For nil, node expressions are false.
type Node pairs.Table

// Identity is what the built-in attributes of a node are made of.
type Identity struct {
	Name, ID, Cluster string
	IsDC              bool
}

// AddNodeAttributes adds the built-in attributes, and those of a node or transient_attributes element.
func AddNodeAttributes(w *rule.World, attrs pairs.Table, id Identity, e *cibxml.Element,
	how rule.Overwrite) pairs.Table {
	attrs.Set("#uname", id.Name)
	attrs.Set("#id", id.ID)
	attrs.Set("#is_dc", strconv.FormatBool(id.IsDC))
	if id.Cluster != "" {
		attrs.Set("#cluster-name", id.Cluster)
	}
	ctx := rule.Context{World: w}
	attrs = ctx.Blocks(attrs, e, "instance_attributes", "", how)
	if site := cmp.Or(attrs.Get("site-name"), id.Cluster); site != "" {
		attrs.Add("#site-name", site)
	}
	return attrs
}

// Node returns a cluster node. live is a CIB with the transient attributes and the DC; it may be nil.
func (c *Config) Node(name string, live *cibxml.Element) Node {
	w, e := c.world(), findNode(c.Section("nodes"), "node", name)
	id := Identity{Name: name, ID: e.ID(), Cluster: c.Options().ClusterName,
		IsDC: e != nil && strings.EqualFold(e.ID(), live.Get("dc-uuid"))}
	attrs := AddNodeAttributes(w, pairs.Table{{Name: "#kind", Value: "cluster"}}, id, e, rule.Keep)
	transient := findNode(live.Child("status"), "node_state", name).Child("transient_attributes")
	return Node(AddNodeAttributes(w, attrs, id, transient, rule.Replace))
}

// DefaultNode returns the first cluster node, nil if there is none. Reports that show one value for the whole cluster
// evaluate rules for it.
func (c *Config) DefaultNode() Node {
	for e := range c.Section("nodes").Tags("node") {
		if e.Get("type") != "remote" {
			return c.Node(e.Get("uname"), nil)
		}
	}
	return nil
}

// NodeAttributes returns the permanent attributes of a node.
func (c *Config) NodeAttributes(name string) pairs.Table {
	return c.Attributes(findNode(c.Section("nodes"), "node", name), "instance_attributes")
}

func findNode(section *cibxml.Element, tag, name string) *cibxml.Element {
	for e := range section.Tags(tag) {
		if strings.EqualFold(e.Get("uname"), name) {
			return e
		}
	}
	return nil
}
