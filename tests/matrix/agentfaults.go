package matrix

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

const agentDir = "/usr/lib/ocf/resource.d/lab"

// replaceAgents removes the agents for longer than a monitor's interval, as a slow deployment does.
func replaceAgents(r *rig, n *lab.Node) {
	r.mustRun(n, "mount -t tmpfs none "+agentDir)
	r.sleep(monitorInterval + time.Second)
	r.tryRun(n, "umount "+agentDir)
}

// truncateAgent puts a node in standby while its agent is an empty file, as after a deployment to a full disk.
func truncateAgent(r *rig, n *lab.Node) {
	r.mustRun(n, fmt.Sprintf("install /dev/null /var/empty-agent; mount --bind /var/empty-agent %s/app", agentDir))
	enterStandby(r, n)
	r.sleep(long)
	r.tryRun(n, "umount -l "+agentDir+"/app")
}

// installAgentsLate has the application probed while only the owner has its agent. Nobody cleans up afterwards.
func installAgentsLate(r *rig) {
	for _, n := range r.nodes {
		if n != r.owner {
			r.mustRun(n, fmt.Sprintf("cp %s/db /var; mount -t tmpfs none %[1]s; cp /var/db %[1]s", agentDir))
			defer r.mustRun(n, "umount -l "+agentDir)
		}
	}
	r.sleep(short) // so that the mount is no reason for a retry
	r.mustRun(r.dc, "crm_resource --refresh -r app")
	r.awaitIdle()
}

// startWithFewPIDs starts the application before any monitor has noticed a shortage.
func startWithFewPIDs(r *rig, n *lab.Node) {
	const setRole = "crm_resource -r service --meta -p target-role -v "
	r.disrupt(r.lab.Nodes()...)
	r.tryRun(n, setRole+"Stopped")
	r.atRecovery(setRole + "Started")
	r.sleep(time.Second)
	r.background.Go(func() {
		if r.idle(blip / 2) {
			r.tryRun(n, setRole+"Started")
		}
	})
	exhaustPIDs(2, long)(r, n)
}
