// Package rule keeps the former import path of sched/rule working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/sched/rule.
package rule

import "github.com/holdfast-ha/holdfast/sched/rule"

type (
	Agent     = rule.Agent
	Context   = rule.Context
	Library   = rule.Library
	Operation = rule.Operation
	Overwrite = rule.Overwrite
	Phase     = rule.Phase
	World     = rule.World
)

const (
	After        = rule.After
	Before       = rule.Before
	Keep         = rule.Keep
	Replace      = rule.Replace
	Undetermined = rule.Undetermined
	Within       = rule.Within
)

var (
	HasRules   = rule.HasRules
	NewLibrary = rule.NewLibrary
	PhaseOf    = rule.PhaseOf
)
