package matrix

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

// The virtual machine is a process of agent.sh, which needs a storage clone on its node. The test is its hypervisor.
// In a cluster with a remote node, that node is the guest: it has power while the process exists.

const (
	vmAgent            = "/usr/lib/ocf/resource.d/lab/vm"
	hypervisorInterval = 10 * time.Millisecond
	vmDown             = "the virtual machine is off"
)

// vmFamilies are the families of events that clusters with a virtual machine get.
var vmFamilies = []string{"kill-crmd", "restart-crmd", "restart-stack", "upgrade", "power", "pause", "partition",
	"hang", "standby", "refresh", "configure"}

const vmXML = `<configuration><resources>
<clone id="storage-clone"><primitive id="storage" class="ocf" provider="lab" type="storage"/></clone>
<primitive id="vm" class="ocf" provider="lab" type="vm">
 <meta_attributes id="vm-meta"><nvpair id="vm-live" name="allow-migrate" value="true"/>%s</meta_attributes>
 <operations><op id="vm-monitor" name="monitor" interval="%dms"/></operations></primitive>
</resources><constraints>%s
<rsc_location id="storage-on-hosts" rsc="storage-clone"><rule id="storage-rule" score="-INFINITY">
 <expression id="storage-kind" attribute="#kind" operation="ne" value="cluster"/></rule></rsc_location>
<rsc_order id="vm-after-storage" first="storage-clone" then="vm"/>
<rsc_colocation id="vm-with-storage" rsc="vm" with-rsc="storage-clone" score="INFINITY"/>
</constraints></configuration>`

func formatVMPreference(n *lab.Node) string {
	return `<rsc_location id="prefer-vm" rsc="vm" node="` + n.Name + `" score="100"/>`
}

func (r *rig) createVM() {
	r.hasVM = true
	r.background.Go(r.runHypervisor)
	guest := ""
	if r.remote != nil {
		guest = `<nvpair id="vm-guest" name="remote-node" value="` + r.remote.Name + `"/>`
	}
	r.mustRun(r.dc, "cibadmin --modify -o configuration -X '"+
		fmt.Sprintf(vmXML, guest, monitorInterval.Milliseconds(), formatVMPreference(r.owner))+"'")
	r.await("the virtual machine runs", func() bool {
		return slices.Equal(r.witness.listHolders(vmRole), []string{r.owner.Name})
	})
	if r.awaitIdle(); r.remote != nil {
		r.mustRun(r.dc, "crm_attribute -n master-db -v 1000 -N "+r.remote.Name)
	}
}

func (r *rig) runHypervisor() {
	request := r.locateShared("handover")
	for r.idle(hypervisorInterval) {
		text, _ := os.ReadFile(request) // missing between migrations
		if ends := strings.Fields(string(text)); len(ends) == 2 {
			r.handOver(r.lab.Node(ends[0]), r.lab.Node(ends[1]))
			os.Remove(request)
		}
		if isOn := len(r.witness.listHolders(vmRole)) > 0; r.remote != nil && isOn != r.remote.Powered() {
			r.switchGuest(isOn)
		}
	}
}

// handOver leaves the virtual machine on the source if the target is not ready for it.
func (r *rig) handOver(source, target *lab.Node) {
	r.isHandingOver.Store(true)
	defer r.isHandingOver.Store(false)
	if r.tryRun(target, vmAgent+" prepare") && r.tryRun(source, vmAgent+" release") {
		r.tryRun(target, vmAgent+" receive")
	}
}

func (r *rig) switchGuest(isOn bool) {
	if isOn {
		r.logf("booted the guest: %v", r.remote.PowerOn(r.ctx))
		return
	}
	r.powerCuts.Store(boot{r.remote.Name, r.remote.Boot()}, true)
	r.logf("powered the guest off: %v", r.remote.PowerOff())
	if r.hasEventBegun() {
		r.disrupt(r.remote)
	}
}

func (r *rig) hasEventBegun() (has bool) {
	r.withEvidence(func(e *judge.Evidence) { has = e.Injected > 0 })
	return has
}

func (r *rig) moveVM() {
	r.mustRun(r.dc, "cibadmin --modify -o constraints -X '"+formatVMPreference(r.dc)+"'")
}

// holdMigration returns when a live migration from the owner to the DC waits at one of its gates.
func holdMigration(step string, pickNode func(*rig) *lab.Node) func(*rig) {
	return func(r *rig) {
		r.gates = append(r.gates, r.closeGate(step, pickNode(r), r.moveVM))
	}
}

// failMigration is holdMigration, after which the operation fails.
func failMigration(step string, pickNode func(*rig) *lab.Node) func(*rig) {
	return func(r *rig) {
		holdMigration(step, pickNode)(r)
		r.mustRun(pickNode(r), ": >/run/matrix/fail-"+step)
		r.withEvidence(func(e *judge.Evidence) { e.MigrationFails = true })
	}
}

func pickSource(r *rig) *lab.Node { return r.owner }
func pickTarget(r *rig) *lab.Node { return r.dc }

// revokeStandby ends the standby of a third node while its storage is still stopping, and moves the virtual machine.
func revokeStandby(r *rig, _ *lab.Node) {
	n := r.listOthers()[1]
	setStandby := func(to string) { r.mustRun(r.dc, "crm_attribute -n standby -N "+n.Name+" -v "+to) }
	gate := r.closeGate("unmount", n, func() { setStandby("on") })
	setStandby("off")
	r.moveVM()
	r.sleep(short)
	r.must(os.Remove(gate))
}

// restartTargetInMaintenance puts the DC, which is the target of any migration, into maintenance. When the migration is
// over, the DC stops its daemons for a while, and leaves running what has arrived.
func restartTargetInMaintenance(r *rig, n *lab.Node) {
	setMaintenance := "crm_attribute -n maintenance -N " + n.Name + " -v "
	r.mustRun(n, setMaintenance+"true")
	r.atRecovery(setMaintenance + "false")
	r.await("no operation is held", func() bool { return !slices.ContainsFunc(r.gates, fileExists) })
	r.sleep(short)
	r.stopStack(n)
	r.sleep(long)
	r.mustRun(n, r.stack.start)
}
