package controller_test

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
)

var crossingSeeds = flag.Uint64("crossing.seeds", 12, "how many seeds each case of TestCrossing runs")

var (
	// harmlessEvents must not interrupt any service.
	harmlessEvents = []string{"refresh", "cleanup", "reload", "takeover", "reconnect", "maintenance"}
	crossingEvents = append([]string{"failure", "port", "standby", "switchover", "disable", "remove", "restart",
		"isolate", "fail", "error", "quorum", "bmc", "heal", "shutdown"}, harmlessEvents...)
	// unmanagedEvents end the checks of the order, so they have runs of their own.
	unmanagedEvents = append([]string{"unmanage", "node-maintenance"}, crossingEvents...)
	agentTasks      = []string{"start", "stop", "monitor", "promote", "demote", "migrate_to", "migrate_from"}
)

// inject applies an event to a primitive, a node, or both.
func (c *crossing) inject(event, id, node string) {
	c.log("event: %s (%s, %s)", event, id, node)
	c.events, c.mayStop = append(c.events, event), c.mayStop || !slices.Contains(harmlessEvents, event)
	switch event {
	case "refresh", "cleanup":
		c.step(controller.Cleanup{Request: api.CleanupRequest{Resource: c.pick(id, ""), Refresh: event == "refresh"}})
	case "reload":
		c.logs[id]++
		c.reconfigure()
	case "port":
		c.ports[id]++
		c.reconfigure()
	case "disable":
		c.disabled[id] = !c.disabled[id]
		c.reconfigure()
	case "maintenance":
		c.inMaintenance = !c.inMaintenance
		c.reconfigure()
	case "node-maintenance":
		c.maintained = c.pick(node, node, "")
		c.reconfigure()
	case "unmanage":
		c.unmanaged = c.pick(id, id, "")
		c.reconfigure()
	case "no-probes":
		c.noProbes = true
		c.reconfigure()
	case "remove":
		c.configure("<resources>" + fenceDevice + "</resources>")
	case "failure":
		delete(c.params, id+"@"+node)
		c.execute(node, opqueue.Trigger{Rsc: id})
	case "fail":
		if c.active[id+"@"+node] {
			_ = c.workers[node].Fail(id, c.now.Unix()) // refused while the history is deleted
		}
	case "standby":
		c.setStandby(node)
	case "switchover":
		c.preferPrimary(node)
	case "isolate":
		if c.canSpareNode() {
			c.isolate(node)
		}
	case "heal":
		if c.lost.Name != "" && !c.busy["boot"] {
			c.mayFence[c.lost.Name] = true // the request may be in flight
			c.rejoin()
		}
	case "shutdown":
		if c.canSpareNode() {
			c.leaving = node
			c.attribute(node, "shutdown", fmt.Sprint(c.now.Unix()))
		}
	case "error":
		if task := c.pick(agentTasks...); task != "stop" || c.canSpareNode() {
			c.failNext = task
		}
	case "quorum":
		c.setQuorum(!c.view.Quorum.Quorate)
	case "bmc":
		c.fencingFailsUntil = c.now.Add(70 * time.Second)
	case "reconnect":
		c.breakConnection(node)
	case "restart":
		if node != c.dc {
			c.restartDaemon(node)
		}
	case "takeover":
		if node != c.dc && node != c.lost.Name {
			c.moveDC(node)
		}
	default:
		c.t.Fatalf("unknown event %q", event)
	}
}

// canSpareNode keeps two nodes in the membership.
func (c *crossing) canSpareNode() bool {
	return c.lost.Name == "" && c.leaving == "" && c.failNext != "stop" && len(c.mayFence) == 0
}

// await runs until the next operation of a task has begun.
func (c *crossing) await(task string) {
	before := c.begun[task]
	if c.runUntil(time.Minute, func() bool { return c.begun[task] > before }); c.begun[task] == before {
		c.t.Fatalf("no %s has begun", task)
	}
}

// finishRun ends all faults and restrictions. An incomplete history shows only at the next change, so it makes one.
func (c *crossing) finishRun() {
	if c.hasSeen("standby", "disable", "remove", "maintenance", "node-maintenance", "unmanage") {
		c.log("event: everything may run again")
		clear(c.disabled)
		c.inMaintenance, c.unmanaged, c.maintained = false, "", ""
		c.reconfigure()
		c.setStandby("")
	}
	c.setQuorum(true)
	c.failNext = ""
	clear(c.durations)
	c.checkConverged()
	c.inject("port", c.pickPrimitive(), "")
	c.checkConverged()
}

func (c *crossing) pickPrimitive() string { return c.pick(slices.Sorted(maps.Keys(c.instances))...) }

func runCrossings(t *testing.T, workload string, script func(*crossing)) {
	for seed := range *crossingSeeds {
		t.Run(fmt.Sprint(workload, "/", seed), func(t *testing.T) {
			c := newCrossing(t, workloads[workload], seed)
			script(c)
			c.finishRun()
		})
	}
}

func (c *crossing) injectRandomEvents(events []string) {
	if c.random.IntN(2) == 0 {
		c.failNext, c.mayStop = c.pick(agentTasks...), true
	}
	c.durations[c.pick(append(agentTasks, "reload-agent", "notify", "")...)] = 10 * time.Second
	c.log("settings: failing %q, slow %v", c.failNext, c.durations)
	for range 3 + c.random.IntN(7) {
		id, node := c.pickPrimitive(), c.pick(hypervisorNames...)
		if on := c.where(id); len(on) == 1 && c.random.IntN(4) > 0 {
			node = on[0]
		}
		c.inject(c.pick(events...), id, node)
		for range c.random.IntN(6) {
			c.run(c.drawLatency())
		}
		if c.random.IntN(4) == 0 {
			c.run(time.Duration(c.random.IntN(20)) * time.Second)
		}
	}
}

func TestCrossing_RandomEvents(t *testing.T) {
	for workload := range workloads {
		runCrossings(t, workload, func(c *crossing) { c.injectRandomEvents(crossingEvents) })
	}
}

func TestCrossing_RandomEventsWithUnmanagedResources(t *testing.T) {
	for workload := range workloads {
		runCrossings(t, workload, func(c *crossing) { c.injectRandomEvents(unmanagedEvents) })
	}
}

// The DC gets the result of the start after it has sent the deletion, and sends a monitor instead of a probe.
func TestCrossing_CleanupAndTheResultOfAStart(t *testing.T) {
	runCrossings(t, "primitive", func(c *crossing) {
		c.durations["start"] = 10 * time.Second
		c.inject("failure", "app", c.where("app")[0])
		c.await("start")
		node := c.where("app")[0]
		c.runUntil(time.Minute, func() bool { return c.params["app@"+node] != nil })
		c.busy["to "+node] = true
		c.inject("cleanup", "app", "")
		c.run(10 * time.Second)
		c.busy["to "+node] = false
	})
}

func TestCrossing_FailedMigrationOutlastsTheFailureTimeout(t *testing.T) {
	for _, task := range []string{"migrate_to", "migrate_from"} {
		runCrossings(t, "vm", func(c *crossing) {
			c.failNext, c.durations[task], c.durations["stop"] = task, 10*time.Second, 10*time.Second
			c.inject("standby", "", c.where("vm")[0])
			c.await(task)
			c.setStandby("")
			c.run(time.Minute)
		})
	}
}

func TestCrossing_DependencyRestartsDuringAMigration(t *testing.T) {
	for workload, dependency := range map[string]string{"stack": "san", "nfs": "nfs"} {
		runCrossings(t, workload, func(c *crossing) {
			c.durations["migrate_from"] = 15 * time.Second
			c.inject("standby", "", c.where("vm")[0])
			c.await("migrate_from")
			c.inject("port", dependency, "")
			c.run(time.Minute)
		})
	}
}

func TestCrossing_DeferredStopIsNotAnnouncedRepeatedly(t *testing.T) {
	runCrossings(t, "stack", func(c *crossing) {
		c.durations["migrate_from"] = 15 * time.Second
		c.inject("standby", "", c.where("vm")[0])
		c.await("migrate_from")
		before := c.begun["notify"]
		c.inject("standby", "", c.where("vm")[0])
		if c.run(14 * time.Second); c.begun["notify"]-before > 6 {
			c.t.Fatalf("%d notifications during the migration", c.begun["notify"]-before)
		}
	})
}

// The DC learns of the migration's success only after the target has been fenced and has returned.
func TestCrossing_MigrationTargetReturnsWithoutTheMachine(t *testing.T) {
	runCrossings(t, "vm", func(c *crossing) {
		source := c.where("vm")[0]
		c.durations["migrate_to"] = 10 * time.Second
		c.inject("standby", "", source)
		c.await("migrate_to")
		c.setStandby("")
		c.runUntil(time.Minute, func() bool { return !c.active["vm@"+source] })
		c.busy["from "+source] = true
		c.inject("isolate", "", c.where("vm")[0])
		c.runUntil(time.Minute, func() bool { return c.lost.Name == "" })
		c.busy["from "+source] = false
		c.checkConverged()
	})
}

// A probe that has found the primary stays in the history, and the reload replaces the record of the demotion.
func TestCrossing_PlanDuringTheReloadOfAFormerPrimary(t *testing.T) {
	runCrossings(t, "database", func(c *crossing) {
		for _, event := range []string{"refresh", "switchover"} {
			c.inject(event, "db", "n3")
			c.run(time.Minute)
		}
		c.mayStop, c.durations["reload-agent"] = false, 10*time.Second
		c.inject("reload", "db", "")
		c.await("reload-agent")
		c.attribute("n1", "irrelevant", "1")
	})
}

func TestCrossing_MonitorIsCancelledForAnEarlierDC(t *testing.T) {
	runCrossings(t, "primitive", func(c *crossing) {
		c.durations["monitor"] = 15 * time.Second
		c.await("monitor")
		c.inject("maintenance", "", "")
		c.run(7 * time.Second)
		c.inject("maintenance", "", "")
		c.inject("takeover", "", "n3")
		c.checkConverged()
	})
}

// The fence device is down for longer than the failure-timeout, and no probe would find the resource.
func TestCrossing_FailedStopExpires(t *testing.T) {
	runCrossings(t, "group", func(c *crossing) {
		c.inject("no-probes", "", "")
		c.inject("bmc", "", "")
		c.failNext = "stop"
		c.inject("standby", "", c.where("app")[0])
		c.run(2 * time.Minute)
		c.noProbes = false
	})
}

func TestCrossing_ProbeOfThePrimaryFails(t *testing.T) {
	runCrossings(t, "drbd", func(c *crossing) {
		c.failProbe("db", "n2", c.pick("refresh", "restart"))
	})
	runCrossings(t, "primary", func(c *crossing) {
		c.events = append(c.events, "node-maintenance")
		c.maintained = "n2"
		c.reconfigure()
		c.preferPrimary("n3")
		c.run(time.Minute)
		c.failProbe("db", "n2", c.pick("refresh", "restart"))
	})
}

// The failed probe is the only record of the resource when its history is deleted again.
func TestCrossing_RefreshAfterAFailedProbe(t *testing.T) {
	runCrossings(t, "primitive", func(c *crossing) {
		node := c.where("app")[0]
		c.inject("no-probes", "", "")
		c.inject("maintenance", "", "")
		c.inject("standby", "", node)
		c.run(time.Minute)
		c.failProbe("app", node, "refresh")
		c.inject("refresh", "app", "")
		c.inject("maintenance", "", "")
		c.run(time.Minute)
		c.noProbes = false
	})
}

// failProbe has an event delete the history of an instance, whose probes then fail for a minute.
func (c *crossing) failProbe(id, node, event string) {
	c.failingProbe, c.mayStop = id+"@"+node, true
	c.inject(event, id, node)
	c.run(time.Minute)
	c.failingProbe = ""
}

func TestCrossing_FenceAfterACleanShutdownNamesTheResource(t *testing.T) {
	c := newCrossing(t, workloads["primitive"], 0)
	node := c.where("app")[0]
	c.inject("maintenance", "", "")
	c.inject("shutdown", "", node)
	c.busy["boot"], c.busy["fenced"] = true, true
	c.run(time.Minute)
	c.inject("maintenance", "", "")
	c.run(10 * time.Second)
	want := node + " left the cluster, but app is thought to be active there"
	if len(c.fences) != 1 || c.fences[0].Reason != want {
		t.Errorf("got the fences %+v, want one because %s", c.fences, want)
	}
}

// The node has been told to leave, so it answers no probe for the resource that it leaves running.
func TestCrossing_RefreshWhileANodeLeavesInMaintenance(t *testing.T) {
	runCrossings(t, "primitive", func(c *crossing) {
		node := c.where("app")[0]
		c.events, c.maintained = append(c.events, "node-maintenance"), node
		c.reconfigure()
		c.run(time.Minute)
		c.busy["to "+node] = true
		c.inject("shutdown", "", node)
		c.runUntil(time.Minute, func() bool { return c.findAction(node) >= 0 })
		c.inject("refresh", "app", "")
		c.busy["to "+node] = false
		c.run(time.Minute)
	})
}

func TestCrossing_NewParameterAfterAFailedStart(t *testing.T) {
	runCrossings(t, "primitive", func(c *crossing) {
		c.defaults, c.retriesStarts, c.failNext = "", true, "start"
		c.inject("port", "app", "")
		c.run(20 * time.Second)
		c.inject("port", "app", "")
	})
}
