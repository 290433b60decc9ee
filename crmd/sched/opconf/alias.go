// Package opconf keeps the former import path of sched/opconf working.
//
// Deprecated: import github.com/holdfast-ha/holdfast/sched/opconf.
package opconf

import "github.com/holdfast-ha/holdfast/sched/opconf"

type (
	Change   = opconf.Change
	Conf     = opconf.Conf
	Digests  = opconf.Digests
	Resolver = opconf.Resolver
	Response = opconf.Response
)

const (
	Changed = opconf.Changed
	Restart = opconf.Restart
	Same    = opconf.Same
	Unknown = opconf.Unknown
)

var (
	Enabled  = opconf.Enabled
	Find     = opconf.Find
	Interval = opconf.Interval
	IsProbe  = opconf.IsProbe
	New      = opconf.New
)
