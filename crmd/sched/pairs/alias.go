// Package pairs keeps the former import path of sched/pairs working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/sched/pairs.
package pairs

import "github.com/holdfast-ha/holdfast/sched/pairs"

type (
	Table = pairs.Table
)
