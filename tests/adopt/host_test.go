package adopt

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// appUnit is a service that records its starts and stops like the agents do.
const appUnit = `cat >/etc/systemd/system/app.service <<'END'
[Service]
ExecStartPre=/bin/sh -c 'echo "%H start app" >>` + noted + `'
ExecStart=/bin/sleep infinity
ExecStopPost=/bin/sh -c 'echo "%H stop app" >>` + noted + `'
END
`

// addAppResource makes that service the first member of the group, so that it has to stop last.
func addAppResource(cib string) string {
	return strings.Replace(cib, `<group id="web">`, `<group id="web"><primitive id="app" class="systemd" type="app">
<operations><op id="app-m" name="monitor" interval="10s" timeout="100s"/></operations></primitive>`, 1)
}

// withDefaultSBD is a cluster as crmsh leaves it: only pacemaker.service and sbd are enabled. sbd has the settings of
// Debian's package, except that a lab node has no watchdog and may stall on a busy machine.
func withDefaultSBD(t *testing.T) extra {
	t.Helper()
	if _, err := os.Stat("/usr/sbin/sbd"); err != nil {
		t.Skip("sbd is not installed")
	}
	return extra{
		before: appUnit + `sed -i 's|^SBD_WATCHDOG_DEV=.*|SBD_WATCHDOG_DEV=/dev/null|' /etc/default/sbd
sed -i 's|^SBD_WATCHDOG_TIMEOUT=.*|SBD_WATCHDOG_TIMEOUT=60|' /etc/default/sbd
grep -q ^SBD_SYNC_RESOURCE_STARTUP=yes /etc/default/sbd
`,
		start: "systemctl enable pacemaker sbd; systemctl start pacemaker",
		cib:   addAppResource,
	}
}

// setUpWithPCS follows the usual guides, with pcsd on every node. It gets the node names.
const setUpWithPCS = `pcs host auth $@ -u hacluster -p lab
pcs cluster setup lab $@
pcs cluster enable --all
pcs cluster start --all --wait=300
pcs stonith sbd enable watchdog=/dev/null SBD_WATCHDOG_TIMEOUT=60 --no-watchdog-validation
pcs cluster stop --all
pcs cluster start --all --wait=300
pcs cluster cib-push /root/cib.xml --config`

// A cluster that Debian's pcs has set up with sbd changes the stack several times, and reboots after each change.
func TestThereAndBack_ClusterOfPCSWithReboots(t *testing.T) {
	if os.Getenv("HOLDFAST_SYSTEMD") == "" {
		t.Skip("part of make systemd")
	}
	x := start(t, 3, extra{
		before: appUnit + `mv /var/lib/pacemaker/cib/cib.xml /root/
rm /etc/corosync/corosync.conf
echo hacluster:lab | chpasswd
`,
		start: "systemctl start pcsd",
		cib:   addAppResource,
		setUp: func(x *cluster) {
			x.exec("n1", append([]string{"sh", "-ec", setUpWithPCS, "sh"}, x.Names()...)...)
		},
	})
	for range trial.Runs(1) {
		for _, w := range []way{there, back} {
			x.undisturbed("n1", w.command...)
			x.checkHosts(w)
			x.rebootAndCheck(w, x.Names()...)
		}
	}
}

// checkHosts checks what a change has to leave on each host: one stack enabled, its sbd running, and its drop-in on the
// running unit.
func (x *cluster) checkHosts(w way) {
	x.Helper()
	enabled, guard, dropIn := "enabled disabled disabled", "holdfast-tools", "50-holdfast.conf"
	if w.name == back.name {
		enabled, guard, dropIn = "disabled enabled enabled", "/usr/sbin/sbd", "50-pacemaker.conf"
	}
	x.guarded(guard)
	for _, n := range x.Names() {
		got := x.exec(n, "sh", "-c", "systemctl is-enabled holdfast pacemaker corosync | xargs")
		if got != enabled+"\n" {
			x.Errorf("holdfast, pacemaker and corosync on %s are %s", n, got)
		}
		failed := x.exec(n, "systemctl", "list-units", "--failed", "--no-legend", "holdfast*", "sbd*")
		if failed != "" {
			x.Errorf("failed units on %s: %s", n, failed)
		}
	}
	loaded := x.exec(x.appNode(), "systemctl", "show", "--property=DropInPaths", "--value", "app")
	if loaded != "/run/systemd/system/app.service.d/"+dropIn+"\n" {
		x.Errorf("app.service has the drop-ins %s", loaded)
	}
}

// checkRestartWithSBD stops and restarts a node that does not run the group. Its sbd has to outlive "hcs cluster stop",
// because the others count on it to obey a fence message.
func (x *cluster) checkRestartWithSBD() {
	x.Helper()
	serving := x.appNode()
	node := slices.DeleteFunc(x.Names(), func(name string) bool { return name == serving })[0]
	x.exec(node, "timeout", "5m", "sh", "-exc", `hcs cluster stop; systemctl is-active holdfast-sbd
systemctl stop holdfast; while systemctl is-active holdfast-sbd; do sleep 0.1; done
systemctl start holdfast; systemctl restart holdfast; systemctl is-active holdfast-sbd; hcs cluster status
/usr/lib/holdfast/sbin/crm_resource --wait --timeout=120`)
}

// appNode is the node that runs the group.
func (x *cluster) appNode() string {
	x.Helper()
	for _, n := range x.Nodes() {
		if _, err := n.Exec(x.Context(), "systemctl", "is-active", "app"); err == nil {
			return n.Name
		}
	}
	x.Fatal("app.service runs nowhere")
	return ""
}

// rebootAndCheck reboots nodes one after the other. The stack that is in charge has to stop the group in its order, and
// has to come up again. No node may be fenced or reset.
func (x *cluster) rebootAndCheck(w way, nodes ...string) {
	x.Helper()
	x.client.pause()
	ours, other, wait := w.name == there.name, "pacemakerd corosync", "/usr/lib/holdfast/sbin/crm_resource"
	if !ours {
		other, wait = "crmd corosyncd", "crm_resource"
	}
	boots := func() (sum int) {
		for _, n := range x.Nodes() {
			sum += n.Boot()
		}
		return sum
	}
	wantBoots := boots() + len(nodes)
	for _, name := range nodes {
		n, serving, before := x.Node(name), x.appNode() == name, x.done()
		x.must(n.Reboot(x.Context()))
		done := x.since(before)
		vip, app := slices.Index(done, name+" stop vip"), slices.Index(done, name+" stop app")
		if serving && (vip < 0 || app < vip) {
			x.Errorf("the shutdown of %s did not stop the group in its order: %q", name, done)
		}
		x.until(name+" is back", func(ctx context.Context) (bool, error) { return x.sees(ctx, n, ours) })
		x.exec(name, wait, "--wait", "--timeout=120")
		x.exec(name, "sh", "-c", fmt.Sprintf("! pidof %s", other))
	}
	x.until("the service answers", func(ctx context.Context) (bool, error) {
		err := x.client.ask(ctx)
		return err == nil, err
	})
	for _, n := range x.Nodes() {
		if x.fenced(n.Name) || !n.Powered() || boots() != wantBoots {
			x.Fatalf("%s was fenced or has reset itself: %v", n.Name, x.Power.Events())
		}
	}
	x.client.resume(x)
}
