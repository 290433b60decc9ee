// Package isotime keeps the former import path of sched/isotime working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/sched/isotime.
package isotime

import "github.com/holdfast-ha/holdfast/sched/isotime"

type (
	Duration = isotime.Duration
	Time     = isotime.Time
)

var (
	FromUnix      = isotime.FromUnix
	Parse         = isotime.Parse
	ParseDuration = isotime.ParseDuration
	ParseInterval = isotime.ParseInterval
)
