package opqueue

import (
	"testing"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

func TestTrigger_RunsOnlyTheMostFrequentMonitor(t *testing.T) {
	s := newScript(t)
	s.step(Submit{op("a", "monitor", 900)})
	s.done("a_monitor_900", lrm.RCOK)
	s.step(Submit{op("a", "monitor", 500)})
	s.done("a_monitor_500", lrm.RCOK)
	s.log = nil
	s.after(10)
	s.step(Trigger{"a"})
	s.done("a_monitor_500", lrm.RCNotRunning)
	s.want("10 begin a_monitor_500", "10 report 2 a_monitor_500 complete rc 7 changed")
}

func TestTrigger_RepeatsARunningMonitorOnce(t *testing.T) {
	s := newScript(t)
	s.step(Submit{op("a", "monitor", 500)})
	s.log = nil
	s.step(Trigger{"a"})
	s.step(Trigger{"a"})
	s.done("a_monitor_500", lrm.RCOK)
	s.done("a_monitor_500", lrm.RCOK)
	s.wake()
	s.want("0 report 1 a_monitor_500 complete rc 0 first", "0 begin a_monitor_500", "500 begin a_monitor_500")
}

func TestTrigger_DoesNothingWithoutAnActiveMonitor(t *testing.T) {
	s := newScript(t)
	delayed := op("delayed", "monitor", 500)
	delayed.StartDelayMs = 100
	s.step(Submit{delayed})
	s.step(Submit{op("stopping", "monitor", 500)})
	s.step(Submit{op("stopping", "stop", 0)})
	s.step(Submit{op("probed", "monitor", 0)})
	s.log = nil
	for _, rsc := range []string{"delayed", "stopping", "probed", "unknown"} {
		s.step(Trigger{rsc})
		if s.q.HasMonitor(rsc) {
			t.Errorf("%s has a monitor to trigger", rsc)
		}
	}
	s.want()
}
