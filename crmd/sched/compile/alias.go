// Package compile keeps the former import path of sched/compile working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/sched/compile.
package compile

import "github.com/holdfast-ha/holdfast/sched/compile"

type (
	Change     = compile.Change
	DotOptions = compile.DotOptions
	NodeChange = compile.NodeChange
	Transition = compile.Transition
)

const (
	FeatureSet = compile.FeatureSet
)

var (
	Build = compile.Build
)
