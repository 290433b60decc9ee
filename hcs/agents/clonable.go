package agents

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
)

// Unfit says why a resource, or one of a group, would not work in a clone with these meta attributes; "" when nothing speaks against it.
// Only agents of OCF 1.1 have to name all of their actions.
func (c *Catalogue) Unfit(rsc *cibxml.Element, meta []build.Pair) (why string) {
	promotable, unique := value.IsTrue(build.Get(meta, "promotable")), value.IsTrue(build.Get(meta, "globally-unique"))
	rsc.Walk(func(e *cibxml.Element) bool {
		if !e.IsTag("primitive") || e.Get("class") == "" || why != "" || !promotable && !unique {
			return why == ""
		}
		ref := agent.Ref{Class: e.Get("class"), Provider: e.Get("provider"), Type: e.Get("type")}
		if ref.Class != "ocf" {
			why = fmt.Sprintf("%s cannot be promotable or globally unique: that needs an OCF agent, not %s",
				e.ID(), ref)
			return false
		}
		a, _ := c.Describe(ref)
		if promotable && a != nil && a.OCF == "1.1" && !slices.ContainsFunc(a.Actions, func(x metadata.Action) bool { return x.Name == "promote" }) {
			why = fmt.Sprintf("%s cannot be promoted: its agent %s has no promote action", e.ID(), ref)
		}
		return why == ""
	})
	return why
}
