// Package supervise keeps the former import path of vitals/supervise working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/vitals/supervise.
package supervise

import "github.com/holdfast-ha/holdfast/vitals/supervise"

type (
	Config     = supervise.Config
	Configured = supervise.Configured
	Fail       = supervise.Fail
	Hung       = supervise.Hung
	Input      = supervise.Input
	Kill       = supervise.Kill
	Machine    = supervise.Machine
	Output     = supervise.Output
	Process    = supervise.Process
	Reaction   = supervise.Reaction
	Recovered  = supervise.Recovered
	Settings   = supervise.Settings
	Stage      = supervise.Stage
	Timeouts   = supervise.Timeouts
)

const (
	Alarm    = supervise.Alarm
	Failover = supervise.Failover
	Restart  = supervise.Restart
)

var (
	Default = supervise.Default
	New     = supervise.New
)
