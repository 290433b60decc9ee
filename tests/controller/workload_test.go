package controller_test

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
	"github.com/holdfast-ha/holdfast/crmd/history"
)

// workload is a small configuration. A word in braces stands for a primitive.
type workload struct {
	xml       string
	instances map[string]int // by primitive
}

var workloads = map[string]workload{
	"primitive": {`<resources>{app}</resources>`, map[string]int{"app": 1}},
	"group":     {`<resources><group id="g">{fs}{app}</group></resources>`, map[string]int{"fs": 1, "app": 1}},
	"vm":        {`<resources>{vm}</resources>`, map[string]int{"vm": 1}},
	"primary":   {`<resources>` + promotableClone + `</resources>`, map[string]int{"db": 3}},
	"database": {`<resources>` + promotableClone + `{ip}</resources><constraints>` + followPrimary("ip") +
		`</constraints>`, map[string]int{"db": 3, "ip": 1}},
	"drbd": {`<resources>` + promotableClone + `<group id="g">{fs}{app}</group></resources><constraints>` +
		followPrimary("g") + `</constraints>`, map[string]int{"db": 3, "fs": 1, "app": 1}},
	"stack": {`<resources>` + storageClone + `{vm}</resources><constraints>` + followStorage("vm") + `</constraints>`,
		map[string]int{"san": 3, "vm": 1}},
	"served": {`<resources>` + storageClone + `<group id="g">{fs}{app}</group></resources><constraints>` +
		followStorage("g") + `</constraints>`, map[string]int{"san": 3, "fs": 1, "app": 1}},
	"lb": {`<resources><clone id="proxies">{proxy}</clone>{vip}</resources><constraints>
		<rsc_colocation id="c" rsc="vip" with-rsc="proxies" score="INFINITY"/></constraints>`,
		map[string]int{"proxy": 3, "vip": 1}},
	"nfs": {`<resources>{nfs}{vm}</resources><constraints><rsc_order id="o" first="nfs" then="vm"/></constraints>`,
		map[string]int{"nfs": 1, "vm": 1}},
	"chain": {`<resources>{nfs}<group id="g">{fs}{app}</group></resources><constraints>
		<rsc_order id="o" first="nfs" then="g"/></constraints>`, map[string]int{"nfs": 1, "fs": 1, "app": 1}},
	"mounts": {`<resources>{nfs}<clone id="sans">{san}</clone>{vm}</resources><constraints>` + followStorage("vm") +
		`<rsc_order id="o2" first="nfs" then="sans"/></constraints>`, map[string]int{"nfs": 1, "san": 3, "vm": 1}},
	"layers": {`<resources>` + storageClone + promotableClone + `{ip}</resources><constraints>` + followStorage("dbs") +
		followPrimary("ip") + `</constraints>`, map[string]int{"san": 3, "db": 3, "ip": 1}},
	"hosts": {`<resources>` + storageClone + `{vm}{vm2}</resources><constraints>` + followStorage("vm") +
		followStorage("vm2") + `</constraints>`, map[string]int{"san": 3, "vm": 1, "vm2": 1}},
	"gfs": {`<resources>` + storageClone + `<clone id="gs"><group id="g">{fs}{app}</group>` +
		formatMeta("gs", "interleave=true") + `</clone></resources><constraints>` + followStorage("gs") +
		`</constraints>`, map[string]int{"san": 3, "fs": 3, "app": 3}},
}

var (
	promotableClone = `<clone id="dbs">{db}` + formatMeta("dbs", "promotable=true", "notify={notify}") + `</clone>`
	storageClone    = `<clone id="sans">{san}` + formatMeta("sans", "interleave=true", "notify={notify}") + `</clone>`
)

func followPrimary(id string) string {
	return fmt.Sprintf(`<rsc_order id="%[1]s-o" first="dbs" first-action="promote" then="%[1]s" then-action="start"/>
		<rsc_colocation id="%[1]s-c" rsc="%[1]s" with-rsc="dbs" with-rsc-role="Promoted" score="INFINITY"/>`, id)
}

func followStorage(id string) string {
	return fmt.Sprintf(`<rsc_order id="%[1]s-o" first="sans" then="%[1]s"/>
		<rsc_colocation id="%[1]s-c" rsc="%[1]s" with-rsc="sans" score="INFINITY"/>`, id)
}

const fenceDevice = `<primitive id="fence" class="stonith" type="fence_lab"/>`

// dependents need their key on the same node, or anywhere in the case of nfs.
var dependents = map[string][]string{"fs": {"app"}, "db": {"ip", "fs"}, "san": {"vm", "vm2", "fs", "db"},
	"nfs": {"vm", "fs", "san"}}

// crossing is one run of a workload under events that follow each other within milliseconds or seconds.
type crossing struct {
	*slowCluster
	workload

	// The configuration. A new port needs a restart, and a new log a reload.
	ports, logs   map[string]int
	disabled      map[string]bool
	unmanaged     string // a primitive
	inMaintenance bool
	noProbes      bool
	retriesStarts bool
	defaults      string
	onFail        string // of the primary's monitor
	primary       string // the node with the best promotion score

	// params are those of the working instances, by "RSC@NODE". One that is active without them is broken.
	params map[string]map[string]string
	// begun counts the operations by task, and failNext is the task that fails once.
	begun    map[string]int
	failNext string
	// failingProbe is the instance whose probes fail without showing its role.
	failingProbe string

	events []string
	churns int // changes of an irrelevant attribute
	// mayStop is set once an event has given a reason to stop or demote something.
	mayStop bool
}

func newCrossing(t rapid.TB, w workload, seed uint64) *crossing {
	c := &crossing{slowCluster: newSlowCluster(t, seed), workload: w, ports: map[string]int{}, logs: map[string]int{},
		disabled: map[string]bool{}, params: map[string]map[string]string{}, begun: map[string]int{}}
	c.agent = history.Parameters{Reloads: true, Restart: []string{"port"}}
	c.beginAgent, c.powerOff, c.checkDrained = c.beginOperation, c.endInstances, c.checkNothingActive
	resources := []string{"resource-stickiness=100", "failure-timeout=" + c.pick("2", "50"),
		"migration-threshold=" + c.pick("1", "100"), "multiple-active=" + c.pick("stop_start", "stop_unexpected")}
	operations, notify := "record-pending="+c.pick("true", "true", "false"), c.pick("false", "true")
	c.defaults = "<rsc_defaults>" + formatMeta("rsc", resources...) + "</rsc_defaults><op_defaults>" +
		formatMeta("op", operations) + "</op_defaults>"
	c.xml, c.onFail = strings.ReplaceAll(c.xml, "{notify}", notify), c.pick("restart", "demote")
	c.log("settings: %v %s notify=%s on-fail=%s", resources, operations, notify, c.onFail)
	c.preferPrimary("n2")
	c.reconfigure()
	c.run(time.Minute)
	return c
}

func (c *crossing) pick(values ...string) string { return values[c.random.IntN(len(values))] }

func (c *crossing) hasSeen(events ...string) bool {
	return slices.ContainsFunc(events, func(e string) bool { return slices.Contains(c.events, e) })
}

func (c *crossing) preferPrimary(best string) {
	c.primary = best
	for _, node := range hypervisorNames {
		c.setScore(node)
	}
}

func (c *crossing) setScore(node string) {
	if c.instances["db"] > 0 && node != c.lost.Name {
		c.attribute(node, "master-db", map[bool]string{true: "1000", false: "5"}[node == c.primary])
	}
}

func (c *crossing) endInstances(node string) {
	for _, id := range append(slices.Collect(maps.Keys(c.instances)), "fence", slowResource) {
		delete(c.active, id+"@"+node)
		delete(c.promoted, id+"@"+node)
		delete(c.params, id+"@"+node)
	}
}

// configure allows the fence of a leaving node if what it leaves running may be managed again.
func (c *crossing) configure(text string) {
	if c.leaving != "" && c.hasSeen("maintenance", "node-maintenance", "unmanage") && !c.inMaintenance &&
		c.maintained != c.leaving {
		c.mayFence[c.leaving] = true
	}
	c.simulation.configure(text)
}

func (c *crossing) reconfigure() {
	c.options = fmt.Sprintf(`<nvpair id="f" name="stonith-enabled" value="true"/>
		<nvpair id="m" name="maintenance-mode" value="%t"/><nvpair id="p" name="enable-startup-probes" value="%t"/>
		<nvpair id="s" name="start-failure-is-fatal" value="%t"/>`, c.inMaintenance, !c.noProbes, !c.retriesStarts)
	text := strings.Replace(c.xml, "<resources>", "<resources>"+fenceDevice, 1)
	for id := range c.instances {
		monitors := `<op id="ID-m" name="monitor" interval="30s"/>`
		meta := []string{fmt.Sprint("allow-migrate=", strings.HasPrefix(id, "vm"))}
		if id == "db" {
			monitors += `<op id="ID-p" name="monitor" interval="29s" role="Promoted" on-fail="` + c.onFail + `"/>`
		}
		if c.unmanaged == id {
			meta = append(meta, "is-managed=false")
		}
		if c.disabled[id] {
			meta = append(meta, "target-role=Stopped")
		}
		primitive := fmt.Sprintf(`<primitive id="ID" class="ocf" provider="test" type="ID">
			<instance_attributes id="ID-i"><nvpair id="ID-port" name="port" value="%d"/>
			<nvpair id="ID-log" name="log" value="%d"/></instance_attributes><operations>%s</operations>%s</primitive>`,
			c.ports[id], c.logs[id], monitors, formatMeta(id, meta...))
		text = strings.Replace(text, "{"+id+"}", strings.ReplaceAll(primitive, "ID", id), 1)
	}
	c.configure(text + c.defaults)
}

// beginOperation is the agent. An instance counts as active from the beginning of its start to the end of its stop.
func (c *crossing) beginOperation(node string, op opqueue.Op) func() opqueue.Outcome {
	key := op.Rsc + "@" + node
	if c.begun[op.Task]++; !op.Recurring() {
		c.log("%s begins on %s", op.Key(), node)
	}
	switch op.Task {
	case "start":
		c.active[key] = true
		c.setScore(node)
	case "promote":
		c.promoted[key] = true
	}
	c.checkSafety(node, op)
	target := c.nodes[op.Meta["migrate_target"]]
	return func() opqueue.Outcome {
		hasLostTarget := op.Task == "migrate_to" && target != c.nodes[op.Meta["migrate_target"]]
		if hasLostTarget || op.Task == "monitor" && !op.Recurring() && key == c.failingProbe {
			return opqueue.Outcome{RC: lrm.RCError}
		}
		if op.Task != c.failNext || op.Class == "stonith" {
			return opqueue.Outcome{RC: c.endOperation(node, op)}
		}
		return c.failOperation(node, op)
	}
}

// failOperation breaks the instance, or times out after doing its work.
func (c *crossing) failOperation(node string, op opqueue.Op) opqueue.Outcome {
	key := op.Rsc + "@" + node
	if c.failNext = ""; op.Task == "stop" {
		c.mayFence[node] = true
	}
	switch {
	case c.random.IntN(3) == 0:
		c.endOperation(node, op)
		return opqueue.Outcome{Status: lrm.Timeout, RC: lrm.RCError}
	case op.Task != "monitor":
		delete(c.params, key)
	case c.promoted[key] && c.random.IntN(2) == 0:
		return opqueue.Outcome{RC: lrm.RCFailedPromoted}
	}
	return opqueue.Outcome{RC: lrm.RCError}
}

func (c *crossing) checkNothingActive(node string) {
	for id := range c.instances {
		if c.active[id+"@"+node] && !c.hasSeen("maintenance", "node-maintenance", "unmanage") {
			c.t.Fatalf("unclean shutdown: %s is active on %s", id, node)
		}
	}
}

func (c *crossing) checkSafety(node string, op opqueue.Op) {
	switch isDown := op.Task == "stop" || op.Task == "demote"; {
	case op.Class == "stonith":
	case c.m.Status().Transition > 100+c.churns:
		c.t.Fatalf("replanning loop: %s on %s", op.Key(), node)
	case len(c.where(op.Rsc)) > max(1, c.instances[op.Rsc]):
		c.t.Fatalf("double start: %s is active on %v", op.Rsc, c.where(op.Rsc))
	case len(c.promoted) > 1:
		c.t.Fatalf("two primaries: %v", c.promoted)
	case isDown && !c.mayStop:
		c.t.Fatalf("needless outage: %s on %s", op.Key(), node)
	case c.hasSeen("remove"): // orphans have no order
	case c.hasSeen("unmanage", "node-maintenance"): // a dependency may stop under an unmanaged resource
	case isDown && c.hasSeen("quorum") && c.hasSeen("refresh", "cleanup", "restart"): // such a stop waits for no probe
	case isDown && c.isNeeded(op.Rsc, node):
		c.t.Fatalf("wrong order: %s on %s while its dependent is active", op.Key(), node)
	case (op.Task == "start" || op.Task == "migrate_from") && !c.hasDependencies(op.Rsc, node):
		c.t.Fatalf("early start: %s on %s", op.Key(), node)
	}
}

func (c *crossing) isNeeded(id, node string) bool {
	return c.active[id+"@"+node] && slices.ContainsFunc(dependents[id], func(dependent string) bool {
		return c.active[dependent+"@"+node] || id == "nfs" && len(c.where(dependent)) > 0 && c.lost.Name == ""
	})
}

func (c *crossing) hasDependencies(dependent, node string) bool {
	for id := range c.instances {
		isUp := c.active[id+"@"+node] && (id != "db" || c.promoted[id+"@"+node])
		if id == "nfs" {
			isUp = len(c.where(id)) > 0 || c.hasSeen("isolate") || len(c.mayFence) > 0
		}
		if slices.Contains(dependents[id], dependent) && !isUp {
			return false
		}
	}
	return true
}

func (c *crossing) endOperation(node string, op opqueue.Op) lrm.RC {
	key := op.Rsc + "@" + node
	switch op.Task {
	case "start":
		if c.params[key] == nil {
			c.params[key] = maps.Clone(op.Params)
		}
	case "monitor":
		if !op.Recurring() && c.params[key] != nil { // as in Pacemaker, a probe vouches for its parameters
			c.params[key] = maps.Clone(op.Params)
		}
	case "reload-agent": // a failure would ban the node, like that of a start
		if c.params[key] != nil {
			c.params[key]["log"] = op.Params["log"]
		}
		return lrm.RCOK
	case "stop":
		delete(c.active, key)
		delete(c.params, key)
		fallthrough
	case "demote":
		delete(c.promoted, key)
		return lrm.RCOK
	}
	switch {
	case !c.active[key]:
		delete(c.promoted, key)
		return lrm.RCNotRunning
	case c.params[key] == nil && c.promoted[key] && op.Task == "monitor":
		return lrm.RCFailedPromoted
	case c.params[key] == nil:
		return lrm.RCError
	case op.Task == "monitor" && c.promoted[key]:
		return lrm.RCPromoted
	case op.Task == "migrate_to" && (node == c.lost.Name || op.Meta["migrate_target"] == c.lost.Name):
		return lrm.RCError
	case op.Task == "migrate_to":
		target := op.Rsc + "@" + op.Meta["migrate_target"]
		c.active[target], c.params[target] = true, c.params[key]
		delete(c.active, key)
		delete(c.params, key)
	}
	return lrm.RCOK
}

func (c *crossing) setStandby(only string) {
	for _, node := range hypervisorNames {
		c.attribute(node, "standby", strconv.FormatBool(node == only))
	}
}

// checkConverged wants every instance to work with the configured parameters, and to be monitored.
func (c *crossing) checkConverged() {
	c.run(4 * time.Minute)
	for _, id := range slices.Sorted(maps.Keys(c.instances)) {
		if len(c.where(id)) != c.instances[id] {
			c.t.Fatalf("lasting outage: %s is active on %v", id, c.where(id))
		}
		for _, node := range c.where(id) {
			switch params := c.params[id+"@"+node]; {
			case params == nil:
				c.t.Fatalf("not recovered: %s on %s", id, node)
			case !c.nodes[node].queue.HasMonitor(id):
				c.t.Fatalf("not monitored: %s on %s", id, node)
			case params["port"] != strconv.Itoa(c.ports[id]):
				c.t.Fatalf("not restarted: %s on %s has %v", id, node, params)
			case params["log"] != strconv.Itoa(c.logs[id]) && id != "db": // as in Pacemaker, a demotion cancels it
				c.t.Fatalf("not reloaded: %s on %s has %v", id, node, params)
			case id == "ip" && !c.promoted["db@"+node]:
				c.t.Fatalf("no primary: ip is on %s, and promoted are %v", node, c.promoted)
			}
		}
	}
}
