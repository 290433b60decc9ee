package failover

import (
	"strings"
	"syscall"
	"testing"
)

// The probe after the restart found the resource stopped, and the cluster started it.
func TestOnFailBlock_OutlastsARestartOfCrmd(t *testing.T) {
	w := start(t, 2, 0)
	for _, n := range w.Nodes() {
		w.Must(n.WriteFile("/usr/lib/ocf/resource.d/lab/gated", []byte(gatedAgent), 0o755))
	}
	w.configure(`<primitive id="db" class="ocf" provider="lab" type="gated"><operations>` +
		`<op id="db-monitor" name="monitor" interval="1s" on-fail="block"/></operations></primitive>`)
	owner := w.WaitRunning("db")
	w.Idle()
	w.runShell(owner, "rm /run/gated")
	w.awaitOutput(owner, "crm_mon -1", "(blocked)")
	for _, n := range w.Nodes() {
		_, err := n.Signal("crmd", syscall.SIGKILL)
		w.Must(err)
		w.both()
		w.Idle()
	}
	if status := w.runShell(owner, "crm_mon -1"); !strings.Contains(status, "(blocked)") {
		t.Fatalf("the block has ended:\n%s", status)
	}
	w.runShell(owner, "hcs resource cleanup db")
	w.awaitOutput(owner, "crm_mon -1 | grep lab:gated", "Started")
	w.Idle()
	owner = w.WaitRunning("db")
	w.runShell(owner, "rm /run/gated")
	w.awaitOutput(owner, "crm_mon -1", "(blocked)") // it is monitored again
	w.unfenced()
}

// The restart loses the failed operation, so the status did not show that the node was still ruled out.
func TestFailCount_IsShownAfterARestartOfCrmd(t *testing.T) {
	w := start(t, 2, 0)
	for _, n := range w.Nodes() {
		w.Must(n.WriteFile("/usr/lib/ocf/resource.d/lab/gated", []byte(gatedAgent), 0o755))
	}
	w.configure(`<primitive id="db" class="ocf" provider="lab" type="gated">` +
		`<meta_attributes id="db-meta"><nvpair id="db-limit" name="migration-threshold" value="1"/></meta_attributes>` +
		`<operations><op id="db-monitor" name="monitor" interval="1s"/></operations></primitive>`)
	failed := w.WaitRunning("db")
	w.Idle()
	w.runShell(failed, "rm /run/gated")
	w.awaitOutput(failed, "hcs status", "it may no longer run there")
	w.Idle()
	_, err := failed.Signal("crmd", syscall.SIGKILL)
	w.Must(err)
	w.both()
	w.awaitOutput(failed, "hcs status", "db has a fail count of 1 on "+failed.Name)
	w.runShell(failed, "hcs resource cleanup db")
	w.awaitOutput(failed, "hcs status | grep -q 'fail count' || echo cleared", "cleared")
	w.unfenced()
}
