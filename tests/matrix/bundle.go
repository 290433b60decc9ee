package matrix

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

// bundleXML replaces the promotable clone, and keeps its ID for the events. A container shares the network and the
// name of its host, so the observers find the primary there.
const bundleXML = `<bundle id="db-clone">
<meta_attributes id="db-meta"><nvpair id="db-target" name="container-attribute-target" value="host"/></meta_attributes>
<podman image="%s" replicas="%d" promoted-max="1" network="host"
 options="-v /run/lab:/run/lab -v /usr/sbin/matrix-workload:/bin/matrix-workload"/>
<network control-port="3121"/>%s</bundle>`

// prepareBundle gives every node the image, and returns a bundle of the primitive.
func (r *rig) prepareBundle(primitive string) string {
	r.hasBundle = true
	for _, n := range r.nodes {
		r.must(holdfast.ImportImage(r.ctx, n))
	}
	return fmt.Sprintf(bundleXML, holdfast.Image, len(r.nodes), primitive)
}

// formatScores returns the nodes with their promotion scores. In a bundle these choose the primary, because a
// constraint for the promoted role has no effect on a host.
func (r *rig) formatScores(preferred *lab.Node) (nodes string) {
	for _, n := range r.nodes {
		score := 10
		if r.hasBundle && n == preferred {
			score += 100
		}
		nodes += fmt.Sprintf(scoreXML, n.ID, n.Name, score)
	}
	return "<nodes>" + nodes + "</nodes>"
}

// containerInit is the first process of a container, as the kernel truncates its name.
const containerInit = "pacemaker-remot"

func crashContainer(r *rig, n *lab.Node) {
	r.disrupt(n)
	r.tryRun(n, "pkill -KILL -x "+containerInit) // a degraded cluster may have stopped it
}

func crashAllContainers(r *rig, _ *lab.Node) {
	for _, n := range r.listRunning() {
		crashContainer(r, n)
	}
}

// hangContainer pauses the daemon in a container, whose service keeps running.
func hangContainer(span time.Duration) action {
	return func(r *rig, n *lab.Node) {
		if r.justifiesFence(span) {
			r.disrupt(n)
		}
		r.tryRun(n, "pkill -STOP -x "+containerInit)
		r.sleep(span)
		r.tryRun(n, "pkill -CONT -x "+containerInit)
	}
}

// blockControlPort keeps every node from the daemon in a container, including its host.
func blockControlPort(span time.Duration) action {
	const rule = " INPUT -p tcp --dport 3121 -j DROP"
	return func(r *rig, n *lab.Node) {
		if r.justifiesFence(span) {
			r.disrupt(n)
		}
		r.mustRun(n, "iptables -I"+rule)
		r.sleep(span)
		r.tryRun(n, "iptables -D"+rule)
	}
}
