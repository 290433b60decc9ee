// Package report keeps the former import path of sched/report working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/sched/report.
package report

import "github.com/holdfast-ha/holdfast/sched/report"

type (
	Contribution = report.Contribution
	Log          = report.Log
	Problem      = report.Problem
	Severity     = report.Severity
	Shown        = report.Shown
	ShownKind    = report.ShownKind
)

const (
	Error            = report.Error
	Info             = report.Info
	Notice           = report.Notice
	ShownCapacity    = report.ShownCapacity
	ShownPromotion   = report.ShownPromotion
	ShownScore       = report.ShownScore
	ShownText        = report.ShownText
	ShownUtilization = report.ShownUtilization
	Warning          = report.Warning
)
