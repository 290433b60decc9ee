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
