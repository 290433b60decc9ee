package build

import "github.com/holdfast-ha/holdfast/cib/cibxml"

// Connection returns the resource that connects the cluster to a remote node. Its id is the node's name.
func Connection(node string) Primitive {
	return Primitive{ID: node, Class: "ocf", Provider: "pacemaker", Type: "remote"}
}

// ConnectionOps are the default operations of a connection. crmd carries them out itself, so they are known without
// an installed agent.
func ConnectionOps() []Op {
	var ops []Op
	for _, name := range []string{"migrate_from", "migrate_to", "monitor", "reload", "reload-agent", "start", "stop"} {
		attrs := []Pair{{"interval", "0s"}, {"timeout", "60s"}}
		if name == "monitor" {
			attrs = []Pair{{"interval", "60s"}, {"timeout", "30s"}}
		}
		ops = append(ops, Op{Name: name, Attrs: attrs})
	}
	return ops
}

// RemoteNodeEntry makes the entry of a remote, guest or bundle node in the section nodes. Such a node has an entry only
// once it has permanent attributes.
func RemoteNodeEntry(name string) *cibxml.Element {
	return cibxml.New("node", "id", name, "uname", name, "type", "remote")
}
