package systemd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

// soloClusterFile has no fencing, so a failed stop blocks its resource.
const soloClusterFile = `cluster.name = "shop"
properties.stonith-enabled = false
node = [{ name = "n1", id = 1, links = ["%s"] }]
`

const (
	idleService = "[Service]\nExecStart=/bin/sleep infinity\n"
	awaitIdle   = "/usr/lib/holdfast/sbin/crm_resource --wait"
	// logStop appends the unit's name to a file that outlasts a reboot.
	logStop = "ExecStopPost=/bin/sh -c 'echo %N >>/var/lib/stops'\n"
	// awaitRelease is a command that runs until the test creates /run/UNIT.go.
	awaitRelease = "/bin/sh -c 'until [ -e /run/%N.go ]; do sleep 0.1; done'\n"
)

// Units as resources, with the faults that a fake systemd cannot show.
func TestHosts_UnitsAsResources(t *testing.T) {
	if why := holdfast.PackagesMissing(); why != "" {
		t.Skip(why)
	}
	software := &lab.Layer{}
	if err := holdfast.AddRepository(software); err != nil {
		t.Fatal(err)
	}
	x := &cluster{T: t, Cluster: lab.Start(t, lab.Options{Nodes: 1, Systemd: true, Software: software})}
	x.must(holdfast.BootHosts(t.Context(), x.Cluster, prepareHost))
	x.must(x.Node("n1").WriteFile("/srv/cluster.toml", fmt.Appendf(nil, soloClusterFile, x.Node("n1").Addr(0)), 0o644))
	x.sh("n1", holdfast.InstallScript+
		"hcs cluster init --file /srv/cluster.toml --node n1; hcs cluster start; systemctl enable holdfast")

	x.step("a surviving process is not stopped", checkSurvivingProcess)
	x.step("processes that are meant to stay", checkDetachedProcesses)
	x.step("a stop waits for the parts", checkUnitParts)
	x.step("a restart replaces the stop job", checkReplacedStop)
	x.step("the start limit bans nothing", checkStartLimit)
	x.step("an alias gets failure events", checkUnitAlias)
	x.step("a crash loop is a failed start", checkCrashLoop)
	x.step("D-Bus hangs", checkHungDBus)
	x.step("crmd restarts during a start", checkRestartDuringStart)
	x.step("a reboot keeps the cluster's order", checkShutdownOrder)
}

func (x *cluster) writeUnit(name, text string) {
	x.Helper()
	x.must(x.Node("n1").WriteFile("/etc/systemd/system/"+name+".service", []byte(text), 0o644))
}

// addUnit creates a resource whose monitor only runs for failure events.
func (x *cluster) addUnit(name, text, options string) {
	x.Helper()
	x.writeUnit(name, text)
	x.sh("n1", fmt.Sprintf("hcs resource create %[1]s systemd:%[1]s op monitor interval=1h timeout=100s %s",
		name, options))
}

func (x *cluster) awaitStatus(text string) {
	x.Helper()
	x.untilSucceeds("n1", fmt.Sprintf("hcs --json status | grep -q %q", text))
}

// killAndRecover kills the main process of a unit, and waits until the cluster has restarted it.
func (x *cluster) killAndRecover(unit string) {
	x.Helper()
	pid := x.sh("n1", "systemctl is-active --quiet "+unit+"; systemctl show -P MainPID "+unit)
	x.sh("n1", "kill -KILL "+pid)
	x.untilSucceeds("n1", fmt.Sprintf("systemctl show -P MainPID %s | grep -vx -e 0 -e %s", unit, pid))
	x.sh("n1", awaitIdle)
}

// SendSIGKILL=no has the same result as a process in uninterruptible sleep.
func checkSurvivingProcess(x *cluster) {
	x.addUnit("db", "[Service]\nExecStart=/usr/bin/env --ignore-signal=TERM sleep infinity\n"+
		"SendSIGKILL=no\nTimeoutStopSec=100ms\n", "--wait")
	pid := x.sh("n1", "systemctl show -P MainPID db")
	x.sh("n1", "systemctl stop db")
	x.awaitStatus("its process " + pid + " is still running")
	x.sh("n1", "hcs resource disable db; systemctl reset-failed db")
	x.want("n1", awaitIdle+" --timeout=5s", api.CodeTimeout, "")
	x.sh("n1", "kill -KILL "+pid+"; hcs resource delete db --yes")
}

func checkDetachedProcesses(x *cluster) {
	x.addUnit("runtime", "[Service]\nExecStart=/bin/sh -c 'sleep 4321 & exec sleep infinity'\nKillMode=process\n",
		"--wait")
	x.untilSucceeds("n1", "pgrep -xf 'sleep 4321'")
	x.killAndRecover("runtime")
	x.sh("n1", "hcs resource delete runtime --yes; pkill -xf 'sleep 4321'")
}

// Debian's postgresql.service is built like this.
func checkUnitParts(x *cluster) {
	x.writeUnit("part", "[Unit]\nPartOf=whole.service\nBefore=whole.service\n"+idleService+"ExecStop=/bin/sleep 2\n")
	x.addUnit("whole",
		"[Unit]\nWants=part.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n", "--wait")
	x.want("n1", "hcs resource delete whole --yes && systemctl is-active part", 3, "inactive")
}

func checkReplacedStop(x *cluster) {
	x.addUnit("rotated", idleService+"ExecStop="+awaitRelease, "--wait")
	x.sh("n1", "hcs resource disable rotated")
	x.untilSucceeds("n1", "systemctl is-active rotated | grep deactivating")
	x.sh("n1", "systemctl restart --no-block rotated; touch /run/rotated.go")
	x.want("n1", "hcs resource delete rotated --yes && systemctl is-active rotated", 3, "inactive")
}

// The second recovery also needs the failure events to outlast a re-execution of systemd.
func checkStartLimit(x *cluster) {
	x.addUnit("limited", "[Unit]\nStartLimitBurst=1\nStartLimitIntervalSec=1h\n"+idleService, "--wait")
	x.killAndRecover("limited")
	x.sh("n1", "systemctl daemon-reexec")
	x.killAndRecover("limited")
	x.sh("n1", "hcs resource delete limited --yes")
}

func checkUnitAlias(x *cluster) {
	x.writeUnit("cache-server", idleService)
	x.sh("n1", `ln -s cache-server.service /etc/systemd/system/cache.service; systemctl daemon-reload
hcs resource create cache service:cache op monitor interval=1h timeout=100s --wait`)
	x.killAndRecover("cache")
	x.sh("n1", "hcs resource delete cache --yes")
}

func checkCrashLoop(x *cluster) {
	x.addUnit("broken", "[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=/bin/sh -c 'sleep 0.5; exit 1'\n", "")
	x.awaitStatus("broken.service is failed after its start")
	x.sh("n1", "hcs resource delete broken --yes")
}

func checkHungDBus(x *cluster) {
	x.addUnit("app", idleService, "--wait")
	x.sh("n1", "systemctl kill --signal=STOP dbus")
	x.killAndRecover("app")
	x.sh("n1", "systemctl kill --signal=CONT dbus; hcs resource delete app --yes")
}

func checkRestartDuringStart(x *cluster) {
	x.addUnit("slow", idleService+"TimeoutStartSec=1h\nExecStartPre="+awaitRelease, "op start timeout=1h")
	x.untilSucceeds("n1", "systemctl is-active slow | grep activating")
	pid := x.sh("n1", "systemctl show -P MainPID holdfast-crmd")
	x.sh("n1", "kill -KILL "+pid)
	x.untilSucceeds("n1", "systemctl show -P MainPID holdfast-crmd | grep -vx -e 0 -e "+pid)
	x.untilSucceeds("n1", "touch /run/slow.go; "+awaitIdle)
	x.sh("n1", "hcs resource delete slow --yes")
}

// The order of the units contradicts that of the group, and that of the drop-ins. The cluster does not manage client.
func checkShutdownOrder(x *cluster) {
	x.addUnit("first", "[Unit]\nAfter=second.service multi-user.target\n"+idleService+logStop, "--group pair --wait")
	x.addUnit("second", idleService+logStop, "--group pair --wait")
	x.addUnit("late", "[Unit]\nAfter=holdfast.service\n"+idleService, "--wait")
	x.writeUnit("client", "[Unit]\nAfter=second.service\n"+idleService+"ExecStop=/bin/sleep 2\n"+logStop)
	x.sh("n1", "systemctl start client")
	x.reboot("n1")
	if stops := x.sh("n1", "xargs </var/lib/stops"); stops != "client second first" {
		x.Errorf("the units have stopped in the order %q", stops)
	}
	if journal := x.sh("n1", "journalctl -o cat _PID=1"); strings.Contains(journal, "ordering cycle") {
		x.Errorf("systemd has found an ordering cycle:\n%s", journal)
	}
	x.untilSucceeds("n1", "systemctl is-active second")
}
