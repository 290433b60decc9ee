// Package timing finds timeouts that contradict each other.
package timing

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// Problems is FindProblems without a clock, so sets with a date rule do not apply.
func Problems(conf *cibxml.Element, token, grace int64) []api.TimeoutProblem {
	return FindProblems(conf, time.Time{}, token, grace)
}

// FindProblems compares the timeouts of a configuration with each other and with the token and its grace (ms). conf
// may be nil.
func FindProblems(conf *cibxml.Element, now time.Time, token, grace int64) []api.TimeoutProblem {
	r, config := &reader{}, effective.New(conf, now)
	if w := config.Options().WatchdogTimeout.Milliseconds(); w > 0 && w < token+grace {
		r.add("stonith-watchdog-timeout", "stonith-watchdog-timeout is %s: a node that is declared lost after token "+
			"and stall_grace (%s) may be assumed dead before its watchdog has fired",
			value.Span(w), value.Span(token+grace))
	}
	for _, p := range config.Primitives() {
		if !p.IsFenceDevice() {
			r.resource(p, config.Options().ShutdownEscalation)
		}
	}
	return r.list
}

type reader struct {
	list []api.TimeoutProblem
}

func (r *reader) add(setting, format string, args ...any) {
	r.list = append(r.list, api.TimeoutProblem{Setting: setting, Text: fmt.Sprintf(format, args...)})
}

// resource: a failure must not be forgotten before the next can happen, and a stop that may take longer than a
// shutdown may is cut off.
func (r *reader) resource(p *effective.Resource, escalation time.Duration) {
	span := func(d time.Duration) string { return value.Span(d.Milliseconds()) }
	if failure := p.FailureTimeout(); failure > 0 {
		threshold := p.Meta().Get("migration-threshold")
		for _, m := range p.Monitors() {
			if threshold != "" && threshold != "1" && failure <= m.Interval+m.Timeout {
				r.add("failure-timeout of "+p.ID, "failure-timeout of %s is %s, but its monitor runs every %s and "+
					"may take %s: failures expire before migration-threshold is reached",
					p.ID, span(failure), span(m.Interval), span(m.Timeout))
			}
		}
	}
	if timeout := p.Timeout("stop"); timeout > escalation {
		r.add("stop of "+p.ID, "the stop of %s may take %s, but a node's shutdown is limited to %s "+
			"(shutdown-escalation)", p.ID, span(timeout), span(escalation))
	}
}
