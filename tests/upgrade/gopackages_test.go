package upgrade

//lint:file-ignore SA1019 this file stands for a program that was written before the packages moved

import (
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/crm"
	"github.com/holdfast-ha/holdfast/clusterfile/watch"
	"github.com/holdfast-ha/holdfast/crmd/confirm"
	"github.com/holdfast-ha/holdfast/crmd/detect"
	"github.com/holdfast-ha/holdfast/crmd/executor/metadata"
	"github.com/holdfast-ha/holdfast/crmd/sched"
	"github.com/holdfast-ha/holdfast/crmd/sched/action"
	"github.com/holdfast-ha/holdfast/crmd/sched/compile"
	"github.com/holdfast-ha/holdfast/crmd/sched/constraint"
	"github.com/holdfast-ha/holdfast/crmd/sched/graph"
	"github.com/holdfast-ha/holdfast/crmd/sched/isotime"
	"github.com/holdfast-ha/holdfast/crmd/sched/model"
	"github.com/holdfast-ha/holdfast/crmd/sched/opconf"
	"github.com/holdfast-ha/holdfast/crmd/sched/pairs"
	"github.com/holdfast-ha/holdfast/crmd/sched/place"
	"github.com/holdfast-ha/holdfast/crmd/sched/report"
	"github.com/holdfast-ha/holdfast/crmd/sched/rule"
	"github.com/holdfast-ha/holdfast/crmd/sched/scalar"
	"github.com/holdfast-ha/holdfast/crmd/supervise"
	"github.com/holdfast-ha/holdfast/crmd/throttle"
	"github.com/holdfast-ha/holdfast/fenced/budget"
)

// These declarations spell signatures of the promised packages with the import paths of commit a84c57c. The check is
// that they compile. apidiff cannot make it, because it reports a type that has moved behind an alias as changed.
var (
	_ budget.SBD                                                          = clusterfile.Fencing{}.SBD
	_ func(*clusterfile.File, *crm.Config) budget.Cluster                 = crm.Timeouts
	_ func(agent.Catalogue, agent.Ref) (*metadata.Agent, bool)            = agent.Catalogue.Describe
	_ func(agent.Ref, *metadata.Agent, map[string]string) []agent.Finding = agent.CheckParams

	_ = watch.Settings{
		Detect:       detect.Config{},
		Monitor:      confirm.Config{Starved: confirm.Thresholds{}},
		Supervise:    supervise.Settings{},
		Throttle:     throttle.Default(),
		NodeThrottle: map[string]throttle.Config{},
	}

	_ func(sched.Input) *model.Model                                               = sched.Parse
	_ func(*model.Model, sched.Input, sched.Options) *sched.Result                 = sched.Plan
	_ func(sched.Input) []report.Problem                                           = sched.Check
	_ func(*model.Model, sched.Input) []report.Shown                               = sched.Remarks
	_ func(*model.Model) (*constraint.Set, *model.State)                           = sched.Constraints
	_ func(*constraint.Set, *model.State, *model.Resource, *constraint.Colocation) = (*constraint.Set).AddThis
	_ func(*constraint.Set, *model.State, *model.Resource, *constraint.Colocation) = (*constraint.Set).AddWith

	// One type of each package that only the fields of a sched.Result or a model.Model lead to.
	_ struct {
		_ action.Action
		_ compile.Change
		_ graph.Action
		_ isotime.Duration
		_ opconf.Change
		_ pairs.Table
		_ place.Assignment
		_ rule.Agent
		_ scalar.Health
	}
)
