package controller_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
)

var hypervisorNames = []string{"n1", "n2", "n3"}

// hypervisors is a cluster of virtual machines that live-migrate, and may need a storage clone on their node.
type hypervisors struct {
	replans
	draw       *rapid.T
	machines   []string
	hasStorage bool
	stickiness int
	preferred  map[string]string // by machine
	standby    string
	// mayRestart are the machines that a fault has hit since the cluster was last idle.
	mayRestart map[string]bool
	// broken are the keys of the migrations that have lost their target.
	broken map[string]bool
}

func newHypervisors(t *rapid.T) *hypervisors {
	h := &hypervisors{replans: replans{simulation: simulate(t, noResources)}, draw: t,
		machines:   []string{"vm1", "vm2"}[:rapid.IntRange(1, 2).Draw(t, "machines")],
		hasStorage: rapid.Bool().Draw(t, "storage"), stickiness: rapid.IntRange(0, 1).Draw(t, "stickiness"),
		preferred: map[string]string{}, mayRestart: map[string]bool{}, broken: map[string]bool{}}
	h.clones["storage"] = true
	h.skew = map[string]time.Duration{h.drawNode(): time.Duration(rapid.IntRange(-1, 1).Draw(t, "skew")) * time.Hour}
	h.options = `<nvpair id="f" name="stonith-enabled" value="true"/>`
	h.lasts = func(o api.Order) bool { return o.Task != "monitor" && o.Class != "stonith" }
	h.applyConfiguration()
	h.settle()
	return h
}

func (h *hypervisors) drawNode() string {
	return rapid.SampledFrom(hypervisorNames).Draw(h.draw, "node")
}

func (h *hypervisors) applyConfiguration() {
	const agent = `class="ocf" provider="pacemaker" type="Dummy"`
	resources, constraints := `<primitive id="fence" class="stonith" type="fence_lab"/>`, ""
	if h.hasStorage {
		resources += `<clone id="storage-clone"><primitive id="storage" ` + agent + `/></clone>`
	}
	for _, vm := range h.machines {
		resources += fmt.Sprintf(`<primitive id="%[1]s" %[2]s><meta_attributes id="%[1]s-meta">
			<nvpair id="%[1]s-live" name="allow-migrate" value="true"/>
			<nvpair id="%[1]s-sticky" name="resource-stickiness" value="%[3]d"/></meta_attributes>
			<operations><op id="%[1]s-monitor" name="monitor" interval="10s"/></operations></primitive>`,
			vm, agent, h.stickiness)
		if node := h.preferred[vm]; node != "" {
			constraints += fmt.Sprintf(`<rsc_location id="%[1]s-on" rsc="%[1]s" node="%s" score="100"/>`, vm, node)
		}
		if h.hasStorage {
			constraints += fmt.Sprintf(`<rsc_order id="%[1]s-after" first="storage-clone" then="%[1]s"/>
				<rsc_colocation id="%[1]s-with" rsc="%[1]s" with-rsc="storage-clone" score="INFINITY"/>`, vm)
		}
	}
	h.configure("<resources>" + resources + "</resources><constraints>" + constraints + "</constraints>")
}

// handOver moves a machine as its hypervisor does, some time before migrate_to returns.
func (h *hypervisors) handOver(op submitted) {
	if source := op.order.Rsc + "@" + op.node; h.active[source] && !h.broken[op.order.Key] {
		delete(h.active, source)
		h.active[op.order.Rsc+"@"+op.order.Meta["migrate_target"]] = true
	}
}

func (h *hypervisors) endOperation(op submitted, fails bool) {
	vm, isHere := op.order.Rsc, h.active[op.order.Rsc+"@"+op.node]
	switch op.order.Task {
	case "migrate_to":
		if fails = fails || isHere && h.broken[op.order.Key]; !fails {
			h.handOver(op)
		}
	case "migrate_from":
		fails = fails || !isHere
	case "stop":
		if isHere && slices.Contains(h.machines, vm) && !h.mayRestart[vm] {
			h.t.Fatalf("%s was stopped on %s without a fault", vm, op.node)
		}
	}
	h.refuses = func(o api.Order) lrm.RC {
		if fails && o.Key == op.order.Key {
			return lrm.RCError
		}
		return lrm.RCOK
	}
	h.end(op)
	for _, vm := range h.machines {
		for _, node := range h.where(vm) {
			if h.hasStorage && !h.active["storage@"+node] {
				h.t.Fatalf("%s runs on %s without its storage", vm, node)
			}
		}
	}
}

func (h *hypervisors) forceReplan() {
	h.load++
	h.attribute(h.dc, "load", fmt.Sprint(h.load))
	h.pass(controller.DefaultTimes().AbortWait)
}

// settle ends all operations. Each machine must then run once, and stay as it is in another plan.
func (h *hypervisors) settle() {
	h.thinks = false
	h.decide()
	for range 40 {
		if h.pass(time.Second); len(h.running) > 0 {
			h.endOperation(h.running[0], false)
		}
	}
	for _, vm := range h.machines {
		if on := h.where(vm); len(on) != 1 || on[0] == h.standby || len(h.running) > 0 {
			h.t.Fatalf("%s runs on %v, with %d operations in flight", vm, on, len(h.running))
		}
	}
	clear(h.mayRestart)
	h.forceReplan()
}

// administer does something that is no reason to restart a machine.
func (h *hypervisors) administer() {
	switch what := rapid.IntRange(0, 11).Draw(h.draw, "change"); what {
	case 0, 1:
		h.preferred[rapid.SampledFrom(h.machines).Draw(h.draw, "machine")] = h.drawNode()
		h.applyConfiguration()
	case 2:
		if h.standby != "" {
			h.attribute(h.standby, "standby", "off")
			h.standby = ""
		} else {
			if h.hasStorage && !h.isStorageComing() {
				h.settle() // as in Pacemaker, nothing migrates while the clone both starts and stops
			}
			h.standby = h.drawNode()
			h.attribute(h.standby, "standby", "on")
		}
	case 3:
		h.forceReplan()
	case 4:
		h.takeOver(hypervisorNames[(slices.Index(hypervisorNames, h.dc)+1)%3])
	case 5:
		h.thinks = !h.thinks
		h.decide()
	case 6:
		h.log("refresh")
		h.step(controller.Cleanup{Request: api.CleanupRequest{Resource: "vm1", Refresh: true}})
	case 7:
		h.settle()
	default:
		if ops := h.first(); len(ops) > 0 {
			op := ops[rapid.IntRange(0, len(ops)-1).Draw(h.draw, "operation")]
			if what == 8 && op.order.Task == "migrate_to" {
				h.handOver(op)
			} else {
				h.endOperation(op, false)
			}
		}
	}
}

// isStorageComing reports whether the storage runs on every node once the operations in flight have ended.
func (h *hypervisors) isStorageComing() bool {
	count := len(h.where("storage"))
	for _, op := range h.running {
		if op.order.Rsc == "storage" {
			count += map[string]int{"start": 1, "stop": -1}[op.order.Task]
		}
	}
	return count == len(hypervisorNames) && h.plan == nil
}

func (h *hypervisors) failMigration() {
	for _, op := range h.first() {
		if strings.HasPrefix(op.order.Task, "migrate_") {
			h.mayRestart[op.order.Rsc] = true
			if op.order.Task == "migrate_to" && rapid.Bool().Draw(h.draw, "after the handover") {
				h.handOver(op)
			}
			h.thinks = h.thinks || rapid.Bool().Draw(h.draw, "slow plan")
			if h.endOperation(op, true); rapid.Bool().Draw(h.draw, "cleanup") {
				h.log("cleanup")
				h.step(controller.Cleanup{})
			}
			return
		}
	}
}

// resetNode has a node lose power, be fenced, and return.
func (h *hypervisors) resetNode(node string) {
	h.thinks = false
	h.decide()
	h.log("%s loses power", node)
	for _, vm := range h.machines {
		h.mayRestart[vm] = h.mayRestart[vm] || len(h.running) > 0 || h.active[vm+"@"+node]
	}
	for _, resource := range append([]string{"fence", "storage"}, h.machines...) {
		delete(h.active, resource+"@"+node)
	}
	h.running = slices.DeleteFunc(h.running, func(op submitted) bool { return op.node == node })
	for _, op := range h.running {
		if op.order.Meta["migrate_target"] == node {
			h.broken[op.order.Key] = true
		}
	}
	if h.standby == node {
		h.standby = ""
	}
	members, i := slices.Clone(h.view.Members), slices.Index(hypervisorNames, node)
	h.changeView(slices.Delete(slices.Clone(members), i, i+1),
		api.Departed{ID: members[i].ID, Name: node, Incarnation: members[i].Incarnation, How: api.DepartureLost})
	h.pass(2 * time.Second)
	if len(h.fences) != 1 || h.fences[0].Target != node {
		h.t.Fatalf("fence requests: %+v", h.fences)
	}
	h.step(controller.FenceDone{ID: h.fences[0].ID, Result: api.FenceResult{Delegate: h.dc, Action: "reboot"}})
	h.fences = nil
	if rapid.Bool().Draw(h.draw, "slow boot") || h.hasStorage && h.standby != "" {
		h.settle()
	}
	members[i].Incarnation++
	h.bootWorker(node)
	h.changeView(members)
}

// restartDaemon kills a node's crmd with its agents.
func (h *hypervisors) restartDaemon(node string) {
	h.log("crmd restarts on %s", node)
	for _, vm := range h.machines {
		h.mayRestart[vm] = h.mayRestart[vm] || len(h.running) > 0
	}
	h.running = slices.DeleteFunc(h.running, func(op submitted) bool { return op.node == node })
	h.restartWorker(node)
	thinks := h.thinks
	h.thinks = true // so that no action overtakes the join
	if node == h.dc {
		h.takeOver(hypervisorNames[(slices.Index(hypervisorNames, node)+1)%3])
	} else {
		h.step(controller.CRMGone{Node: node, Reason: "connection reset"})
		h.pass(time.Second)
	}
	if h.thinks = thinks; !thinks {
		h.decide()
	}
}

func TestLiveMigration_ChangesRestartNoMachine(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := newHypervisors(t)
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			h.administer()
		}
		h.settle()
		h.settle()
	})
}

func TestLiveMigration_FaultsHaveNoLateEffects(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := newHypervisors(t)
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			switch rapid.IntRange(0, 8).Draw(t, "fault") {
			case 8:
				h.restartDaemon(h.drawNode())
			case 6:
				h.failMigration()
			case 7:
				if node := h.drawNode(); node != h.dc {
					h.resetNode(node)
				}
			default:
				h.administer()
			}
		}
		h.settle()
		h.settle()
	})
}

// The refresh deletes the source's record of the migration, and has the target probed before the machine arrives.
func TestLiveMigration_TargetIsProbedAgainAfterARefresh(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := newHypervisors(t)
		source, isProbeSlow := h.where("vm1")[0], rapid.Bool().Draw(t, "slow probe")
		target := hypervisorNames[(slices.Index(hypervisorNames, source)+1)%3]
		h.preferred["vm1"], h.mayRestart["vm1"] = target, true
		h.applyConfiguration()
		h.forceReplan()
		migration := h.running[slices.IndexFunc(h.running, func(op submitted) bool { return op.order.Rsc == "vm1" })]
		h.lasts = func(o api.Order) bool { return o.Class != "stonith" && o.Interval == 0 }
		h.preferred["vm1"] = source
		h.applyConfiguration()
		h.step(controller.Cleanup{Request: api.CleanupRequest{Resource: "vm1", Refresh: true}})
		h.forceReplan()
		probe := h.running[slices.IndexFunc(h.running, func(op submitted) bool {
			return op.order.Rsc == "vm1" && op.node == target
		})]
		if !isProbeSlow {
			h.end(probe)
		}
		if !isProbeSlow && rapid.Bool().Draw(t, "crmd restarts") {
			h.restartDaemon(target)
			for _, op := range slices.Clone(h.running) {
				if op.node == target {
					h.end(op)
				}
			}
		}
		h.handOver(migration)
		h.thinks = rapid.Bool().Draw(t, "slow plan")
		h.endOperation(migration, rapid.Bool().Draw(t, "fails"))
		if rapid.Bool().Draw(t, "new DC") {
			h.takeOver(h.drawNode())
		}
		if isProbeSlow {
			for range rapid.IntRange(0, 8).Draw(t, "other results") {
				h.thinks = false
				h.decide()
				h.pass(time.Second)
				if i := slices.IndexFunc(h.running, func(op submitted) bool { return op.node != target }); i >= 0 {
					h.endOperation(h.running[i], false)
				}
			}
			// Its answer dates from before the handover.
			delete(h.active, "vm1@"+target)
			h.thinks = true
			h.end(probe)
			h.active["vm1@"+target] = true
		}
		h.settle()
	})
}

func TestLiveMigration_FailedArrivalKeepsTheStopOrder(t *testing.T) {
	r := &replans{simulation: simulate(t, noResources), begun: make(map[string]bool)}
	dependent := &randomResource{id: "b", migrates: true, member: true}
	first := &randomResource{id: "a", migrates: true, next: dependent}
	r.rscs, r.orders = []*randomResource{first, dependent}, []randomOrder{{first: first, then: dependent}}
	r.apply()
	r.lasts = func(o api.Order) bool { return o.Task != "monitor" }
	r.refuses = func(o api.Order) lrm.RC {
		if o.Task == "migrate_from" {
			return lrm.RCError
		}
		return lrm.RCOK
	}
	first.avoid = r.where("a")[0]
	r.apply()
	var tasks []string
	for len(r.running) > 0 {
		r.check()
		tasks = append(tasks, r.running[0].order.Task)
		r.end(r.running[0])
	}
	if on := r.where("b"); !slices.Contains(tasks, "migrate_from") || len(on) != 1 || on[0] == first.avoid {
		t.Errorf("after %v, the group runs on %v", tasks, on)
	}
}
