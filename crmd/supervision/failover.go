package supervision

import (
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/vitals/supervise"
)

// canFailOver asks the scheduler whether another node would take over if the resource failed here for good. Scores
// alone cannot tell: a colocation bans a group member from every node but the group's present one.
func (s *Supervisor) canFailOver(now *Verdict, f fact) bool {
	doc := s.cfg.Doc()
	state := findNodeState(doc, s.cfg.Node)
	if state == nil || now.Instances == nil {
		return false
	}
	section, node := doc.Child("status"), status.Node{ID: state.ID(), Name: s.cfg.Node}
	failed := status.SetAttr(section, node, "", "fail-count-"+f.resource+"#monitor_0", "INFINITY")
	then := s.cfg.Preview(doc.WithChild(section, failed))
	if then.Instances == nil {
		return false
	}
	active, promoted := now.Instances(f.resource)
	activeThen, promotedThen := then.Instances(f.resource)
	if f.promoted {
		return promotedThen > 0 && promotedThen >= promoted
	}
	return activeThen > 0 && activeThen >= active
}

func findNodeState(doc *cibxml.Element, node string) *cibxml.Element {
	for state := range doc.Child("status").Tags("node_state") {
		if state.Get("uname") == node {
			return state
		}
	}
	return nil
}

// readFailures returns the failures of a resource's monitors that the cluster has on record for a node.
func readFailures(doc *cibxml.Element, node, rsc string) supervise.Failures {
	out := supervise.Failures{Resource: rsc}
	for set := range findNodeState(doc, node).Child("transient_attributes").Tags("instance_attributes") {
		for nv := range set.Tags("nvpair") {
			n, err := strconv.ParseInt(nv.Get("value"), 10, 64)
			switch name := nv.Get("name"); {
			case strings.HasPrefix(name, "fail-count-"+rsc+"#monitor_"):
				if err != nil { // INFINITY
					n = 1
				}
				out.Count += int(n)
			case strings.HasPrefix(name, "last-failure-"+rsc+"#monitor_") && time.Unix(n, 0).After(out.Last):
				out.Last = time.Unix(n, 0)
			}
		}
	}
	return out
}
