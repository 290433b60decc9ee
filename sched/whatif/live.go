package whatif

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// Live is what a forecast knows about a cluster in addition to its CIB.
type Live struct {
	// Facts decide about quorum, unless their view has no members, and say which nodes lack what a resource needs.
	Facts *api.ReadinessFacts
	// Route says how some nodes would fence a target. With nil every fence succeeds.
	Route func(target string, survivors []string, quorate bool) api.FenceRoute
}

// unfitPrefix begins the ids of the constraints that stand for missing prerequisites.
const unfitPrefix = "missing-prerequisite-"

// withUnfitNodes bans each resource from the nodes on which its start would fail, as the cluster does after that
// failure. The replacer turns the names of these constraints into the reasons.
func (l *Live) withUnfitNodes(doc *cibxml.Element, m *model.Model) (*cibxml.Element, *strings.Replacer) {
	if l == nil || l.Facts == nil {
		return doc, strings.NewReplacer()
	}
	var bans []*cibxml.Element
	var words []string
	for _, n := range l.Facts.Nodes {
		for _, p := range n.Missing {
			r := findInactive(m, p, n.Node)
			if r == nil {
				continue
			}
			if top := r.Top(); top.Kind == model.Clone {
				r = top
			}
			id := fmt.Sprintf("%s%d-ban", unfitPrefix, len(bans))
			bans = append(bans, cibxml.New("rsc_location", "id", id, "rsc", r.XMLID, "node", n.Node, "score",
				"-INFINITY"))
			words = append(words, "location constraint "+id, p.Detail)
		}
	}
	if len(bans) == 0 {
		return doc, strings.NewReplacer()
	}
	conf := doc.Child("configuration")
	old := conf.Child("constraints")
	constraints := cibxml.New("constraints").Append(slices.Collect(old.Tags())...).Append(bans...)
	return cib.WithConfiguration(doc, conf.WithChild(old, constraints)), strings.NewReplacer(words...)
}

// addDurations adds the operations that the history no longer has. A probe replaces the record of a start.
func (l *Live) addDurations(known durations) durations {
	if l == nil || l.Facts == nil {
		return known
	}
	for _, n := range l.Facts.Nodes {
		for _, d := range n.Durations {
			if _, isKnown := known[operation{d.Resource, d.Task}]; !isKnown {
				known[operation{d.Resource, d.Task}] = time.Duration(d.Took) * time.Millisecond
			}
		}
	}
	return known
}

// findInactive returns the resource that has a prerequisite, nil if it is active on the node all the same.
func findInactive(m *model.Model, p api.Prerequisite, node string) (found *model.Resource) {
	if p.Kind == api.NeedsAlert || p.Kind == api.NeedsImage { // the agent pulls a missing image
		return nil
	}
	for _, r := range m.All {
		if r.Kind != model.Primitive && r.Kind != model.Bundle || r.XMLID != p.Owner {
			continue
		}
		if slices.ContainsFunc(m.State.Rsc(r).Running, func(n *model.Node) bool { return n.Name == node }) {
			return nil
		}
		found = r
	}
	return found
}
