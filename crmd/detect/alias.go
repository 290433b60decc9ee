// Package detect keeps the former import path of vitals/detect working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/vitals/detect.
package detect

import "github.com/holdfast-ha/holdfast/vitals/detect"

type (
	Act        = detect.Act
	Action     = detect.Action
	Changed    = detect.Changed
	Cleared    = detect.Cleared
	Config     = detect.Config
	Configured = detect.Configured
	Finding    = detect.Finding
	HostIs     = detect.HostIs
	Input      = detect.Input
	Level      = detect.Level
	Machine    = detect.Machine
	Output     = detect.Output
	Raised     = detect.Raised
	Rule       = detect.Rule
	Sampled    = detect.Sampled
	Setting    = detect.Setting
	Threshold  = detect.Threshold
)

const (
	Between   = detect.Between
	Critical  = detect.Critical
	Fine      = detect.Fine
	Info      = detect.Info
	Tolerance = detect.Tolerance
	Warning   = detect.Warning
)

var (
	Default  = detect.Default
	Hung     = detect.Hung
	HungText = detect.HungText
	Names    = detect.Names
	New      = detect.New
	Rules    = detect.Rules
)
