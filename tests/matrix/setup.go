package matrix

import (
	"cmp"
	_ "embed"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/pacemaker"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

//go:embed agent.sh
var agentScript string

// buildDir has the workload program, relative to the root of the repository.
const buildDir = "bin/lab/matrix"

// maxVoters is the number of raft voters beyond which a node may stay a learner.
const maxVoters = 7

// hideLoad keeps the load average of the other clusters from throttling this node to one operation at a time.
const hideLoad = "echo 0.10 0.10 0.10 1/100 100 >/run/loadavg; mount --bind /run/loadavg /proc/loadavg"

func addWorkload(software *lab.Layer) error {
	root, err := room.Root()
	software.File("/usr/sbin/matrix-workload", filepath.Join(root, buildDir, "workload"))
	for _, agent := range []string{"app", "db", "vm", "storage"} {
		software.Text("/usr/lib/ocf/resource.d/lab/"+agent, agentScript, 0o755)
	}
	return err
}

// createMachines makes the cell's machines, which are off. The quorum device and the BMCs get one each.
func (r *rig) createMachines(c cell) {
	machines := lab.Options{Nodes: c.cluster.nodes, Links: c.cluster.links, Log: slog.New(slog.DiscardHandler)}
	if c.state.volume {
		machines.Volume = &lab.Volume{At: r.stack.stateDir, Size: volumeSize}
	} else if c.event.has(dataVolume) {
		machines.Volume = &lab.Volume{At: filepath.Dir(postgres.Data), Size: dataVolumeSize,
			HangsDevice: c.event.has(dataDevice)}
	}
	if c.state.volatile {
		machines.Volatile = []lab.Volume{{At: r.stack.stateDir, Size: volumeSize},
			{At: filepath.Dir(postgres.Data), Size: dataVolumeSize}}
	}
	if r.stack.peer {
		made, err := pacemaker.New(pacemaker.Options{Options: machines, Beside: addWorkload, Before: hideLoad})
		r.must(err)
		r.lab, r.nodes = made.Cluster, made.Nodes()
		return
	}
	// The empty sections replace the lab's settings with the defaults, and the shipped supervisor replaces its loop.
	o := holdfast.Options{Options: machines, Totem: "# defaults", Sections: "[fencing]\n"}
	o.Before = "exec hcs node run"
	if r.sbd = c.cluster.sbd; r.sbd != noSBD {
		o.Before = r.formatWatcherStart() + "; " + o.Before
	}
	o.Before = strings.Join([]string{hideLoad, mountShiftedDaemons, runBootFault, o.Before}, "; ")
	var err error
	o.Software, err = holdfast.Software()
	r.must(err)
	r.must(addWorkload(o.Software))
	if c.cluster.bundle {
		holdfast.AddPodman(o.Software)
		o.Before = holdfast.PodmanBoot + "; " + o.Before
	}
	if c.cluster.qdevice {
		o.Bare++
		o.Sections += fmt.Sprintf("[quorum.device]\nmodel = \"net\"\n[quorum.device.net]\nhost = \"n%d\"\n", o.Nodes+1)
	}
	if c.event.has(slowBMCs) || c.cluster.remote {
		o.Bare++
	}
	made, err := holdfast.New(o)
	r.must(err)
	r.lab, r.nodes = made.Cluster, made.Nodes()
	if c.cluster.qdevice {
		r.arbiter = made.Bare()[0]
		r.must(r.arbiter.WriteFile("/etc/lab-boot", []byte(arbiterBoot), 0o755))
	}
}

const arbiterBoot = `#!/bin/sh
[ -e /run/lab/ca.crt ] || { hcs qdevice setup model net && cp /etc/holdfast/qnetd/ca.crt /run/lab/; }
exec hcs qdevice serve
`

// formCluster returns when the cluster is idle and the services answer on the owner.
func (r *rig) formCluster(c cell) {
	r.must(r.lab.PowerOnAll(r.ctx))
	r.awaitIdle()
	if r.arbiter != nil {
		r.connectQuorumDevice()
	}
	if !r.stack.peer {
		r.await("the raft voters are complete", func() bool {
			s, err := holdfast.Status(r.ctx, r.nodes[0])
			return err == nil && len(s.Voters) >= min(len(r.nodes), maxVoters)
		})
	}
	r.dc = r.findDC(r.nodes[0])
	var names []string
	for _, n := range r.nodes {
		names = append(names, n.Name)
		if n != r.dc {
			r.owner = n
		}
	}
	if c.cluster.remote {
		r.joinRemoteNode()
		names = append(names, r.remote.Name)
	}
	devices := power.XML(names...)
	if c.event.has(slowBMCs) {
		devices = r.startBMCs()
	}
	if r.sbd != noSBD {
		devices = r.enableSBDFencing()
	}
	if c.cluster.unfencing {
		devices = strings.Replace(devices, "<operations>", unfencingXML+"<operations>", 1)
	}
	primitive := fmt.Sprintf(promotableXML, monitorInterval.Milliseconds(), monitorInterval.Milliseconds()-500)
	replicas := fmt.Sprintf(cloneXML, primitive)
	if c.cluster.bundle {
		replicas = r.prepareBundle(primitive)
	}
	r.mustRun(r.dc, "cibadmin --modify -o configuration -X '"+fmt.Sprintf(workloadXML, r.formatScores(r.owner), devices,
		r.stack.addressAgent, r.lab.Net.Float(0), monitorInterval.Milliseconds(), replicas,
		fmt.Sprintf(preferenceXML, r.owner.Name))+"'")
	if c.cluster.vm {
		r.createVM()
	} else if r.remote != nil {
		r.mustRun(r.dc, r.formatAddRemote())
	}
	r.awaitServicesOn(r.owner)
	if c.cluster.database {
		r.createDatabase()
	}
}

func (r *rig) connectQuorumDevice() {
	r.await("the quorum device has a CA", func() bool { return fileExists(r.locateShared("ca.crt")) })
	r.mustRun(r.nodes[0], "hcs qdevice certs request -o /run/lab/lab.crq")
	r.mustRun(r.arbiter, "hcs qdevice sign lab /run/lab/lab.crq -o /run/lab/lab.crt")
	r.mustRun(r.nodes[0], "hcs qdevice certs import --ca /run/lab/ca.crt --cert /run/lab/lab.crt")
	for _, n := range r.nodes {
		r.await("the quorum device votes for "+n.Name, func() bool {
			v, err := holdfast.View(r.ctx, n)
			return err == nil && v.Quorum.Device.Cast
		})
	}
}

const unfencingXML = `<meta_attributes id="power-meta">
<nvpair id="power-provides" name="provides" value="unfencing"/></meta_attributes>`

const scoreXML = `<node id="%[1]d" uname="%[2]s"><instance_attributes id="nodes-%[1]d">
<nvpair id="nodes-%[1]d-master-db" name="master-db" value="%[3]d"/></instance_attributes></node>`

// workloadXML starts app before its address. Were it the other way round, a running address would hold a half-stopped
// app on its node and hide a double start.
const workloadXML = `<configuration>%[1]s<resources>%[2]s
<group id="service">
 <primitive id="app" class="ocf" provider="lab" type="app">
  <operations><op id="app-monitor" name="monitor" interval="%[5]dms"/></operations></primitive>
 <primitive id="vip" class="ocf" %[3]s>
  <instance_attributes id="vip-params"><nvpair id="vip-ip" name="ip" value="%[4]s"/></instance_attributes>
  <operations><op id="vip-monitor" name="monitor" interval="%[5]dms"/></operations></primitive>
</group>
%[6]s</resources>%[7]s
<op_defaults><meta_attributes id="op-defaults"><nvpair id="op-timeout" name="timeout" value="60s"/></meta_attributes>
</op_defaults></configuration>`

const cloneXML = `<clone id="db-clone">
<meta_attributes id="db-meta"><nvpair id="db-promotable" name="promotable" value="true"/></meta_attributes>%s</clone>`

const promotableXML = `<primitive id="db" class="ocf" provider="lab" type="db"><operations>
<op id="db-monitor" name="monitor" interval="%dms"/>
<op id="db-monitor-promoted" name="monitor" interval="%dms" role="Promoted"/></operations></primitive>`

const preferenceXML = `<constraints><rsc_location id="prefer-service" rsc="service" node="%[1]s" score="100"/>
<rsc_location id="prefer-primary" rsc="db-clone" role="Promoted" node="%[1]s" score="100"/></constraints>`

// preferNode asks the cluster to move the service and the primary.
func (r *rig) preferNode(n *lab.Node) {
	r.mustRun(r.dc, "cibadmin --modify -o configuration -X '<configuration>"+r.formatScores(n)+
		fmt.Sprintf(preferenceXML, n.Name)+"</configuration>'")
}

func (r *rig) moveServices(n *lab.Node) {
	r.preferNode(n)
	r.awaitServicesOn(n)
}

// awaitServicesOn also proves that each observer sees its subject.
func (r *rig) awaitServicesOn(n *lab.Node) {
	want, primary := []string{n.Name}, []string{cmp.Or(r.remote, n).Name}
	r.await("the services run on "+n.Name, func() bool {
		return slices.Equal(r.witness.listHolders(writerRole), want) &&
			slices.Equal(r.witness.listHolders(primaryRole), primary) &&
			slices.Equal(r.filterAddressHolders(want), want)
	})
	r.awaitService()
	r.awaitIdle()
}

func (r *rig) awaitService() {
	r.await("the service answers", func() bool { return r.requestService() == "" })
}

func (r *rig) awaitIdle() { r.await("the cluster is idle", r.isSettled) }
