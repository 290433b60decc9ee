// Package constraint keeps the former import path of sched/constraint working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/sched/constraint.
package constraint

import "github.com/holdfast-ha/holdfast/sched/constraint"

type (
	Colocation = constraint.Colocation
	Location   = constraint.Location
	LossPolicy = constraint.LossPolicy
	NodeScore  = constraint.NodeScore
	Of         = constraint.Of
	Set        = constraint.Set
	Ticket     = constraint.Ticket
)

const (
	LossDemote = constraint.LossDemote
	LossFence  = constraint.LossFence
	LossFreeze = constraint.LossFreeze
	LossStop   = constraint.LossStop
)

var (
	Read = constraint.Read
)
