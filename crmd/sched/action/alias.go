// Package action keeps the former import path of sched/action working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/sched/action.
package action

import "github.com/holdfast-ha/holdfast/sched/action"

type (
	Action   = action.Action
	Ask      = action.Ask
	Book     = action.Book
	End      = action.End
	Flags    = action.Flags
	Link     = action.Link
	Op       = action.Op
	Order    = action.Order
	Ordering = action.Ordering
)

const (
	AfterProbe         = action.AfterProbe
	AntiColocated      = action.AntiColocated
	AnyOf              = action.AnyOf
	AnyRequired        = action.AnyRequired
	Asymmetric         = action.Asymmetric
	ByFence            = action.ByFence
	Dangling           = action.Dangling
	Deduped            = action.Deduped
	FirstNeedsThen     = action.FirstNeedsThen
	InGraph            = action.InGraph
	Load               = action.Load
	Migratable         = action.Migratable
	NotMigrating       = action.NotMigrating
	OnDC               = action.OnDC
	OnlyIfRunnable     = action.OnlyIfRunnable
	Optional           = action.Optional
	Preserved          = action.Preserved
	PrintFirst         = action.PrintFirst
	PrintThen          = action.PrintThen
	Printed            = action.Printed
	PromotedNeedsFirst = action.PromotedNeedsFirst
	Pseudo             = action.Pseudo
	PseudoIfRunnable   = action.PseudoIfRunnable
	Reschedule         = action.Reschedule
	Restarting         = action.Restarting
	Runnable           = action.Runnable
	SameNode           = action.SameNode
	Serialized         = action.Serialized
	Then               = action.Then
	ThenCancels        = action.ThenCancels
	ThenNeedsFirst     = action.ThenNeedsFirst
	ThenOnNode         = action.ThenOnNode
	Tracking           = action.Tracking
	WhileMigrating     = action.WhileMigrating
)

var (
	ActionEnd = action.ActionEnd
	Linked    = action.Linked
	NewBook   = action.NewBook
	OpEnd     = action.OpEnd
	OpKey     = action.OpKey
)
