package confinement

import (
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// FindReplicaHost returns the cluster node that runs the container of a bundle's replica, "" for any other remote node.
// It reads only the histories of cluster nodes, which no remote node can write.
func FindReplicaHost(doc *cibxml.Element, node string) string {
	at := strings.LastIndex(node, "-")
	if at < 0 {
		return ""
	}
	bundle := doc.Child("configuration").Child("resources").Find("bundle", node[:at])
	if bundle.Child("primitive") == nil { // its replicas are no nodes
		return ""
	}
	for state := range doc.Child("status").Tags("node_state") {
		if state.Get(lrm.AttrRemoteNode) == "true" {
			continue
		}
		for _, runtime := range option.ContainerRuntimes {
			id := node[:at] + "-" + runtime + node[at:]
			last := state.Child("lrm").Child("lrm_resources").Find("lrm_resource", id).Find("lrm_rsc_op", id+"_last_0")
			if op := lrm.ParseOp(last); last != nil && op.Task != "stop" && op.Status == lrm.Done && op.RC == lrm.RCOK {
				return state.Get("uname")
			}
		}
	}
	return ""
}
