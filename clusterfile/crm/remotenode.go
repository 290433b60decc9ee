package crm

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
)

// NodeKey is a key of [[remote_node]] or of guest, with the parameter or meta attribute that it stands for.
type NodeKey struct {
	Key    string
	Option option.Option
}

// RemoteNodeKeys are the parameters of a connection.
var RemoteNodeKeys = []NodeKey{
	{"address", option.Option{Name: "server"}},
	{"port", *option.RemoteConnection.Find("port")},
	{"reconnect_interval", *option.RemoteConnection.Find("reconnect_interval")},
}

// GuestKeys are the meta attributes that make a resource a guest node.
var GuestKeys = []NodeKey{
	{"name", *option.Resource.Find("remote-node")},
	{"address", *option.Resource.Find("remote-addr")},
	{"port", *option.Resource.Find("remote-port")},
	{"connect_timeout", *option.Resource.Find("remote-connect-timeout")},
}

// definedNode is a node that [[remote_node]] or guest defines.
type definedNode struct {
	section  *clusterfile.Section
	resource string
	entry    *cibxml.Element
}

// readRemoteNodes reads the [[remote_node]] sections.
func (r *reader) readRemoteNodes(list *cibxml.Element) {
	for _, s := range r.root.Tables("remote_node") {
		p := build.Connection(r.readNodeName(s, kindResource))
		p.Description, p.Params = s.Str("description", ""), readNodeKeys(s, RemoteNodeKeys)
		p.Meta = r.options(s, "meta", option.Resource)
		p.Ops = r.operations(s, agent.Ref{Class: p.Class, Provider: p.Provider, Type: p.Type}, nil)
		isMonitor := func(op build.Op) bool { return op.Name == "monitor" }
		if defaults := build.ConnectionOps(); !slices.ContainsFunc(p.Ops, isMonitor) {
			p.Ops = append(p.Ops, defaults[slices.IndexFunc(defaults, isMonitor)])
		}
		r.defineNode(s, p.ID, p.ID)
		e := p.Element()
		r.ids.Add(e)
		list.Append(r.from(s, e))
	}
}

// readGuest reads the key guest of a resource, and returns the meta attributes that it stands for.
func (r *reader) readGuest(resource *clusterfile.Section, p *build.Primitive) []build.Pair {
	if !resource.Has("guest") {
		return nil
	}
	s := resource.Table("guest")
	if !resource.IsTable("guest") {
		return nil
	}
	name, meta := r.readNodeName(s, kindNode), readNodeKeys(s, GuestKeys)
	for _, k := range GuestKeys {
		if build.Get(p.Meta, k.Option.Name) != "" {
			resource.Table("meta").Problem(k.Option.Name, "cannot be combined with guest; write guest.%s", k.Key)
		}
	}
	r.defineNode(s, name, p.ID)
	return meta
}

// readNodeName reads the name of a node, which is also the id of its connection.
func (r *reader) readNodeName(s *clusterfile.Section, kind string) string {
	name := s.Str("name", "")
	if s.Has("name") {
		r.define(name, kind, s, "name")
	} else {
		s.Problem("name", "is missing")
	}
	return name
}

func readNodeKeys(s *clusterfile.Section, keys []NodeKey) (pairs []build.Pair) {
	for _, k := range keys {
		if text := readOption(s, k.Key, &k.Option); text != "" {
			pairs = append(pairs, build.Pair{Name: k.Option.Name, Value: text})
		}
	}
	return pairs
}

func (r *reader) defineNode(s *clusterfile.Section, name, resource string) {
	entry := build.RemoteNodeEntry(name)
	r.readNodeAttributes(s, entry)
	s.Done()
	r.defined = append(r.defined, definedNode{s, resource, entry})
}

// finishNodes checks the defined nodes against the whole configuration, and adds their entries.
func (r *reader) finishNodes(conf *cibxml.Element) {
	if len(r.defined) == 0 {
		return
	}
	all, entries := outline.ListRemoteNodes(conf), conf.Child("nodes")
	var members []string
	for _, n := range r.file.Nodes {
		members = append(members, n.Name)
	}
	for _, d := range r.defined {
		at := slices.IndexFunc(all, func(n outline.RemoteNode) bool { return n.Resource == d.resource })
		switch {
		case !build.ValidID(d.entry.ID()): // reported
		case at < 0:
			d.section.Problem("", "a resource in a clone or bundle cannot be a guest node")
		case entries.Find("node", d.entry.ID()) != nil:
			d.section.Problem("name", "the section nodes already has an entry with the id %q", d.entry.ID())
		default:
			// Of two nodes that conflict, the later one is blamed, unless that is a bundle's replica.
			later := slices.DeleteFunc(slices.Clone(all[at+1:]), func(n outline.RemoteNode) bool {
				return n.Kind != outline.KindBundle
			})
			if key, why := CheckRemoteNode(all[at], append(later, all[:at]...), members); why != "" {
				d.section.Problem(key, "%s", why)
			}
			entries.Append(d.entry)
		}
	}
}

// CheckRemoteNode says which key of a remote or guest node is invalid, or conflicts with other such nodes or with the
// names of the cluster nodes. why is "" if none does.
func CheckRemoteNode(n outline.RemoteNode, others []outline.RemoteNode, members []string) (key, why string) {
	if slices.ContainsFunc(members, func(name string) bool { return strings.EqualFold(name, n.Name) }) {
		return "name", fmt.Sprintf("%q is already the name of a cluster node", n.Name)
	}
	if !outline.IsHost(n.Address) {
		return "address", fmt.Sprintf("is %q, must be a host name or an IP address, without a port", n.Address)
	}
	if port, _ := strconv.Atoi(n.Port); port > option.MaxPort {
		return "port", fmt.Sprintf("is %d, must be at most %d", port, option.MaxPort)
	}
	for _, o := range others {
		switch {
		case strings.EqualFold(o.Name, n.Name):
			return "name", fmt.Sprintf("%q is already the name of a %s node", n.Name, o.Kind)
		case o.Port == n.Port && strings.EqualFold(o.Address, n.Address):
			return "address", fmt.Sprintf("node %s has the same address and port", o.Name)
		}
	}
	return "", ""
}

// adviseRemoteFencing names the remote nodes that no fence device lists. covered has the listed names in lower case.
func (r *reader) adviseRemoteFencing(covered map[string]bool) {
	for _, d := range r.defined {
		if name := d.entry.ID(); name == d.resource && !covered[strings.ToLower(name)] {
			r.advice(d.section, "name", "no fence device lists remote node "+name+" in pcmk_host_list or "+
				"pcmk_host_map: when it is lost its resources stay down")
		}
	}
}
