package outline

import (
	"cmp"
	"net/netip"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched/rule"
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
	config := effective.NewUndated(conf)
	config.Section("resources").Walk(func(e *cibxml.Element) bool {
		switch e.Name {
		case "bundle":
			for n := 0; e.Child("primitive") != nil && n < CountReplicas(e); n++ {
				name := e.ID() + "-" + strconv.Itoa(n)
				nodes = append(nodes, RemoteNode{Name: name, Kind: KindBundle, Resource: e.ID()})
			}
		case "primitive":
			if n, ok := readRemoteNode(config.Resource(e.ID())); ok {
				nodes = append(nodes, n)
			}
		}
		return e.Name == "resources" || e.Name == "group"
	})
	return nodes
}

func readRemoteNode(r *effective.Resource) (RemoteNode, bool) {
	if r.Agent == connectionAgent {
		return RemoteNode{Name: r.ID, Kind: KindRemote, Resource: r.ID,
			Address: cmp.Or(r.Param("addr"), r.Param("server"), r.ID),
			Port:    cmp.Or(r.Param("port"), DefaultRemotePort)}, true
	}
	meta := r.OwnMeta()
	name := meta.Get("remote-node")
	if name == "" {
		return RemoteNode{}, false
	}
	return RemoteNode{Name: name, Kind: KindGuest, Resource: r.ID, Address: cmp.Or(meta.Get("remote-addr"), name),
		Port: cmp.Or(meta.Get("remote-port"), DefaultRemotePort)}, true
}

var connectionAgent = rule.Agent{Class: "ocf", Provider: "pacemaker", Type: "remote"}

// IsConnection reports whether a primitive or template has the agent ocf:pacemaker:remote.
func IsConnection(e *cibxml.Element) bool {
	return effective.ReadAgent(e) == connectionAgent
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
