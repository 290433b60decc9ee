package define

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
)

// always are operations that an agent need not advertise to be given them.
var always = []string{"start", "stop", "monitor", "promote", "demote", "notify", "migrate_to",
	"migrate_from", "reload", "reload-agent", "status"}

// strangeOps is unknownOps for the operations that a resource does not have yet.
func strangeOps(c agent.Catalogue, e *cibxml.Element, ops []build.Op) []string {
	a, _ := c.Describe(refOf(e))
	return unknownOps(a, slices.DeleteFunc(slices.Clone(ops), func(op build.Op) bool {
		for old := range e.Child("operations").Tags("op") {
			if old.Get("name") == op.Name {
				return true
			}
		}
		return false
	}))
}

// unknownOps names operations that neither the agent nor the cluster knows.
func unknownOps(a *metadata.Agent, ops []build.Op) []string {
	var list []string
	for _, op := range ops {
		if a != nil && !slices.Contains(always, op.Name) &&
			!slices.ContainsFunc(a.Actions, func(x metadata.Action) bool { return x.Name == op.Name }) {
			why := "op " + op.Name + ": the agent has no such action"
			if near := option.Nearest(op.Name, always); near != "" {
				why += "; did you mean " + near + "?"
			}
			list = append(list, why)
		}
	}
	return list
}
