package lrm

// Attributes of the node_state element of a remote node.
const (
	// AttrRemoteNode marks the element.
	AttrRemoteNode = "remote_node"
	// AttrFenced is when the node was fenced, in seconds since the epoch; 0 once it is connected again.
	AttrFenced = "node_fenced"
	// AttrMaintenance is 1 while the node is in maintenance.
	AttrMaintenance = "node_in_maintenance"
	// AttrUnreachableFrom lists the cluster nodes that cannot reach the node, separated by spaces. Its connection is
	// not started there. Pacemaker does not have this attribute.
	AttrUnreachableFrom = "unreachable_from"
	// AttrAddress is host:port of a remote node that is no guest. Pacemaker does not have this attribute. With it, a
	// cluster node in standby or maintenance may host the connection.
	AttrAddress = "remote_address"
	// AttrInUse is true while such a node may be running resources. It then outlasts the deletion of its connection.
	AttrInUse = "in_use"
	// AttrDrain is true while such a node has to be drained, although its connection is enabled.
	AttrDrain = "drain"
)

// IsConnectionAgent reports whether an agent is ocf:pacemaker:remote, which connects a remote or guest node.
func IsConnectionAgent(class, provider, typ string) bool {
	return class == "ocf" && provider == "pacemaker" && typ == "remote"
}
