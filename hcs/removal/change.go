package removal

import (
	"time"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/edit"
)

// missing are the primitives and bundles of a configuration that another one does not have.
func missing(before, after *cibxml.Element) []string {
	var ids []string
	was, now := edit.IndexResources(before), edit.IndexResources(after)
	for _, id := range edit.Resources(before) {
		if (was[id].Name == "primitive" || was[id].Name == "bundle") && now[id] == nil {
			ids = append(ids, id)
		}
	}
	return ids
}

// IsUndisturbed reports whether only agents, and the stops that precede a removal, have changed a configuration. next
// is the configuration without the resources.
func IsUndisturbed(before, next, live *cibxml.Element) bool {
	ids, state := missing(before, next), cib.AgentStateOf(live)
	return halted(state.Strip(before), ids).Equal(halted(state.Strip(live), ids))
}

// halted is a configuration in which resources are to be stopped, whatever their sets of meta attributes say.
func halted(conf *cibxml.Element, ids []string) *cibxml.Element {
	for _, id := range ids {
		if e := edit.Find(conf, id); e != nil {
			conf = edit.Replace(conf, e, halt(e))
		}
	}
	return conf
}

func halt(e *cibxml.Element) *cibxml.Element {
	const role = "target-role"
	out := e
	for set := range e.Tags("meta_attributes") {
		next := set
		for nv := range set.Tags("nvpair") {
			if nv.Get("name") == role {
				next = next.WithChild(nv, nil)
			}
		}
		if next != set {
			out = out.WithChild(set, next)
		}
	}
	return edit.SetPairs(out, "meta_attributes", e.ID()+"-meta_attributes", []build.Pair{{Name: role, Value: "Stopped"}})
}

// restored takes halted back. What somebody else has changed of a resource meanwhile stays.
func restored(conf, before *cibxml.Element, ids []string) *cibxml.Element {
	for _, id := range ids {
		now, was := edit.Find(conf, id), edit.Find(before, id)
		switch {
		case now == nil || was == nil:
		case now.Equal(halt(was)):
			conf = edit.Replace(conf, now, was)
		default:
			role, _ := cib.Value(was, "meta_attributes", "target-role")
			conf = edit.Replace(conf, now, edit.SetPairs(now, "meta_attributes", id+"-meta_attributes", []build.Pair{{Name: "target-role", Value: role}}))
		}
	}
	return conf
}

// allowed is how long the stops may take: each its own timeout, one after the other, and time for what has to stop
// before them.
func allowed(conf *cibxml.Element, ids []string) time.Duration {
	limit := 10 * time.Minute
	for _, id := range ids {
		for op := range edit.Find(conf, id).Child("operations").Tags("op") {
			if op.Get("name") != "stop" {
				continue
			}
			if ms, err := value.Duration(op.Get("timeout")); err == nil {
				limit += time.Duration(ms) * time.Millisecond
			}
		}
	}
	return limit
}
