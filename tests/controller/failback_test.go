package controller_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/controller"
)

const slowStart = 15 * time.Second

// runFailbacks calls script when n2, which the service prefers, has returned and has begun a slow start of a clone.
func runFailbacks(t *testing.T, script func(c *crossing, service string)) {
	for workload, service := range map[string]string{"served": "app", "drbd": "app", "layers": "ip", "lb": "vip"} {
		runCrossings(t, workload, func(c *crossing) {
			c.defaults = "" // no stickiness, and no failure-timeout
			c.xml = strings.Replace(c.xml, "</constraints>",
				`<rsc_location id="home" rsc="`+service+`" node="n2" score="50"/></constraints>`, 1)
			c.inject("port", service, "")
			c.run(time.Minute)
			c.downtime = time.Minute
			c.inject(c.pick("standby", "isolate"), "", "n2")
			c.run(c.downtime)
			c.durations["start"], c.mayStop = slowStart, false
			if c.hasSeen("standby") {
				c.setStandby("")
			}
			c.await("start")
			script(c, service)
		})
	}
}

func TestFailback_StopsNothingUntilTheCloneHasStarted(t *testing.T) {
	runFailbacks(t, func(c *crossing, service string) {
		c.inject(c.pick("reconnect", "takeover", "cleanup"), service, "n3")
		c.run(slowStart)
		if node := c.where(service)[0]; c.promoted["db@"+node] && !c.workers[node].Monitored("db") {
			c.t.Fatalf("the primary on %s is not monitored", node)
		}
		c.mayStop = true
		if c.run(2 * time.Minute); !slices.Equal(c.where(service), []string{"n2"}) {
			c.t.Fatalf("%s is active on %v", service, c.where(service))
		}
	})
}

func TestFailback_LeavesTheServiceAloneIfTheCloneFailsToStart(t *testing.T) {
	runFailbacks(t, func(c *crossing, service string) {
		c.run(slowStart - time.Second)
		c.failNext, c.mayStop = "start", true
		key, demotions := service+"@"+c.where(service)[0], c.begun["demote"]
		isInterrupted := func() bool { return !c.active[key] || c.begun["demote"] > demotions }
		if c.runUntil(time.Minute, isInterrupted); isInterrupted() {
			c.t.Fatalf("%s was interrupted", key)
		}
		c.inject("cleanup", "", "")
	})
}

func TestFailback_DelaysNoForcedStop(t *testing.T) {
	runFailbacks(t, func(c *crossing, service string) {
		node, stops := c.where(service)[0], c.begun["stop"]
		c.inject(c.pick("failure", "standby", "quorum"), service, node)
		if c.run(slowStart); c.begun["stop"] == stops {
			c.t.Fatalf("nothing was stopped on %s", node)
		}
	})
}

func TestFailback_NoRetryDuringAStartElsewhere(t *testing.T) {
	runCrossings(t, "primitive", func(c *crossing) {
		c.durations["start"], c.failNext = slowStart, "start"
		c.defaults = ""
		c.inject("port", "app", "")
		c.await("start")
		failed := c.where("app")[0]
		c.await("start")
		if c.run(slowStart / 2); !controller.FindActiveElsewhere(c.m, failed)["app"] {
			c.t.Fatalf("%s may retry app, which is starting on %v", failed, c.where("app"))
		}
	})
}
