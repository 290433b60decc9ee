package chaos

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// remoteFault happens to a remote node, which may only be fenced for a harmful one.
type remoteFault struct {
	fault
	isHarmful bool
}

var remoteFaults = []remoteFault{
	{named("cut the power of"), true},
	{named("cut the power, and fencing fails for a while, of"), true},
	{named("freeze"), true},
	{fault{"reboot", func(w *world, n *lab.Node) func() {
		w.Must(n.PowerOff())
		w.Must(n.PowerOn(w.Ctx))
		return func() {}
	}}, true},
	{fault{"cut all paths to", func(w *world, n *lab.Node) func() { return w.cutPaths(n, w.Nodes()) }}, true},
	{fault{"stop holdfast-remote for a while on", func(w *world, n *lab.Node) func() {
		return w.stopped(n, "holdfast-remote")
	}}, false},
	{fault{"kill holdfast-remote on", func(w *world, n *lab.Node) func() {
		if _, err := n.Signal("holdfast-remote", syscall.SIGKILL); err != nil {
			w.T.Logf("holdfast-remote is away already: %v", err)
		}
		return func() {}
	}}, false},
	{fault{"leave one path to", func(w *world, n *lab.Node) func() {
		return w.cutPaths(n, trial.Others(w.Nodes(), w.Nodes()[w.random.IntN(len(w.Nodes()))]))
	}}, false},
	{fault{"refresh the connection of", func(w *world, n *lab.Node) func() {
		w.settles(w.Nodes()[0], "crm_resource --refresh -r "+n.Name)
		return func() {}
	}}, false},
	{fault{"disable the connection of", func(w *world, n *lab.Node) func() {
		const setRole = "crm_resource --meta -p target-role -r %s -v %s"
		w.settles(w.Nodes()[0], fmt.Sprintf(setRole, n.Name, "Stopped"))
		return func() { w.settles(w.Nodes()[0], fmt.Sprintf(setRole, n.Name, "Started")) }
	}}, false},
}

// beginRemoteFault has a random fault happen to a random remote node.
func (w *world) beginRemoteFault(number int, isAlone bool) (end func()) {
	f, n := remoteFaults[w.random.IntN(len(remoteFaults))], w.Bare()[w.random.IntN(len(w.Bare()))]
	if f.isHarmful || !isAlone { // the other fault may hit the only member that reaches it
		w.harmed = append(w.harmed, n.Name)
	}
	w.T.Logf("%d: %s %s", number, f.name, n.Name)
	return f.begin(w, n)
}

func (w *world) cutPaths(remote *lab.Node, from []*lab.Node) (end func()) {
	for _, n := range from {
		w.impair(n, remote, fabric.Impairment{Loss: 1})
	}
	w.pause(0, 3*time.Second)
	return w.healed
}

// powerXML returns the fence device, for the cluster nodes and the remote nodes.
func (w *world) powerXML() string {
	var names []string
	for _, n := range slices.Concat(w.Nodes(), w.Bare()) {
		names = append(names, n.Name)
	}
	return power.XML(names...)
}

// remoteService names the service that prefers the remote node with an index.
func remoteService(i int) string { return "j" + strconv.Itoa(services+1+i) }

// addRemoteNodes turns the bare machines into remote nodes, each with a service that prefers it.
func (w *world) addRemoteNodes() {
	for i, n := range w.Bare() {
		w.Must(holdfast.JoinRemote(w.Ctx, w.Nodes()[0], n))
		w.Modify("configuration", fmt.Sprintf(`<configuration><resources>%s</resources><constraints>`+
			`<rsc_location id="%[2]s-home" rsc="%[2]s" node="%[3]s" score="INFINITY"/></constraints></configuration>`,
			holdfast.ConnectionXML(n)+trial.JournalledXML(services+1+i, "1s", "20s"), remoteService(i), n.Name))
	}
}

// checkRemoteNodes returns an error unless each remote node runs its service, which must not take a cleanup.
func (w *world) checkRemoteNodes(ctx context.Context, running map[string]string) error {
	for i, n := range w.Bare() {
		if running[remoteService(i)] != n.Name {
			return fmt.Errorf("%s does not run on %s: %v", remoteService(i), n.Name, running)
		}
		if out, err := n.Exec(ctx, "timeout", "5", "crm_node", "--name"); err != nil {
			return fmt.Errorf("%s is not connected: %s: %w", n.Name, out, err)
		}
	}
	return nil
}
