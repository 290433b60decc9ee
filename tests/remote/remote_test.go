package remote

import (
	"context"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

func TestRemoteNode_IsFencedOnceAndRejoinsByItself(t *testing.T) {
	t.Parallel()
	w := start(t)

	// The power fails in the middle of an operation with a long timeout.
	w.Must(w.Fault("slow", "start", "n4", "hang"))
	w.Modify("configuration", `<configuration><resources><primitive id="slow" class="ocf" provider="lab" type="journal">
<operations><op id="slow-start" name="start" interval="0" timeout="1h"/></operations></primitive></resources>
<constraints><rsc_location id="slow-on-n4" rsc="slow" node="n4" score="100"/></constraints></configuration>`)
	w.awaitOutput(w.member(), "crm_mon -1", "Starting n4")
	w.Power.Behave("n4", power.Behaviour{KeepOff: true})
	w.Must(w.remote.PowerOff())
	w.awaitServices("members")
	w.Must(w.Fault("slow", "start", "n4", ""))
	w.awaitOutput(w.member(), "hcs explain", "n4 was lost", "no heartbeat", "fence device power reads off")
	w.awaitOutput(w.member(), "crm_mon -1", "RemoteOFFLINE: [ n4 ]")
	w.Must(w.remote.PowerOn(w.Ctx))
	w.awaitServices("n4")
	if n := w.countFences("n4"); n != 1 {
		t.Errorf("n4 was fenced %d times", n)
	}

	// A fence that an administrator asks for is not followed by another one.
	w.Power.Behave("n4", power.Behaviour{})
	boot := w.remote.Boot()
	w.run(w.member(), "stonith_admin --reboot n4")
	w.Until("n4 has rebooted", func(context.Context) (bool, error) { return w.remote.Boot() > boot, nil })
	w.awaitServices("n4")

	// A clean shutdown stops the services first, and nothing is fenced.
	w.run(w.remote, "touch "+holdfast.RemoteHalted+"; pkill -TERM -x holdfast-remote")
	w.awaitServices("members")
	w.awaitOutput(w.remote, "pgrep -x holdfast-remote || echo exited", "exited")
	w.awaitOutput(w.remote, "cibadmin -Q; echo $?", "102")
	w.run(w.remote, "rm "+holdfast.RemoteHalted)
	w.awaitServices("n4")
	if n := w.countFences("n4"); n != 2 {
		t.Errorf("n4 was fenced %d times, not twice", n)
	}
	w.Once()
}

func TestRemoteNode_IsLeftAloneWhileItWorks(t *testing.T) {
	t.Parallel()
	w := start(t)

	for round := range trial.Runs(2) {
		host := w.awaitHost()
		if dc := w.Idle(); (dc == host) != (round%2 == 0) { // every other time, the DC is lost with the connection
			next := host
			if dc == host {
				next = trial.Others(w.Nodes(), host)[0]
			}
			w.transferDC(dc, next)
		}
		check := w.watchRemote()
		w.Power.Behave(host.Name, power.Behaviour{KeepOff: true})
		w.Must(host.PowerOff())
		w.awaitHost(host)
		check("the loss of its host")
		w.Must(host.PowerOn(w.Ctx))
		w.Must(w.WaitMembers(w.Ctx, w.Nodes(), w.Nodes()))
		w.Idle()
		check("the return of its host")
		w.proveMonitored()
	}

	check, host := w.watchRemote(), w.awaitHost()
	w.cutPath(host)
	w.awaitHost(host)
	w.Must(w.Net.Heal())
	check("a broken path to its host")

	restart := func(daemon string, signal syscall.Signal, nodes ...*lab.Node) {
		since := time.Now()
		for _, n := range nodes {
			_, err := n.Signal(daemon, signal)
			w.Must(err)
		}
		w.awaitTimeline(since, "n4 now follows the DC")
		w.Idle()
		check("a restart of " + daemon)
	}
	restart("holdfast-remote", syscall.SIGKILL, w.remote)
	restart("holdfast-remote", syscall.SIGHUP, w.remote)
	restart("crmd", syscall.SIGTERM, w.Nodes()...)

	since := time.Now()
	w.Must(w.remote.Freeze())
	w.awaitOutput(w.Idle(), "hcs status", "holdfast-remote does not answer")
	w.Must(w.remote.Thaw())
	w.run(w.member(), "hcs resource refresh")
	w.awaitTimeline(since, "j1_monitor_0 on n4")
	w.Idle()
	check("a stall and a refresh")
	w.proveMonitored()
	w.Once()
}

func TestRemoteNode_ChangesOnlyItsOwnAttributes(t *testing.T) {
	t.Parallel()
	w := start(t)
	w.run(w.member(), "hcs stonith update power password=secret-of-the-bmc --force")
	for command, want := range map[string]string{
		"crm_node -n": "n4",
		"attrd_updater -n load -U 3 && attrd_updater -n load -Q":        `value="3"`,
		"for v in -v7 -v8 -Gq; do crm_attribute -N n4 -n rack $v; done": "8",
		"crm_mon -1":                  "RemoteOnline: [ n4 ]",
		"crm_resource --locate -r j1": "n4",
	} {
		w.awaitOutput(w.remote, command, want)
	}
	if out := w.run(w.remote, "cibadmin -Q"); strings.Contains(out, "secret-of-the-bmc") {
		t.Error("the remote node can read the parameters of a fence device")
	}
	before := w.run(w.member(), "cibadmin -Q -o configuration")
	for _, command := range []string{
		"attrd_updater -N n1 -n terminate -U true",
		"attrd_updater -n '#connected' -D",
		"attrd_updater -n shutdown -B 0 -d 1h",
		"crm_attribute -N n1 -n standby -v on",
		"crm_attribute -t crm_config -n stonith-enabled -v false",
		"crm_resource -r j1 --meta -p target-role -v Stopped",
		"crm_resource --refresh -r j1 -N n1",
		"crm_ticket -t site -g --force",
		"stonith_admin --reboot n1",
		"hcs cluster token",
	} {
		if r, err := w.remote.Run(w.Ctx, "sh", "-c", command); err != nil || r.Code == 0 {
			t.Errorf("%s was not refused: %+v, %v", command, r, err)
		}
	}
	if after := w.run(w.member(), "cibadmin -Q -o configuration"); after != before {
		t.Errorf("the configuration has changed:\n%s", after)
	}
	if files := w.run(w.remote, "cd /etc/holdfast && find . -type f | sort | xargs"); files !=
		"./remote/ca.crt ./remote/node.crt ./remote/node.key" {
		t.Errorf("the remote node has the files %s", files)
	}
	w.run(w.member(), `hcs acl role create replication write xpath "//cluster_property_set[@id='redis_replication']" `+
		`write xpath "//transient_attributes//nvpair[starts-with(@name,'galera-')]" && `+
		`hcs acl group create holdfast-remote replication`)
	for _, value := range []string{"n1", "n2"} {
		w.awaitOutput(w.remote, "crm_attribute -t crm_config -s redis_replication -n redis_REPL_INFO -v "+value+
			" && crm_attribute -N n2 -l reboot -n galera-bootstrap -v "+value+" && cibadmin -Q",
			`name="redis_REPL_INFO" value="`+value, `name="galera-bootstrap" value="`+value)
	}
	w.awaitOutput(w.remote, "attrd_updater -N n2 -n standby -U on; echo $?", "Permission denied")
	w.awaitOutput(w.remote, "crm_attribute -n stonith-enabled -v false; echo $?", "Permission denied")
	for _, command := range []string{"hcs status", "hcs doctor"} {
		w.awaitOutput(w.member(), command+"; true", "remote node n4 was denied a write to stonith-enabled")
	}
	w.run(w.member(), "attrd_updater -N n4 -n denied-write -D")

	w.Modify("configuration", `<configuration><alerts><alert id="log" path="/etc/alert"/></alerts></configuration>`)
	for _, n := range w.Nodes() {
		w.Must(n.WriteFile("/etc/alert", []byte(alertAgent), 0o755))
	}
	host := w.awaitHost()
	w.run(trial.Others(w.Nodes(), host)[0], "crm_resource --fail -r j1 -N n4")
	w.awaitOutput(host, "cat /tmp/alerts", "resource n4 j1 stop ok", "resource n4 j1 start ok")
	w.run(w.remote, "crm_standby -v on")
	w.awaitServices("members")
	w.run(host, "crm_resource -r n4 --meta -p target-role -v Stopped")
	w.awaitOutput(w.Idle(), "cat /tmp/alerts", "node n4 lost")
}

const alertAgent = `#!/bin/sh
echo $CRM_alert_kind $CRM_alert_node $CRM_alert_rsc $CRM_alert_task $CRM_alert_desc >>/tmp/alerts
`

func TestRemoteNode_OutlastsARestartOfTheWholeCluster(t *testing.T) {
	t.Parallel()
	w := start(t)
	w.run(w.member(), "hcs resource delete db-clone --force") // its promotion score would be lost with the last member
	w.Idle()
	check := w.watchRemote()
	for _, n := range w.Nodes() {
		w.Must(n.PowerOff())
	}
	w.Must(w.PowerOnAll(w.Ctx))
	w.awaitOutput(w.member(), "crm_mon -1", "RemoteOnline: [ n4 ]", "Started n4")
	w.Idle()
	check("a power failure of all cluster nodes")

	// In maintenance, the daemon may exit without stopping anything, and nothing is fenced.
	w.run(w.member(), "crm_attribute -n maintenance-mode -v true")
	w.Idle()
	check = w.watchRemote()
	w.run(w.remote, "touch "+holdfast.RemoteHalted+"; pkill -TERM -x holdfast-remote")
	w.awaitOutput(w.remote, "pgrep -x holdfast-remote || echo exited", "exited")
	since := time.Now()
	w.run(w.remote, "rm "+holdfast.RemoteHalted)
	w.awaitTimeline(since, "n4 now follows the DC")
	w.run(w.member(), "crm_attribute -n maintenance-mode -D")
	w.Idle()
	check("maintenance")

	for _, n := range w.Nodes() {
		w.run(n, "touch /run/lab-halted") // nothing restarts their daemons
	}
	w.run(w.member(), "hcs cluster stop --all --yes || ! pgrep -x crmd")
	if readState(w.remote, "j1") != "" || w.countFences("n4") > 0 {
		t.Error("the cluster has not stopped the remote node's services in order")
	}
	w.Once()
}

func TestRemoteNode_KeepsItsShutdownLocksWhenCrmdRestarts(t *testing.T) {
	t.Parallel()
	w := start(t)
	w.run(w.member(), "crm_attribute -n shutdown-lock -v true")
	w.Idle()
	w.run(w.remote, "touch "+holdfast.RemoteHalted+"; pkill -TERM -x holdfast-remote")
	w.awaitOutput(w.remote, "pgrep -x holdfast-remote || echo exited", "exited")
	for _, n := range w.Nodes() {
		w.awaitOutput(n, "cat /run/holdfast/crmd/attributes.json", `{"node":"n4","incarnation":0,"left_active"`)
	}
	for _, n := range w.Nodes() {
		_, err := n.Signal("crmd", syscall.SIGKILL)
		w.Must(err)
	}
	w.Idle()
	w.awaitOutput(w.member(), "crm_mon -1r | grep j1", "Stopped n4 (LOCKED)")
	w.run(w.remote, "rm "+holdfast.RemoteHalted)
	w.awaitServices("n4")
	w.Once()
}
