package matrix

import (
	"fmt"
	"syscall"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

const remoteXML = `<configuration><nodes><node id="%[1]s" uname="%[1]s" type="remote">
<instance_attributes id="nodes-%[1]s"><nvpair id="nodes-%[1]s-master-db" name="master-db" value="1000"/>
</instance_attributes></node></nodes><resources>%[2]s</resources><constraints>
<rsc_location id="prefer-host" rsc="%[1]s" node="%[3]s" score="100"/></constraints></configuration>`

// joinRemoteNode sets the lab's last machine up as the remote node.
func (r *rig) joinRemoteNode() {
	r.remote = r.lab.Nodes()[len(r.nodes)]
	r.powerCuts.Store(boot{r.remote.Name, r.remote.Boot()}, true)
	r.must(holdfast.JoinRemote(r.ctx, r.dc, r.remote))
}

func (r *rig) formatAddRemote() string {
	return "cibadmin --modify -o configuration -X '" +
		fmt.Sprintf(remoteXML, r.remote.Name, holdfast.ConnectionXML(r.remote), r.owner.Name) + "'"
}

func killRemoteDaemon(r *rig, n *lab.Node) { r.signalProcess(n, "holdfast-remote", syscall.SIGKILL) }

// cutPathFromOwner leaves the other cluster nodes their paths to the remote node.
func cutPathFromOwner(r *rig, n *lab.Node) {
	r.dropTrafficBetween(n, r.owner, inbound|outbound)
	r.sleep(long)
	r.healNetwork()
}

func disableConnection(r *rig, n *lab.Node) {
	r.disrupt(n)
	r.administer(r.findDC(r.dc), "resource disable "+n.Name)
	r.atRecovery("crm_resource -r " + n.Name + " --meta -d target-role")
}

// deleteConnectionInBlackout cuts the power of all cluster nodes before they can have drained the remote node.
func deleteConnectionInBlackout(r *rig, n *lab.Node) {
	r.disrupt(n)
	r.tryRun(r.dc, `cibadmin --delete -X '<rsc_location id="prefer-host"/>'`)
	r.tryRun(r.dc, `cibadmin --delete -X '<primitive id="`+n.Name+`"/>'`)
	cycleAllPower(func(_, _ *lab.Node) bool { return true })(r, r.dc)
	r.sleep(long)
	r.atRecovery(r.formatAddRemote())
}
