package state

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// Remote says how the cluster reaches a remote, guest or bundle node.
type Remote struct {
	// ConnectedFrom is the cluster node that hosts the connection, "" while the connection is stopped.
	ConnectedFrom string `json:"connected_from,omitempty"`
	// Container is the resource in which a guest or bundle node runs, and Host the node that runs this resource.
	Container string `json:"container,omitempty"`
	Host      string `json:"host,omitempty"`
	// Bundle is the bundle of which the node is a replica.
	Bundle string `json:"bundle,omitempty"`
	// Disabled is set if the connection, or the container, has target-role=Stopped.
	Disabled bool `json:"disabled,omitempty"`
	// InUse is set for a remote node from its connection until it is drained or fenced.
	InUse bool `json:"in_use,omitempty"`
}

// Replica is one container of a bundle.
type Replica struct {
	// Container is the id of the container's resource, and Host the node that runs it.
	Container string `json:"container"`
	Host      string `json:"host,omitempty"`
	// Address is the replica's own IP address, if the bundle has ip-range-start.
	Address string `json:"address,omitempty"`
	// Resource is the id of the resource in the container, "" if the bundle has none.
	Resource string `json:"resource,omitempty"`
}

func (r *reader) remote(n *model.Node) *Remote {
	if !n.IsRemoteType() {
		return nil
	}
	out, connection := &Remote{InUse: n.State.Get(lrm.AttrInUse) == "true"}, n.Connection
	if connection == nil {
		return out
	}
	out.ConnectedFrom, out.Disabled = r.currentNode(connection), disabled(connection)
	if c := connection.Container; c != nil {
		out.Container, out.Host, out.Disabled = c.ID, r.currentNode(c), disabled(c)
	}
	if n.IsBundleNode() {
		out.Bundle, out.Disabled = connection.Parent.ID, disabled(connection.Parent)
	}
	return out
}

func (r *reader) currentNode(x *model.Resource) string {
	if n := r.s.Current(x); n != nil {
		return n.Name
	}
	return ""
}

// replicas returns one resource for each replica of a bundle. It is active on the container's host, in the state of the
// resource inside.
func (r *reader) replicas(x *model.Resource) []Resource {
	var list []Resource
	for _, rep := range x.Bundle.List {
		m := r.resource(cmp.Or(rep.Child, rep.Container))
		m.Replica = &Replica{Container: rep.Container.ID, Host: r.currentNode(rep.Container), Address: rep.Address}
		if rep.Child != nil {
			m.Replica.Resource = rep.Child.XMLID
		}
		m.ID = cmp.Or(rep.Remote, rep.Container).Name()
		for i := range m.Active {
			m.Active[i].Node = cmp.Or(m.Replica.Host, m.Active[i].Node)
			if host := r.s.Current(rep.Container); host != nil && r.s.Node(host).Unclean {
				m.Active[i].Unclean = true
			}
		}
		list = append(list, m)
	}
	return list
}

// bundleParts returns the primitives of a bundle under their own ids and with their own nodes.
func (r *reader) bundleParts(x *model.Resource) []Resource {
	var list, inner []Resource
	for _, rep := range x.Bundle.List {
		for _, part := range []*model.Resource{rep.IP, rep.Container, rep.Remote} {
			if part != nil {
				list = append(list, r.resource(part))
			}
		}
		if rep.Child != nil {
			inner = merge(inner, r.resource(rep.Child))
		}
	}
	return append(list, inner...)
}
