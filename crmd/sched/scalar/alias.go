// Package scalar keeps the former import path of sched/scalar working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/sched/scalar.
package scalar

import "github.com/holdfast-ha/holdfast/sched/scalar"

type (
	Health = scalar.Health
	Score  = scalar.Score
)

const (
	DefaultTimeout = scalar.DefaultTimeout
	Inf            = scalar.Inf
	Mark           = scalar.Mark
)

var (
	Add              = scalar.Add
	Attr32           = scalar.Attr32
	CapInterval      = scalar.CapInterval
	Clip             = scalar.Clip
	CompareNames     = scalar.CompareNames
	CompareVersions  = scalar.CompareVersions
	IntOr            = scalar.IntOr
	IsFalse          = scalar.IsFalse
	IsNumber         = scalar.IsNumber
	IsTrue           = scalar.IsTrue
	Millis           = scalar.Millis
	MinInt           = scalar.MinInt
	ParseBool        = scalar.ParseBool
	ParseInt         = scalar.ParseInt
	ParseMillis      = scalar.ParseMillis
	ReadableInterval = scalar.ReadableInterval
	Scale            = scalar.Scale
	Timeout          = scalar.Timeout
)
