package remote

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

func startWithPodman(t *testing.T) *world {
	t.Helper()
	if why := holdfast.PodmanMissing(); why != "" {
		t.Skip(why)
	}
	software, err := holdfast.Software()
	if err != nil {
		t.Fatal(err)
	}
	holdfast.AddPodman(software)
	w := &world{Trial: trial.Start(t, holdfast.Options{Options: lab.Options{Nodes: 3, Software: software}, Totem: totem,
		Before: holdfast.PodmanBoot})}
	t.Cleanup(w.logDecisions)
	for _, n := range w.Nodes() {
		w.Must(holdfast.ImportImage(w.Ctx, n))
	}
	w.Modify("configuration", `<configuration><resources>`+w.PowerXML()+`</resources><op_defaults>
<meta_attributes id="ops"><nvpair id="ops-timeout" name="timeout" value="120s"/></meta_attributes></op_defaults>
</configuration>`)
	return w
}

var promotedReplica = regexp.MustCompile(`db-bundle-(\d)\s.*\s Promoted (n\d)\n`)

// awaitReplicas waits until so many replicas run, and the agent in one container says that it is promoted.
func (w *world) awaitReplicas(count int) (container string, host *lab.Node) {
	w.T.Helper()
	w.Until(fmt.Sprint(count, " replicas run"), func(ctx context.Context) (bool, error) {
		out, _ := w.member().Exec(ctx, "crm_mon", "-1")
		found := promotedReplica.FindStringSubmatch(out)
		if found == nil || strings.Count(out, "\t Unpromoted n") != count-1 {
			return false, fmt.Errorf("crm_mon prints %s", out)
		}
		container, host = "db-bundle-podman-"+found[1], w.Node(found[2])
		state, err := host.Exec(ctx, "podman", "exec", container, "cat", "/run/resource-agents/db")
		return state == "promoted\n", err
	})
	w.Idle()
	return container, host
}

func TestBundle_RunsAPromotableServiceInAnImageWithoutClusterSoftware(t *testing.T) {
	t.Parallel()
	w := startWithPodman(t)
	w.Modify("resources", fmt.Sprintf(`<resources><bundle id="db-bundle">
<podman image="%s" replicas="3" promoted-max="1"/>
<network ip-range-start="%s" host-netmask="%d" host-interface="%s"><port-mapping id="db-port" port="5432"/></network>
<storage><storage-mapping id="db-data" source-dir-root="/srv/db" target-dir="/data" options="rw"/></storage>
<primitive id="db" class="ocf" provider="lab" type="service"><meta_attributes id="db-meta">
<nvpair id="db-target" name="container-attribute-target" value="host"/></meta_attributes><operations>
<op id="db-monitor" name="monitor" interval="11s"/><op id="db-promoted" name="monitor" interval="10s" role="Promoted"/>
</operations></primitive></bundle></resources>`, holdfast.Image, w.Net.Float(1), w.Net.Bits(), w.Net.NIC(0)))
	container, host := w.awaitReplicas(3)
	if score := w.run(host, "attrd_updater -Q -n master-db"); !strings.Contains(score, `value="10"`) {
		t.Errorf("the host's promotion score is %s", score)
	}
	if _, err := host.Exec(w.Ctx, "podman", "exec", container, "crm_attribute", "-l", "reboot", "-N", host.Name,
		"-n", "terminate", "-v", "true"); err == nil || !strings.Contains(err.Error(), "ermission") {
		t.Errorf("a replica has tried to have its host fenced: %v", err)
	}
	w.run(host, "podman exec "+container+" crm_attribute -t crm_config -s db_replication -n db_REPL_INFO -v "+host.Name)
	w.awaitOutput(host, "crm_attribute -n db_REPL_INFO -G", "value="+host.Name)

	// The digests are those of the plan, so a restart of crmd and a refresh restart no container.
	id := "podman inspect -f '{{.Id}}' " + container
	before := w.run(host, id)
	w.run(host, "pkill -TERM -x crmd; until pgrep -x crmd; do sleep 0.1; done; hcs resource refresh")
	if w.awaitReplicas(3); w.run(host, id) != before {
		t.Error("the container was restarted")
	}

	w.run(host, "podman kill "+container)
	w.Until("the container is replaced", func(ctx context.Context) (bool, error) {
		now, err := host.Exec(ctx, "sh", "-c", id)
		return err == nil && strings.TrimSpace(now) != before, err
	})
	_, host = w.awaitReplicas(3)

	w.Power.Behave(host.Name, power.Behaviour{KeepOff: true})
	w.Must(host.PowerOff())
	w.awaitReplicas(2)
	w.Must(host.PowerOn(w.Ctx))
	w.awaitReplicas(3)
	for _, n := range trial.Others(w.Nodes(), host) {
		if w.countFences(n.Name) > 0 {
			t.Errorf("%s was fenced", n.Name)
		}
	}

	w.run(host, "crm_resource -r db-bundle --meta -p target-role -v Stopped")
	for _, n := range w.Nodes() {
		w.awaitOutput(n, "echo containers: $(podman ps -q).", "containers: .")
	}
}

func (w *world) addSingleReplica() (container string, host *lab.Node) {
	w.T.Helper()
	w.Modify("resources", fmt.Sprintf(`<resources><bundle id="db-bundle">
<podman image="%s" replicas="1" promoted-max="1" network="host"/><network control-port="3121"/>
<primitive id="db" class="ocf" provider="lab" type="service"/></bundle></resources>`, holdfast.Image))
	return w.awaitReplicas(1)
}

func TestBundle_FencesAHungReplicaWithoutWaitingForTheStopTimeout(t *testing.T) {
	t.Parallel()
	w := startWithPodman(t)
	container, host := w.addSingleReplica()
	w.run(host, "crm_attribute -t op_defaults -n timeout -v 1h")
	id := "podman inspect -f '{{.Id}}' " + container
	before := w.run(host, id)
	w.run(host, "pkill -STOP -x pacemaker-remot; crm_resource --fail -r db-bundle-0 -N "+host.Name)
	w.run(host, "attrd_updater -n unrelated -U 1") // a new plan during the stop of the connection
	w.awaitOutput(host, id+" | grep -v "+before+" && echo replaced", "replaced")
	if w.awaitReplicas(1); w.countFences(host.Name) > 0 {
		t.Error("the replica's host was fenced")
	}
}

// The podman agent takes a container in which /bin/true fails for stopped, and its stop then succeeds at once.
func TestBundle_AsksTheKernelWhetherAContainerIsDown(t *testing.T) {
	t.Parallel()
	w := startWithPodman(t)
	container, host := w.addSingleReplica()
	w.run(host, "podman run -d --net=none --name backup --volumes-from "+container+" "+holdfast.Image+" sleep 9999")
	w.run(host, "podman exec "+container+
		` sh -c 'rm /bin/true; printf "#!/bin/sh\nexit 255\n" >/bin/true; chmod +x /bin/true'`)
	const listDaemons = "echo $(pgrep -x pacemaker-remot -r D,R,S)"
	before := w.run(host, listDaemons)

	w.run(host, "hcs resource refresh")
	w.Idle()
	if now := w.run(host, listDaemons); now == "" || now != before {
		t.Errorf("the container's processes have changed from %q to %q", before, now)
	}
	if out := w.run(host, "crm_mon -1"); !promotedReplica.MatchString(out+"\n") || strings.Contains(out, "Failed") {
		t.Errorf("after a refresh, crm_mon prints %s", out)
	}

	w.run(host, "hcs resource disable db-bundle --wait")
	if left := w.run(host, listDaemons); left != "" {
		t.Errorf("the processes %s have outlived the container's stop", left)
	}
	w.run(host, "podman exec backup true")
	w.run(host, "hcs resource enable db-bundle")
	w.awaitReplicas(1)
}

// guestState prints what the guest's agent has done, and the ID of its container.
const guestState = "podman exec vm cat /run/resource-agents/app; podman inspect -f '{{.Id}}' vm"

// addGuest returns when the resource app runs in the guest g1.
func (w *world) addGuest() (host *lab.Node) {
	w.T.Helper()
	host = w.Node("n1")
	join := w.run(host, "hcs cluster token --remote g1")
	w.run(host, "HOLDFAST_ETC_DIR=/srv/g1 "+join)
	w.Modify("configuration", fmt.Sprintf(`<configuration><resources>
<primitive id="vm" class="ocf" provider="heartbeat" type="podman"><instance_attributes id="vm-params">
<nvpair id="vm-image" name="image" value="%s"/><nvpair id="vm-run" name="run_cmd" value="/usr/sbin/holdfast-remote"/>
<nvpair id="vm-options" name="run_opts" value="--net=host -v /srv/g1:/etc/holdfast -v /usr/lib/ocf:/usr/lib/ocf
 -v /usr/sbin/holdfast-remote:/usr/sbin/holdfast-remote"/></instance_attributes><meta_attributes id="vm-meta">
<nvpair id="vm-node" name="remote-node" value="g1"/><nvpair id="vm-address" name="remote-addr" value="%s"/>
</meta_attributes></primitive>
<primitive id="app" class="ocf" provider="lab" type="service"/></resources><constraints>
<rsc_location id="vm-on-n1" rsc="vm" node="n1" score="INFINITY"/>
<rsc_location id="app-on-g1" rsc="app" node="g1" score="INFINITY"/></constraints></configuration>`,
		holdfast.Image, host.Addr(0)))
	w.awaitOutput(host, guestState, "started")
	w.awaitOutput(host, "crm_mon -1", "GuestOnline: [ g1 ]", "Started g1")
	return host
}

func TestGuest_IsConnectedAgainAfterARefreshOrARestartOfTheCluster(t *testing.T) {
	t.Parallel()
	w := startWithPodman(t)
	host := w.addGuest()
	before := w.run(host, guestState)
	checkUntouched := func(after string) {
		t.Helper()
		w.Idle()
		w.awaitOutput(host, "crm_mon -1", "Started g1")
		for _, n := range w.Nodes() {
			if _, err := n.ReadFile("/run/resource-agents/app"); err == nil {
				t.Fatalf("after %s, app also runs on %s", after, n.Name)
			}
		}
		if now := w.run(host, guestState); now != before {
			t.Fatalf("after %s, the guest has changed from %q to %q", after, before, now)
		}
	}
	w.run(host, "crm_resource --refresh -r g1")
	checkUntouched("a refresh of the connection")

	w.run(host, "hcs node maintenance n1")
	w.restartStacks(host)
	checkUntouched("a restart of the host's daemons")
	w.run(host, "hcs node unmaintenance n1")
	checkUntouched("the end of maintenance")

	w.run(host, "hcs property set maintenance-mode=true")
	w.Idle()
	w.run(host, "lab-stack stop")
	w.run(w.Node("n2"), "hcs resource refresh")
	w.run(host, "lab-stack start")
	checkUntouched("a refresh while the host's daemons were stopped")
	w.run(host, "hcs property set maintenance-mode=false")
	checkUntouched("the end of maintenance mode")

	w.run(host, "hcs resource unmanage vm")
	w.restartStacks(w.Nodes()...)
	checkUntouched("a restart of the cluster")
	w.run(host, "hcs resource manage vm")
	checkUntouched("hcs resource manage")
}

// restartStacks stops the daemons of these nodes cleanly, and then starts them.
func (w *world) restartStacks(nodes ...*lab.Node) {
	w.T.Helper()
	w.Idle()
	for _, n := range nodes {
		w.run(n, "lab-stack stop")
	}
	for _, n := range nodes {
		w.run(n, "lab-stack start")
	}
}

func TestGuest_IsFencedByTheRestartOfItsContainer(t *testing.T) {
	t.Parallel()
	w := startWithPodman(t)
	host := w.addGuest()
	before := w.run(host, guestState)

	// The container has no monitor, so only the guest's heartbeat can notice.
	w.run(host, "podman kill vm")
	w.Until("the service runs in a new container", func(ctx context.Context) (bool, error) {
		now, err := host.Exec(ctx, "sh", "-c", guestState)
		return strings.HasPrefix(now, "started") && strings.TrimSpace(now) != before, err
	})
	if w.Idle(); w.countFences("n1") > 0 {
		t.Error("the guest's host was fenced")
	}
}
