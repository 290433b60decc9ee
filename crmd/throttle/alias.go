// Package throttle keeps the former import path of vitals/throttle working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/vitals/throttle.
package throttle

import "github.com/holdfast-ha/holdfast/vitals/throttle"

type (
	Config = throttle.Config
	Meter  = throttle.Meter
	Mode   = throttle.Mode
	Node   = throttle.Node
	Sample = throttle.Sample
	Share  = throttle.Share
)

const (
	CPU        = throttle.CPU
	Extreme    = throttle.Extreme
	High       = throttle.High
	IO         = throttle.IO
	IOFull     = throttle.IOFull
	Late       = throttle.Late
	Load       = throttle.Load
	Low        = throttle.Low
	Medium     = throttle.Medium
	Memory     = throttle.Memory
	MemoryFull = throttle.MemoryFull
	Negligible = throttle.Negligible
	Queue      = throttle.Queue
	Store      = throttle.Store
)

var (
	Default   = throttle.Default
	Inputs    = throttle.Inputs
	NewMeter  = throttle.NewMeter
	ParseMode = throttle.ParseMode
	SampleOf  = throttle.SampleOf
)
