package confinement

import (
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/acl"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/status"
)

// Group is the ACL group whose write permissions every remote node has in addition, whether enable-acl is set or not.
// Agents of replicated databases need them outside a bundle, because they keep their state in cluster properties or on
// other nodes.
const Group = "holdfast-remote"

func isGranted(before, after *cibxml.Element) bool {
	return acl.For(before, "", []string{Group}).Check(before, after) == nil
}

// GrantWrite returns the request for a change of a replica's agent state, or one that the Group may make. It is nil for
// any other.
func (s Scope) GrantWrite(before, after *cibxml.Element) *api.CIBRequest {
	after = before.WithChildren(after.Children) // the counters in the header are the DC's
	if !before.Child("status").Equal(after.Child("status")) ||
		!s.changesOnlyAgentState(before, after) && !isGranted(before, after) {
		return nil
	}
	patch := cib.Diff(before, after, cib.DiffOptions{NoVersions: true})
	if patch == nil {
		return nil
	}
	return &api.CIBRequest{Op: string(cib.OpPatch), Input: patch.XML().Compact()}
}

// IsUpdateGranted reports the same of one transient attribute of one node.
func (s Scope) IsUpdateGranted(doc *cibxml.Element, u api.AttrUpdate) bool {
	if u.Name == "" || u.Pattern != "" || u.Name == attrs.Connected || u.Name == attrs.Boot {
		return false
	}
	for e := range doc.Child("status").Tags("node_state") {
		if e.Get("uname") == u.Node {
			// The sets exist beforehand, and the values differ, so that exactly the attribute itself is judged.
			with := func(value string) *cibxml.Element {
				return cib.WithStatus(doc, status.SetAttr(doc.Child("status"), status.Node{ID: e.ID(), Name: u.Node},
					u.Set, u.Name, value))
			}
			return s.updatesAgentState(doc, u) || isGranted(with("old"), with("new"))
		}
	}
	return false
}
