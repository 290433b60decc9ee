package edit

import (
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// AllNodes lists the names of the cluster nodes and of the remote, guest and bundle nodes, which may have no entry.
func AllNodes(conf *cibxml.Element) []string {
	names := Nodes(conf)
	entries := len(names)
	for _, n := range outline.ListRemoteNodes(conf) {
		if !slices.Contains(names[:entries], n.Name) {
			names = append(names, n.Name)
		}
	}
	return names
}

// ClusterNodes lists the names of the nodes that vote.
func ClusterNodes(conf *cibxml.Element) (names []string) {
	for e := range conf.Child("nodes").Tags("node") {
		if e.Get("type") != "remote" {
			names = append(names, e.Get("uname"))
		}
	}
	return names
}

// FindRemoteNode returns the remote, guest or bundle node of that name.
func FindRemoteNode(conf *cibxml.Element, name string) (outline.RemoteNode, bool) {
	for _, n := range outline.ListRemoteNodes(conf) {
		if strings.EqualFold(n.Name, name) {
			return n, true
		}
	}
	return outline.RemoteNode{}, false
}

// CheckNewNodeName refuses a name that a node or an element already has. The connection to a remote or guest node is a
// resource with the node's name as its id.
func CheckNewNodeName(conf *cibxml.Element, name string) error {
	if n, ok := FindRemoteNode(conf, name); ok {
		return fail(api.CodeExists, "cannot add node %s: the %s node %s already exists", name, n.Kind, n.Name)
	}
	if e, err := Node(conf, name); err == nil && e.Get("type") != "remote" {
		return fail(api.CodeExists, "cannot add node %s: the cluster node %s already exists", name, e.Get("uname"))
	}
	return FreeID(conf, name)
}

// RemovedNodes lists the remote, guest and bundle nodes that one configuration defines and the next one does not.
func RemovedNodes(before, after *cibxml.Element) []outline.RemoteNode {
	nodes := outline.ListRemoteNodes(before)
	if len(nodes) == 0 {
		return nil
	}
	kept := map[string]bool{}
	for _, n := range outline.ListRemoteNodes(after) {
		kept[n.Name] = true
	}
	return slices.DeleteFunc(nodes, func(n outline.RemoteNode) bool { return kept[n.Name] })
}

// RemoveNodeEntry removes the entry of a remote, guest or bundle node, which holds its permanent attributes.
func RemoveNodeEntry(conf *cibxml.Element, name string) *cibxml.Element {
	for e := range conf.Child("nodes").Tags("node") {
		if e.Get("type") == "remote" && strings.EqualFold(e.Get("uname"), name) {
			conf = Replace(conf, e, nil)
		}
	}
	return conf
}

// LocationsOn returns the location constraints that name a node directly, not in a rule.
func LocationsOn(conf *cibxml.Element, node string) (list []*cibxml.Element) {
	for e := range conf.Child("constraints").Tags("rsc_location") {
		if strings.EqualFold(e.Get("node"), node) {
			list = append(list, e)
		}
	}
	return list
}

// dropRemovedNodes removes the entries, location constraints and fencing levels of the nodes that a removed resource
// defined. It returns what was removed, for a person.
func dropRemovedNodes(before, conf *cibxml.Element) (*cibxml.Element, []string) {
	var removed []string
	for _, n := range RemovedNodes(before, conf) {
		conf = RemoveNodeEntry(conf, n.Name)
		if n.Kind != outline.KindBundle {
			removed = append(removed, string(n.Kind)+" node "+n.Name)
		}
		for _, e := range LocationsOn(conf, n.Name) {
			conf, removed = Replace(conf, e, nil), append(removed, "location "+e.ID())
		}
		for e := range conf.Child("fencing-topology").Tags("fencing-level") {
			if strings.EqualFold(e.Get("target"), n.Name) {
				conf, removed = Replace(conf, e, nil), append(removed, "fencing-level "+e.ID())
			}
		}
	}
	return conf, removed
}

// IsImplicit reports whether the scheduler makes a resource for a configured one: the connection of a guest, or an
// address, a container or a connection of a bundle.
func IsImplicit(conf *cibxml.Element, owner, id string) bool {
	e := Find(conf, owner)
	if e == nil || Find(conf, id) != nil {
		return false
	}
	if e.Name == "bundle" {
		suffix, ok := strings.CutPrefix(id, owner+"-")
		return ok && bundlePartSuffix.MatchString(suffix)
	}
	n, ok := FindRemoteNode(conf, id)
	return ok && n.Kind == outline.KindGuest && (n.Resource == owner || slices.Contains(Inside(e), n.Resource))
}

var bundlePartSuffix = regexp.MustCompile(`^(ip-[0-9.]+|(podman-|docker-|rkt-)?[0-9]+)$`)

// checkKeepsNodes refuses to put a resource into a group or clone in which the scheduler would not see the node that it
// defines. The cluster would fence that node, or lose it.
func checkKeepsNodes(e *cibxml.Element, into string) error {
	for _, n := range outline.ListRemoteNodes(cibxml.New("configuration").Append(cibxml.New("resources").Append(e))) {
		if n.Kind == outline.KindRemote || into == "clone" {
			return fail(api.CodeUsage, "cannot put %s into a %s: it defines the %s node %s",
				n.Resource, into, n.Kind, n.Name)
		}
	}
	return nil
}

// MakeGuest turns a primitive into the virtual machine or container of a guest node.
func MakeGuest(conf *cibxml.Element, node, id string, options []build.Pair) (*cibxml.Element, error) {
	e, err := Primitive(conf, id)
	if err != nil {
		return nil, err
	}
	if effective.NewUndated(conf).Resource(e.ID()).IsFenceDevice() {
		return nil, fail(api.CodeUsage, "cannot make %s a guest node: it is a fence device", id)
	}
	for _, n := range outline.ListRemoteNodes(conf) {
		if n.Resource == id {
			return nil, fail(api.CodeExists, "cannot make %s a guest node: it already defines the %s node %s",
				id, n.Kind, n.Name)
		}
	}
	for p := Parent(conf, id); p != nil; p = Parent(conf, p.ID()) {
		if p.Name != "group" {
			return nil, fail(api.CodeUsage, "cannot make %s a guest node: it is part of the %s %s", id, p.Name, p.ID())
		}
	}
	if err := CheckNewNodeName(conf, node); err != nil {
		return nil, err
	}
	return SetMeta(conf, id, append([]build.Pair{{Name: "remote-node", Value: node}}, options...))
}

// UnmakeGuest removes a guest node. Its virtual machine or container stays as an ordinary resource.
func UnmakeGuest(conf *cibxml.Element, n outline.RemoteNode) (*cibxml.Element, error) {
	conf, err := SetMeta(conf, n.Resource, []build.Pair{{Name: "remote-node"}, {Name: "remote-addr"},
		{Name: "remote-port"}, {Name: "remote-connect-timeout"}})
	if err != nil {
		return nil, err
	}
	if _, found := FindRemoteNode(conf, n.Name); found {
		return nil, fail(api.CodeUsage, "cannot remove the guest node %s: the template of %s sets remote-node",
			n.Name, n.Resource)
	}
	return RemoveNodeEntry(conf, n.Name), nil
}
