package inspect

import (
	"context"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/internal/readiness"
)

// maxAgents bounds the agents that run at the same time.
const maxAgents = 4

// startAgents starts the checks that run a program or may wait for the network. No agent begins after wait has ended.
func (i *Inspector) startAgents(wait context.Context, r Request,
	start func(name string, run func(context.Context) func(*api.NodeFacts))) {
	slots := make(chan struct{}, maxAgents)
	startAgent := func(name string, need readiness.Need, task string, apply func(*api.NodeFacts, lrm.RC, string)) {
		start(name, func(ctx context.Context) func(*api.NodeFacts) {
			select {
			case slots <- struct{}{}:
				defer func() { <-slots }()
			case <-wait.Done():
				return func(f *api.NodeFacts) { f.Unchecked = append(f.Unchecked, "no time for "+name) }
			}
			rc, reason, err := i.RunAgent(ctx, need, task)
			return func(f *api.NodeFacts) {
				if err == nil {
					apply(f, rc, reason)
				} else if !lacksPrerequisite(f, need) {
					f.Unchecked = append(f.Unchecked, fmt.Sprintf("%s: %v", name, err))
				}
			}
		})
	}
	for _, need := range r.Needs {
		switch need.Kind {
		case api.NeedsImage:
			start("the image of "+need.Owner, func(ctx context.Context) func(*api.NodeFacts) {
				return i.checkImage(ctx, need)
			})
		case api.NeedsOwnPath:
			start("the route to "+need.Owner, func(ctx context.Context) func(*api.NodeFacts) {
				return i.checkFencePath(ctx, r, need)
			})
		case api.NeedsSoftware:
			startAgent("validate-all of "+need.Owner, need, "validate-all",
				func(f *api.NodeFacts, rc lrm.RC, reason string) { addValidation(f, need, rc, reason) })
		case api.NeedsNoCopy:
			startAgent("a probe of "+need.Owner, need, "monitor",
				func(f *api.NodeFacts, rc lrm.RC, reason string) { addProbe(f, need, rc, reason) })
		}
	}
}

func lacksPrerequisite(f *api.NodeFacts, need readiness.Need) bool {
	return slices.ContainsFunc(f.Missing, func(p api.Prerequisite) bool { return p.Owner == need.Owner })
}

// addValidation records a result. Only "not installed" means the same for every agent; the asking node judges the rest.
func addValidation(f *api.NodeFacts, need readiness.Need, rc lrm.RC, reason string) {
	if need.IsActive && rc != lrm.RCOK {
		return
	}
	if rc != lrm.RCOK {
		need.Detail = "validate-all of " + need.Name + " reports: " + reason
	}
	f.Validations = append(f.Validations, api.Validation{Resource: need.Owner, RC: int(rc), Detail: need.Detail})
	if rc == lrm.RCNotInstalled && !lacksPrerequisite(f, need) {
		f.Missing = append(f.Missing, need.Prerequisite)
	}
}

func addProbe(f *api.NodeFacts, need readiness.Need, rc lrm.RC, reason string) {
	switch rc.Effective() {
	case lrm.RCOK, lrm.RCPromoted:
		need.Detail = "the monitor of " + need.Owner + " finds it running there"
		f.Strays = append(f.Strays, need.Prerequisite)
	case lrm.RCNotRunning, lrm.RCNotInstalled:
	default:
		f.Unchecked = append(f.Unchecked, "whether "+need.Owner+" is active: its probe reports: "+reason)
	}
}
