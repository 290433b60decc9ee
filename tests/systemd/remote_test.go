package systemd

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// remoteClusterFile is the cluster of n1 alone. The token allows for a busy machine.
const remoteClusterFile = `[cluster]
name = "shop"

[totem]
token = 10000

[[node]]
name = "n1"
id = 1
links = ["%s"]

[[stonith]]
id = "power"
agent = "fence_lab"
params = { pcmk_host_list = "n1 n2" }
`

// prepareRemoteHost has the service record each stop, and whether its address was still up then. The agent child is a
// process in the daemon's control group.
const prepareRemoteHost = prepareHost + `cat >>/etc/systemd/system/web.service <<'END'
ExecStopPost=/bin/sh -c 'echo "address=$$(ip -o address | grep -c " %s/")" >>/var/lib/web-stops'
END
touch /var/lib/web-stops
`

const (
	installRemote = "dpkg --install --no-triggers " + holdfast.Repository + "/holdfast-remote_*.deb\n"
	mainPID       = "$(systemctl show --value -p MainPID holdfast-remote)"
)

// n1 is the cluster, and n2 is its remote node.
func TestHosts_RemoteNode(t *testing.T) {
	if why := holdfast.PackagesMissing(); why != "" {
		t.Skip(why)
	}
	root, err := room.Root()
	if err != nil {
		t.Fatal(err)
	}
	software := (&lab.Layer{}).Link("/usr/local/sbin/ssh", "/usr/sbin/fence_lab").
		File("/srv/ansible", filepath.Join(root, "conf/ansible"))
	if err := holdfast.AddRepository(software); err != nil {
		t.Fatal(err)
	}
	x := &cluster{T: t, Cluster: lab.Start(t, lab.Options{Nodes: 2, Systemd: true, Software: software})}
	x.must(holdfast.BootHosts(t.Context(), x.Cluster, fmt.Sprintf(prepareRemoteHost, x.Net.Float(0))))
	x.step("installation and join", joinRemoteNode)
	x.startClient()
	x.step("a crash stops nothing", func(x *cluster) {
		x.wantUndisturbed("kill -KILL " + mainPID)
	})
	x.step("a reload stops nothing", func(x *cluster) {
		x.wantUndisturbed("systemctl reload holdfast-remote; systemctl reload holdfast-remote")
		x.want("n2", "systemctl show --value -p SubState -p NRestarts holdfast-remote | xargs", 0, "1 running")
	})
	x.step("an upgrade stops nothing", func(x *cluster) { x.checkRemoteUpgrade(installRemote) })
	x.step("a stop drains", func(x *cluster) {
		x.wantDrained(func() { x.stopRemoteAfter("true") })
	})
	x.step("a stop just after a reload drains", func(x *cluster) {
		x.wantDrained(func() { x.stopRemoteAfter("systemctl reload holdfast-remote") })
	})
	x.step("a reboot drains", func(x *cluster) {
		x.wantDrained(func() { x.must(x.Node("n2").Reboot(x.Context())) })
	})
	if isLongRun {
		x.step("the package holdfast serves too", checkRemoteWithNodePackage)
	}
	x.step("removal drains", func(x *cluster) {
		x.wantDrained(func() {
			x.sh("n2", "dpkg --remove --force-depends --no-triggers holdfast-remote")
			x.wantRemoteStopped()
			x.sh("n2", installRemote+"systemctl enable --now holdfast-remote")
		})
	})
	x.step("leave deletes the certificate", func(x *cluster) {
		x.want("n2", "holdfast-remote leave", 0, "Removed /etc/holdfast/remote")
		x.wantRemoteStopped()
		x.want("n2", "ls -A /etc/holdfast; systemctl is-enabled holdfast-remote", 1, "disabled")
		x.want("n2", "holdfast-remote", 78, "has not joined")
	})
	if isLongRun {
		x.step("Ansible joins it again", joinRemoteWithAnsible)
	}
}

func joinRemoteNode(x *cluster) {
	file := fmt.Appendf(nil, remoteClusterFile, x.Node("n1").Addr(0))
	x.must(x.Node("n1").WriteFile("/srv/cluster.toml", file, 0o644))
	// Without Pacemaker's file and holdfast-commands, the connection's agent is the one in the package holdfast.
	x.sh("n1", holdfast.InstallScript+`rm -f /usr/lib/ocf/resource.d/pacemaker/remote
hcs cluster init --file /srv/cluster.toml --node n1; hcs cluster start`)
	x.want("n1", "hcs resource describe ocf:pacemaker:remote", 0, "holdfast-remote listens")
	x.want("n1", "holdfast-remote", 78, "cannot run on a cluster node")

	x.sh("n2", `echo 'deb [trusted=yes] file:`+holdfast.Repository+` ./' >/etc/apt/sources.list; apt-get update
rm -f /var/lib/man-db/auto-update
DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends holdfast-remote
echo PCMK_remote_port=3122 >/etc/default/pacemaker`)
	x.want("n2", "systemctl start holdfast-remote || systemctl show -p ExecMainStatus holdfast-remote", 0, "=78")
	x.want("n2", x.sh("n1", "hcs cluster token --remote n2"), 0, "holdfast-remote is running, and starts at boot")

	const ops = " op start timeout=100s op stop timeout=100s op monitor interval=1s timeout=100s" +
		" --group shop --disabled\n"
	x.sh("n1", fmt.Sprintf("hcs resource create n2 ocf:pacemaker:remote server=%s port=3122\n", x.Node("n2").Addr(0))+
		fmt.Sprintf("hcs resource create vip ocf:holdfast:vip ip=%s/24", x.Net.Float(0))+ops+
		"hcs resource create web systemd:web"+ops+
		"hcs resource create child ocf:holdfast:script command='/bin/sleep 86400'"+ops+
		"hcs constraint location shop rule score=100 '#uname' eq n2; hcs resource enable shop vip web child")
	x.waitOnRemote()
	x.want("n2", "crm_node --name; crm_mon -1", 0, "RemoteOnline: [ n2 ]")
}

// waitOnRemote waits until the group runs on n2 and the cluster is idle.
func (x *cluster) waitOnRemote() {
	x.Helper()
	x.untilSucceeds("n1", `PATH=/usr/lib/holdfast/sbin:$PATH; crm_resource --locate -r child | grep -q 'on: n2'
crm_resource --wait`)
	if node := x.waitHealthy(); node != "n2" {
		x.Fatalf("the service runs on %s", node)
	}
}

// wantUndisturbed runs a script on n2 that restarts the daemon. The resources must keep their processes.
func (x *cluster) wantUndisturbed(script string) {
	x.Helper()
	const processes = "systemctl show -p MainPID web; pgrep -xf '/bin/sleep 86400'; cat /var/lib/web-stops"
	const starts = "$(journalctl -u holdfast-remote -o cat | grep -c 'holdfast-remote started')"
	before, count := x.sh("n2", processes), x.sh("n2", "journalctl --sync; echo "+starts)
	x.underLoad(0, func() {
		x.sh("n2", script)
		x.untilSucceeds("n2", "test "+starts+" -gt "+count+"; systemctl is-active holdfast-remote; crm_node --name")
		x.waitOnRemote()
	})
	if after := x.sh("n2", processes); after != before {
		x.Fatalf("the resources have restarted: %q, then %q", before, after)
	}
}

func (x *cluster) checkRemoteUpgrade(install string) {
	x.Helper()
	x.wantUndisturbed(install)
	// The old file would show as "(deleted)".
	x.want("n2", "readlink /proc/"+mainPID+"/exe", 0, "/usr/sbin/holdfast-remote\n")
}

// wantDrained runs an action that takes n2 out and brings its daemon back. The service must have stopped once, before
// its address, and must return without a command.
func (x *cluster) wantDrained(action func()) {
	x.Helper()
	x.sh("n2", ": >/var/lib/web-stops")
	action()
	x.waitOnRemote()
	if stops := strings.Fields(x.sh("n2", "cat /var/lib/web-stops")); len(stops) != 1 || stops[0] != "address=1" {
		x.Fatalf("the stops of the service: %q", stops)
	}
}

func (x *cluster) stopRemoteAfter(script string) {
	x.Helper()
	x.sh("n2", script+"; systemctl stop holdfast-remote")
	x.want("n2", "systemctl show -p Result holdfast-remote", 0, "Result=success")
	x.wantRemoteStopped()
	x.sh("n2", "systemctl start holdfast-remote")
}

// wantRemoteStopped does not poll on n2: the command before it must have waited for the drain.
func (x *cluster) wantRemoteStopped() {
	x.Helper()
	x.want("n2", fmt.Sprintf("systemctl is-active web holdfast-remote || pgrep -xf '/bin/sleep 86400' || "+
		"ip -o address | grep ' %s/'", x.Net.Float(0)), 1, "inactive\ninactive\n")
	x.untilSucceeds("n1", "systemctl is-active web")
}

// Each package takes over the other's certificate, which a purge of the other must leave alone.
func checkRemoteWithNodePackage(x *cluster) {
	const start = "systemctl enable --now holdfast-remote"
	x.wantDrained(func() {
		x.sh("n2", "dpkg --remove --force-depends holdfast-remote\n"+holdfast.InstallScript+
			"dpkg --purge --force-depends holdfast-remote; ln -s holdfast-tools /usr/sbin/crm_node; "+start)
	})
	x.checkRemoteUpgrade(holdfast.InstallScript)
	x.wantDrained(func() { x.sh("n2", "rm /usr/sbin/crm_node\n"+installRemote+"dpkg --purge holdfast; "+start) })
}

func joinRemoteWithAnsible(x *cluster) {
	x.sh("n2", "apt-get purge --yes holdfast-remote; test ! -e /etc/holdfast/remote")
	x.must(x.Node("n1").WriteFile("/srv/inventory", []byte(`[holdfast]
n1
[holdfast_remote]
n2
[all:vars]
ansible_python_interpreter=/usr/bin/python3
ansible_pipelining=true
ansible_become=false
ansible_ssh_transfer_method=piped
`), 0o644))
	if !x.play("remote.yml") {
		x.Error("the first run has changed nothing")
	}
	x.waitOnRemote()
	if x.play("remote.yml") {
		x.Error("the second run has changed something")
	}
}
