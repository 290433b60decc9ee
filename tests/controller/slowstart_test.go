package controller_test

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// slowResource is unrelated to the workload. Its start outlasts the run, as a restore does, so no transition ends.
const slowResource = "archive"

func (c *crossing) beginSlowStart() {
	c.xml = strings.Replace(c.xml, "</resources>", `<primitive id="`+slowResource+`" class="ocf" provider="test"
		type="slow"><operations><op id="slow" name="start" interval="0" timeout="2h"/></operations></primitive>
		</resources>`, 1)
	c.slowStarts = map[string]time.Duration{slowResource: time.Hour}
	c.defaults = "<rsc_defaults>" + formatMeta("rsc", "resource-stickiness=100") + "</rsc_defaults>"
	c.retriesStarts = true // failures expire only between transitions
	c.reconfigure()
	c.await("start")
}

func TestSlowStart_DelaysNoUnrelatedRecovery(t *testing.T) {
	// A node cannot leave during the start.
	events := slices.DeleteFunc(slices.Clone(crossingEvents), func(e string) bool { return e == "shutdown" })
	for workload := range workloads {
		runCrossings(t, workload, func(c *crossing) {
			c.beginSlowStart()
			c.injectRandomEvents(events)
		})
	}
}

func TestSlowStart_DoesNotTimeOutTheStopBehindIt(t *testing.T) {
	runCrossings(t, "primitive", func(c *crossing) {
		c.beginSlowStart()
		node := c.where(slowResource)[0]
		c.inject("standby", "", node)
		c.run(5 * time.Minute)
		c.inject(c.pick("takeover", "reconnect", "refresh", "reload"), "app", c.pick(hypervisorNames...))
		if c.run(time.Hour); c.active[slowResource+"@"+node] {
			c.t.Fatalf("it was not stopped on %s", node)
		}
	})
}

func TestSlowReload_DoesNotTimeOutTheStopBehindIt(t *testing.T) {
	runCrossings(t, "primitive", func(c *crossing) {
		c.defaults = "<op_defaults>" + formatMeta("op", "timeout=10min") + "</op_defaults>"
		c.durations["reload-agent"], c.durations["stop"] = 9*time.Minute, 9*time.Minute
		c.inject("reload", "app", "")
		c.await("reload-agent")
		c.inject("disable", "app", "")
		c.run(time.Minute)
		c.inject(c.pick("takeover", "reconnect", "cleanup"), "app", c.pick(hypervisorNames...))
		if c.run(20 * time.Minute); len(c.where("app")) > 0 {
			c.t.Fatalf("app is active on %v", c.where("app"))
		}
	})
}

func TestSlowStart_IsNotUndoneForAFaultThatHasEnded(t *testing.T) {
	runCrossings(t, "primitive", func(c *crossing) {
		c.beginSlowStart()
		c.inject(c.pick("standby", "quorum"), "", c.where(slowResource)[0])
		c.run(20 * time.Second)
		c.setStandby("")
		c.setQuorum(true)
		c.run(time.Minute)
		c.mayStop = false
		c.run(time.Hour)
	})
}
