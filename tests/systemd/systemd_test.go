package systemd

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

// One cluster serves all checks, because installing it takes longer than they do.
func TestHosts_PackagesUnitsAndRemoteControl(t *testing.T) {
	x := bootHosts(t)
	x.step("the package leaves Pacemaker installed", checkPackageBesidePacemaker)
	x.step("Ansible forms the cluster", func(x *cluster) { x.formWithAnsible() })
	x.startClient()
	x.step("the package has the manual", checkPackageContents)
	x.step("systemctl restart", func(x *cluster) {
		node := x.waitHealthy()
		x.underLoad(1, func() { x.checkUnitName(node, "holdfast") })
	})
	x.step("cpgd starts on demand", checkCPGDaemon)
	x.step("a daemon restarts alone", checkDaemonRestart)
	if isLongRun {
		x.step("a restart of crmd waits for a live migration", checkRestartDuringMigration)
	}
	x.step("crmd waits for the clock and the mounts", checkStartOrder)
	x.step("named nodes", checkNamedNodes)
	x.step("reboot", func(x *cluster) {
		node := x.waitHealthy()
		x.underLoad(1, func() { x.reboot(node) })
	})
	x.step("aliases after sbd's removal", checkAliases)
	x.step("stop and start all", checkStopAndStartAll)
	x.step("failures show in holdfast.service", checkFailures)
	x.step("removal from a running node", func(x *cluster) {
		x.wantUnits("n1", "active")
		x.sh("n1", "dpkg --purge holdfast")
		x.want("n1", "pidof corosyncd crmd fenced || ss -Hltn | grep 5429", 1, "")
	})
}

// The life of a cluster that was installed with the baseline's package, while a client keeps requesting.
func TestHosts_RollingUpgradeRestartAndReboots(t *testing.T) {
	if !isLongRun {
		t.Skip("part of make systemd")
	}
	const installBoth = "cd " + holdfast.Repository + "; dpkg --install holdfast_*.deb holdfast-commands_*.deb"
	x := bootHosts(t)
	x.step("Ansible forms the cluster", func(x *cluster) {
		x.formWithAnsible("-e holdfast_repository=file:/srv/baseline",
			`-e '{"holdfast_packages": ["holdfast", "holdfast-commands"]}'`)
	})
	x.startClient()
	x.step("a partial run forms no second cluster", func(x *cluster) {
		x.sh("n3", "mv /etc/holdfast/cluster.toml /root/")
		x.want("n1", "ansible-playbook -i /srv/inventory /srv/ansible/site.yml -l n3 "+
			"-e holdfast_repository=file:/srv/baseline", 2, "Run it on the whole group")
		x.sh("n3", "mv /root/cluster.toml /etc/holdfast/")
	})
	x.step("upgrade of a running node", func(x *cluster) {
		x.underLoad(0, func() { x.sh("n3", installBoth) })
		x.want("n3", "systemctl is-active holdfast-control.socket", 0, "")
	})
	x.step("rolling upgrade", func(x *cluster) {
		x.underLoad(3, func() { x.play("upgrade.yml") })
		for _, node := range x.Names() {
			x.want(node, "readlink /proc/$(pidof crmd)/exe", 0, "/usr/libexec/holdfast/crmd\n")
			x.want(node, "dpkg --status holdfast-commands", 0, "Status: install ok installed")
		}
		if x.play("upgrade.yml") || x.play("site.yml") {
			x.Error("a run after the upgrade has changed something")
		}
	})
	x.step("a changed cluster file", func(x *cluster) {
		x.underLoad(0, func() { x.play("site.yml", "-e stickiness=200") })
		x.want("n2", "hcs config export", 0, "resource-stickiness = 200")
	})
	x.step("rolling restart", func(x *cluster) { x.underLoad(3, func() { x.play("restart.yml") }) })
	x.step("reinstallation on running nodes", func(x *cluster) {
		x.underLoad(0, func() {
			for _, node := range x.Names() {
				x.sh(node, installBoth)
				x.waitHealthy()
			}
		})
	})
	for _, node := range x.Names() {
		x.step("reboot of "+node, func(x *cluster) { x.underLoad(1, func() { x.reboot(node) }) })
	}
	x.step("stop and start all", checkStopAndStartAll)
}

func (x *cluster) formWithAnsible(options ...string) {
	x.Helper()
	if !x.play("site.yml", options...) {
		x.Error("the first run has changed nothing")
	}
	x.waitHealthy()
	if x.play("site.yml", options...) {
		x.Error("the second run has changed something")
	}
}

// reboot checks that the node left cleanly, and that it is back.
func (x *cluster) reboot(node string) {
	x.Helper()
	x.must(x.Node(node).Reboot(x.Context()))
	x.wantUnits(node, "active")
	x.want(node, "systemctl is-active holdfast-control.socket", 0, "")
	// The nodes share the machine's boot id, so the journal cannot be asked for the last boot.
	x.want(node, "journalctl -u holdfast -o cat | grep -E 'Deactivated|Failed' | tail -n 1", 0,
		"Deactivated successfully")
}

// wantUnits checks that the node's unit and the daemons are all active, or all inactive. It does not poll: the command
// before it must have waited.
func (x *cluster) wantUnits(node, state string) {
	x.Helper()
	got := x.sh(node, "systemctl is-active holdfast || true; for d in corosyncd fenced crmd; do "+
		"if ss -Hlx | grep -q /$d.sock; then echo active; else echo inactive; fi; done")
	if got+"\n" != strings.Repeat(state+"\n", 4) {
		x.Fatalf("holdfast.service, corosyncd, fenced and crmd on %s are %q, want %s", node, got, state)
	}
}

func checkPackageBesidePacemaker(x *cluster) {
	if _, err := os.Stat("/usr/sbin/pacemakerd"); err != nil {
		x.Skip("Pacemaker is not installed")
	}
	out := x.sh("n2", fmt.Sprintf(`cd %s; sha256sum --check SHA256SUMS
echo 'deb [trusted=yes] file:%[1]s ./' >/etc/apt/sources.list
apt-get update
apt-get --simulate --install-recommends install holdfast
rm /etc/apt/sources.list`, holdfast.Repository))
	if !strings.Contains(out, "\nInst holdfast ") || strings.Contains(out, "\nRemv ") {
		x.Error(out)
	}
}

func checkPackageContents(x *cluster) {
	// dpkg may be configured to leave documentation out.
	files := x.sh("n1", "dpkg --listfiles holdfast")
	for _, path := range []string{"/usr/share/doc/holdfast/docs/recovery.md", "/usr/share/man/man8/hcs.8",
		"/usr/lib/firewalld/services/holdfast.xml"} {
		if !strings.Contains(files, path) {
			x.Errorf("the package lacks %s", path)
		}
	}
	x.want("n1", "readlink /proc/$(pidof fenced)/exe", 0, "/usr/libexec/holdfast/fenced\n")
	// firewalld must open every port that the node listens on.
	x.want("n1", `for port in $(ss -Hltun | awk '$5 !~ /:80$/ { sub(/.*:/, "", $5); print $1 "\"." "port=\"" $5 "\"" }')
		do grep -q $port /usr/lib/firewalld/services/holdfast.xml || exit 1; echo $port; done`, 0, "5429")
}

// checkUnitName goes through the verbs of systemctl with one of the names of the node's unit.
func (x *cluster) checkUnitName(node, unit string) {
	x.Helper()
	const pids = "pidof corosyncd; pidof fenced; pidof crmd"
	before := strings.Fields(x.sh(node, pids))
	x.sh(node, "systemctl restart "+unit)
	x.wantUnits(node, "active")
	for i, pid := range strings.Fields(x.sh(node, pids)) {
		if pid == before[i] {
			x.Errorf("process %s has survived the restart", pid)
		}
	}
	for _, stop := range []string{"systemctl stop " + unit, "hcs cluster stop"} {
		x.sh(node, stop)
		x.wantUnits(node, "inactive")
		x.want(node, "systemctl status "+unit, 3, "inactive (dead)")
		x.want(node, "hcs cluster status", api.CodeNotConnected, "not running")
		x.sh(node, "systemctl start "+unit)
		x.wantUnits(node, "active")
		x.want(node, "systemctl status "+unit, 0, "active")
	}
}

func checkDaemonRestart(x *cluster) {
	node := x.waitHealthy()
	x.underLoad(0, func() {
		x.sh(node, "systemctl restart holdfast-crmd holdfast-fenced")
		x.wantUnits(node, "active")
	})
}

// idleNode is one that neither runs the service nor Ansible.
func (x *cluster) idleNode() string {
	if x.waitHealthy() == "n3" {
		return "n2"
	}
	return "n3"
}

func checkStartOrder(x *cluster) {
	node := x.idleNode()
	for _, target := range []string{"time-sync", "remote-fs"} {
		x.sh(node, fmt.Sprintf(`systemctl stop holdfast
systemd-run --no-block --unit=slow-%s --service-type=oneshot -p Wants=%[1]s.target -p Before=%[1]s.target sleep infinity
systemctl start --no-block holdfast`, target))
		x.untilSucceeds(node, "systemctl is-active holdfast-fenced")
		x.want(node, "systemctl list-jobs --no-legend holdfast-crmd.service", 0, "waiting")
		x.sh(node, "systemctl stop slow-"+target+"; systemctl start holdfast")
		x.wantUnits(node, "active")
	}
}

func checkNamedNodes(x *cluster) {
	node := x.idleNode()
	x.underLoad(0, func() {
		x.want("n1", "hcs cluster stop n1 n9", api.CodeNoSuchObject, `no node "n9"; the nodes are n1, n2, n3`)
		x.want("n1", "hcs cluster disable --all", 0, "n1: disabled\nn2: disabled\nn3: disabled\n")
		x.want(node, "systemctl is-enabled holdfast", 1, "disabled")
		x.want("n1", "hcs cluster stop "+node, 0, node+": stopped")
		x.wantUnits(node, "inactive")

		// A node that is disabled stays stopped after a boot, and can be started from another one.
		x.must(x.Node(node).Reboot(x.Context()))
		x.wantUnits(node, "inactive")
		x.want("n1", "hcs cluster enable --all", 0, "n1: enabled\nn2: enabled\nn3: enabled\n")
		x.want(node, "hcs cluster enable", 0, "This node starts at boot")
		x.want("n1", "hcs cluster start n1 "+node, 0, "n1: already started\n"+node+": started\n")
		x.wantUnits(node, "active")

		// Without the socket a member can still be stopped, also by a member of haclient, but not started.
		x.sh(node, "systemctl mask --now holdfast-control.socket")
		x.want("n1", "setpriv --reuid=hacluster --regid=haclient --clear-groups hcs cluster stop "+node, 0, ": stopped")
		x.want("n1", "hcs cluster start "+node, api.CodeNotConnected, "or run on "+node+": hcs cluster start")
		x.untilSucceeds(node, "! systemctl is-active holdfast holdfast-corosyncd")
		x.sh(node, "systemctl unmask holdfast-control.socket; hcs cluster start")
	})
}

// A host that had Pacemaker and sbd enabled gets holdfast-commands in their place.
func checkAliases(x *cluster) {
	if _, err := os.Stat("/lib/systemd/system/sbd.service"); err != nil {
		x.Skip("sbd is not installed")
	}
	node := x.idleNode()
	x.underLoad(0, func() {
		x.sh(node, `hcs cluster disable; SYSTEMCTL_SKIP_SYSV=1 systemctl enable pacemaker sbd
DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends holdfast-commands
! test -e /lib/systemd/system/sbd.service`)
		x.wantUnits(node, "active")
		x.want(node, "systemctl is-enabled holdfast", 0, "enabled")
		x.want(node, "systemctl disable corosync pacemaker && systemctl is-enabled holdfast", 1, "disabled")
		x.want(node, "systemctl enable corosync pacemaker && systemctl is-enabled holdfast", 0, "enabled")
		x.checkUnitName(node, "pacemaker")
		x.sh(node, "systemctl restart corosync pacemaker")
		x.wantUnits(node, "active")
	})
}

func checkStopAndStartAll(x *cluster) {
	x.want("n2", "hcs cluster stop --all --yes", 0, "n1: stopped\nn2: stopped\nn3: stopped\n")
	for _, node := range x.Names() {
		x.wantUnits(node, "inactive")
		x.want(node, "systemctl is-active web", 3, "inactive")
	}
	x.want("n3", "hcs cluster start --all", 0, "n1: started\nn2: started\nn3: started\n")
	for _, node := range x.Names() {
		x.wantUnits(node, "active")
	}
	x.waitHealthy()
}

// The other nodes are stopped, so that nobody fences the failing one.
func checkFailures(x *cluster) {
	x.sh("n1", "hcs cluster stop --all --yes")
	x.sh("n1", `mkdir /etc/systemd/system/holdfast-crmd.service.d
printf '[Service]\nRestart=no\n' >/etc/systemd/system/holdfast-crmd.service.d/test.conf
systemctl daemon-reload; hcs cluster start; systemctl kill --signal=KILL holdfast-crmd`)
	x.untilSucceeds("n1", "systemctl is-failed holdfast")
	x.sh("n1", "systemctl start holdfast")
	x.wantUnits("n1", "active")

	x.sh("n2", "echo 'no such section' >>/etc/holdfast/cluster.toml")
	x.want("n2", "hcs cluster start", 1, "replace it with /etc/holdfast/cluster.toml.last-good")
	x.sh("n2", "cd /etc/holdfast; cp cluster.toml.last-good cluster.toml; rm gossip.key")
	x.want("n2", "systemctl start holdfast", 1, "Job for holdfast.service failed")
	x.want("n2", "hcs cluster start", 1, "cannot start holdfast-")
	// systemctl does not wait for the daemons of a unit that has not started, so destroy has to.
	x.sh("n2", `systemctl stop holdfast holdfast-crmd; mkdir /etc/systemd/system/holdfast-crmd.service.d
printf '[Service]\nExecStop=/bin/sleep 3\n' >/etc/systemd/system/holdfast-crmd.service.d/test.conf
systemctl daemon-reload; systemctl start --job-mode=ignore-dependencies holdfast-crmd`)
	x.sh("n2", "systemctl stop holdfast; hcs cluster destroy --yes")
	x.want("n2", "systemctl start holdfast", 1, "Assertion failed")
	x.want("n2", "systemctl is-active holdfast-control.socket", 3, "inactive")

	x.want("n2", "hcs cluster init new n2=192.0.2.1", api.CodeConfig, "invalid address 192.0.2.1 for node n2")
	x.want("n2", "systemctl disable holdfast; hcs cluster init new --no-start n2="+x.Node("n2").Addr(0).String(), 0,
		"This node does not start at boot. To change that: hcs cluster enable")
}
