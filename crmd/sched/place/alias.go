// Package place keeps the former import path of sched/place working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/sched/place.
package place

import "github.com/holdfast-ha/holdfast/sched/place"

type (
	Assignment = place.Assignment
	Options    = place.Options
)

var (
	All      = place.All
	ByNumber = place.ByNumber
)
