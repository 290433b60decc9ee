// Package budget keeps the former import path of fencing/budget working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/fencing/budget.
package budget

import "github.com/holdfast-ha/holdfast/fencing/budget"

type (
	Cluster  = budget.Cluster
	Conflict = budget.Conflict
	Device   = budget.Device
	Kind     = budget.Kind
	Level    = budget.Level
	Moment   = budget.Moment
	SBD      = budget.SBD
	Term     = budget.Term
	Timeline = budget.Timeline
)

const (
	Card        = budget.Card
	Disk        = budget.Disk
	Other       = budget.Other
	Reservation = budget.Reservation
)

var (
	Check  = budget.Check
	Derive = budget.Derive
	Report = budget.Report
	Share  = budget.Share
	Text   = budget.Text
)
