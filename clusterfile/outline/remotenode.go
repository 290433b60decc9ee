package outline

import (
	"cmp"
	"net/netip"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// NodeKind says how a node without a vote is defined.
type NodeKind string

// The kinds of nodes that resources define.
const (
	KindRemote NodeKind = "remote" // by a resource ocf:pacemaker:remote
	KindGuest  NodeKind = "guest"  // by the meta attribute remote-node of a virtual machine or container
	KindBundle NodeKind = "bundle" // by a replica of a bundle that has a resource
)

// DefaultRemotePort is the TCP port of holdfast-remote.
const DefaultRemotePort = "3121"

// RemoteNode is a node that a resource defines.
type RemoteNode struct {
	Name string
	Kind NodeKind
	// Resource is the id of the connection, of the guest's virtual machine or container, or of the bundle.
	Resource string
	// Address and Port are where the cluster connects to. They are "" for a bundle node.
	Address, Port string
}

// ListRemoteNodes returns the remote, guest and bundle nodes of a configuration in the order of the document.
func ListRemoteNodes(conf *cibxml.Element) []RemoteNode {
	var nodes []RemoteNode
	resources := conf.Child("resources")
	resources.Walk(func(e *cibxml.Element) bool {
		switch e.Name {
		case "bundle":
			for n := 0; e.Child("primitive") != nil && n < CountReplicas(e); n++ {
				name := e.ID() + "-" + strconv.Itoa(n)
				nodes = append(nodes, RemoteNode{Name: name, Kind: KindBundle, Resource: e.ID()})
			}
		case "primitive":
			if n, ok := readRemoteNode(resources, e); ok {
				nodes = append(nodes, n)
			}
		}
		return e.Name == "resources" || e.Name == "group"
	})
	return nodes
}

func readRemoteNode(resources, e *cibxml.Element) (RemoteNode, bool) {
	agent := e
	if id := e.Get("template"); id != "" {
		agent = cmp.Or(resources.Find("template", id), e)
	}
	lookup := func(tag, name string) string {
		if text, ok := cib.Value(e, tag, name); ok || agent == e {
			return text
		}
		text, _ := cib.Value(agent, tag, name)
		return text
	}
	if IsConnection(agent) {
		const params = "instance_attributes"
		return RemoteNode{Name: e.ID(), Kind: KindRemote, Resource: e.ID(),
			Address: cmp.Or(lookup(params, "addr"), lookup(params, "server"), e.ID()),
			Port:    cmp.Or(lookup(params, "port"), DefaultRemotePort)}, true
	}
	const meta = "meta_attributes"
	name := lookup(meta, "remote-node")
	if name == "" {
		return RemoteNode{}, false
	}
	return RemoteNode{Name: name, Kind: KindGuest, Resource: e.ID(), Address: cmp.Or(lookup(meta, "remote-addr"), name),
		Port: cmp.Or(lookup(meta, "remote-port"), DefaultRemotePort)}, true
}

// IsConnection reports whether a primitive or template has the agent ocf:pacemaker:remote.
func IsConnection(e *cibxml.Element) bool {
	return e.Get("type") == "remote" && e.Get("class") == "ocf" && e.Get("provider") == "pacemaker"
}

// IsHost reports whether a text is an IP address or has the form of a host name.
func IsHost(text string) bool {
	if _, err := netip.ParseAddr(text); err == nil {
		return true
	}
	const digits = "0123456789."
	const letters = "abcdefghijklmnopqrstuvwxyz-_"
	return strings.Trim(strings.ToLower(text), letters+digits) == "" && strings.Trim(text, digits) != ""
}

// maxReplicas limits the harm of a wrong number of replicas.
const maxReplicas = 1000

// CountReplicas returns the number of containers of a bundle.
func CountReplicas(bundle *cibxml.Element) int {
	for c := range bundle.Tags("docker", "podman", "rkt") {
		for _, name := range []string{"replicas", "promoted-max", "masters"} {
			if n, err := strconv.Atoi(c.Get(name)); err == nil && n > 0 {
				return min(n, maxReplicas)
			}
		}
	}
	return 1
}
