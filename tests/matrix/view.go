package matrix

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

// view is what crm_mon shows on one node. It is empty if the node does not answer.
type view struct {
	DC struct {
		Name string `xml:"name,attr"`
	} `xml:"summary>current_dc"`
	Nodes []nodeView `xml:"nodes>node"`
}

type nodeView struct {
	Name    string `xml:"name,attr"`
	Online  bool   `xml:"online,attr"`
	Pending bool   `xml:"pending,attr"`
	Unclean bool   `xml:"unclean,attr"`
}

func (v view) findNode(name string) nodeView {
	for _, n := range v.Nodes {
		if n.Name == name {
			return n
		}
	}
	return nodeView{}
}

func (r *rig) readView(n *lab.Node) view {
	var v view
	out, err := r.runScript(n, "crm_mon -1 --output-as=xml", commandTimeout)
	if err != nil || xml.Unmarshal([]byte(out), &v) != nil {
		return view{}
	}
	return v
}

// findDC returns the DC according to a node, or that node itself if it knows none.
func (r *rig) findDC(n *lab.Node) *lab.Node {
	if name := r.readView(n).DC.Name; name != "" {
		return r.lab.Node(name)
	}
	return n
}

// isSettled reports whether every node with power is online, no fence is outstanding, and the DC is idle.
func (r *rig) isSettled() bool {
	nodes := r.listPowered()
	if len(nodes) == 0 {
		return false
	}
	v := r.readView(nodes[0])
	if v.DC.Name == "" || slices.ContainsFunc(v.Nodes, func(n nodeView) bool { return n.Unclean || n.Pending }) ||
		slices.ContainsFunc(nodes, func(n *lab.Node) bool { return !v.findNode(n.Name).Online }) {
		return false
	}
	if r.remote != nil && !v.findNode(r.remote.Name).Online {
		return false
	}
	out, _ := r.runScript(nodes[0], "crmadmin -S "+v.DC.Name, commandTimeout)
	return strings.Contains(out, "S_IDLE")
}

func (r *rig) hasFailedFence(target *lab.Node) bool {
	out, _ := r.runScript(r.dc, "stonith_admin --output-as=xml --verbose --history "+target.Name, commandTimeout)
	return strings.Contains(out, `status="failed"`)
}

// writeMarker attempts a configuration change that check 2 can look for, and reports whether it was acknowledged.
func (r *rig) writeMarker(n *lab.Node) bool {
	marker := fmt.Sprintf("change-%03d", r.markers.Add(1))
	ok := r.tryRun(n, "crm_resource -Q -r app --meta -v 1 -p "+marker)
	if ok {
		r.withEvidence(func(e *judge.Evidence) { e.Acknowledged = append(e.Acknowledged, marker) })
	}
	return ok
}

// collectConfigurations records the local configuration of each node that any node shows as online.
func (r *rig) collectConfigurations() {
	var views []view
	for _, n := range r.listPowered() {
		views = append(views, r.readView(n))
	}
	var configurations []judge.Configuration
	var announcements []string
	for _, n := range r.listPowered() {
		if slices.ContainsFunc(views, func(v view) bool { s := v.findNode(n.Name); return s.Online && !s.Unclean }) {
			text, _ := r.runScript(n, "cibadmin -Q -l -o configuration", commandTimeout) // empty text fails check 2
			configurations = append(configurations, judge.Configuration{Node: n.Name, Text: text})
			announcements = append(announcements, r.listDiscardedChanges(n)...)
		}
	}
	r.withEvidence(func(e *judge.Evidence) { e.Configurations, e.Announcements = configurations, announcements })
}

// listDiscardedChanges returns the revisions that hcs config history marks as discarded.
func (r *rig) listDiscardedChanges(n *lab.Node) []string {
	var history struct {
		Revisions []struct {
			Discarded bool
			Changes   json.RawMessage
		}
	}
	var discarded []string
	r.queryHCS(n, "config history --limit 0", &history)
	for _, revision := range history.Revisions {
		if revision.Discarded {
			discarded = append(discarded, string(revision.Changes))
		}
	}
	return discarded
}

// queryHCS decodes the JSON output of hcs. It returns the command's error text, or "".
func (r *rig) queryHCS(n *lab.Node, command string, into any) string {
	if r.stack.peer {
		return ""
	}
	out, err := r.runScript(n, "hcs --json "+command, commandTimeout)
	if err != nil {
		return err.Error()
	}
	if err := json.Unmarshal([]byte(out), into); err != nil {
		r.t.Errorf("cannot decode the output of hcs %s: %v", command, err)
	}
	return ""
}
