package show

import (
	"slices"

	"github.com/holdfast-ha/holdfast/hcs/state"
)

// NodeKind says what kind of node a node is and where the cluster reaches it. It is "" for a cluster node.
func NodeKind(n *state.Node) string {
	r := n.Remote
	if r == nil {
		return ""
	}
	text := n.Kind
	if n.Kind == "guest" {
		text += " in " + r.Container
	}
	if r.Host != "" {
		text += " on " + r.Host
	}
	if r.ConnectedFrom != "" && r.ConnectedFrom != r.Host {
		text += " via " + r.ConnectedFrom
	}
	return text
}

// DescribeRemote is NodeKind as a sentence.
func DescribeRemote(n *state.Node) string {
	r := n.Remote
	if r == nil {
		return ""
	}
	text := "It is a " + n.Kind + " node"
	if r.Bundle != "" {
		text = "It is a replica of the bundle " + r.Bundle
	}
	switch {
	case r.Host != "":
		text += " in " + r.Container + " on " + r.Host
	case r.Container != "":
		return text + " in " + r.Container + ", which does not run."
	}
	if r.ConnectedFrom == "" {
		return text + ". Its connection is stopped."
	}
	return text + ". Its connection runs on " + r.ConnectedFrom + "."
}

// SortNodes returns the cluster nodes first, then the remote, guest and bundle nodes.
func SortNodes(nodes []state.Node) []state.Node {
	kinds := []string{"member", "remote", "guest", "bundle"}
	return slices.SortedStableFunc(slices.Values(nodes), func(a, b state.Node) int {
		return slices.Index(kinds, a.Kind) - slices.Index(kinds, b.Kind)
	})
}

// describeKind says what a resource is, beyond a plain service.
func describeKind(r *state.Resource) []string {
	switch {
	case r.Kind == "fence":
		return []string{"fence device"}
	case r.Agent == "ocf:pacemaker:remote":
		return []string{"remote connection"}
	case r.Replica != nil:
		return describeReplica(r)
	case len(r.Members) == 0:
		return nil
	}
	kind := r.Kind
	if r.Promotable {
		kind = "promotable " + kind
	}
	replica := r.Members[0].Replica
	switch {
	case replica == nil:
		return []string{kind}
	case replica.Resource != "":
		kind += " of " + replica.Resource
	}
	return []string{kind, "image " + r.Image}
}

func describeReplica(r *state.Resource) (remarks []string) {
	if r.Replica.Address != "" {
		remarks = append(remarks, r.Replica.Address)
	}
	if r.Replica.Host != "" && len(r.Active) == 0 {
		remarks = append(remarks, "container runs on "+r.Replica.Host)
	}
	return remarks
}
