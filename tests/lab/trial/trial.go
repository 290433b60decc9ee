// Package trial gives tests a running cluster of real daemons, with functions that many tests need.
package trial

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
)

// Trial is a cluster that belongs to a test and is removed when the test ends.
type Trial struct {
	*holdfast.Cluster
	T   *testing.T
	Ctx context.Context
}

// Start forms a cluster and waits until it is idle.
func Start(t *testing.T, o holdfast.Options) *Trial {
	t.Helper()
	x := &Trial{Cluster: holdfast.Start(t, o), T: t, Ctx: t.Context()}
	x.Must(x.PowerOnAll(x.Ctx))
	x.Idle()
	return x
}

// Must ends the test if there is an error.
func (x *Trial) Must(err error) {
	x.T.Helper()
	if err != nil {
		x.T.Fatal(err)
	}
}

// Idle waits until the cluster has nothing to do, and returns its DC.
func (x *Trial) Idle() *lab.Node {
	x.T.Helper()
	dc, err := x.WaitIdle(x.Ctx)
	x.Must(err)
	return dc
}

// Limit bounds the wait for things that a healthy cluster does in a second or two.
const Limit = 60 * time.Second

// Until waits until a condition holds. If that does not happen in time, it ends the test.
func (x *Trial) Until(what string, holds func(context.Context) (bool, error)) {
	x.T.Helper()
	x.Must(holdfast.Poll(x.Ctx, what, Limit, holds))
}

// Modify merges XML into a section of the CIB.
func (x *Trial) Modify(section, xml string) {
	x.T.Helper()
	_, err := holdfast.CIB(x.Ctx, x.Node("n1"), api.CIBRequest{Op: "modify", Section: section, Input: xml, AllowCreate: true})
	x.Must(err)
}

// PowerXML returns the XML for the fence device "power" for all members. It uses the lab's power switch.
func (x *Trial) PowerXML() string {
	var names []string
	for _, n := range x.Nodes() {
		names = append(names, n.Name)
	}
	return power.XML(names...)
}

// JournalledXML returns the XML for the resource j1, j2, and so on. Such a resource records everything that it does in the
// lab's journal.
func JournalledXML(i int, monitor, timeout string) string {
	return fmt.Sprintf(`<primitive id="j%[1]d" class="ocf" provider="lab" type="journal"><operations><op id="j%[1]d-monitor" name="monitor" interval="%[2]s" timeout="%[3]s"/></operations></primitive>`,
		i, monitor, timeout)
}

// Resources configures the fence device and the given number of journalled resources.
func (x *Trial) Resources(count int, monitor, timeout string) {
	x.T.Helper()
	xml := x.PowerXML()
	for i := range count {
		xml += JournalledXML(i+1, monitor, timeout)
	}
	x.Modify("resources", "<resources>"+xml+"</resources>")
}

// Running returns the node on which each resource runs, without fence devices, according to the first node that answers.
func (x *Trial) Running(ctx context.Context) map[string]string {
	at := make(map[string]string)
	for _, n := range x.Nodes() {
		if !n.Powered() {
			continue
		}
		reply, err := holdfast.CIB(ctx, n, api.CIBRequest{Op: "query", Section: "status"})
		if err != nil {
			continue
		}
		status, err := cibxml.Parse(reply.XML)
		x.Must(err)
		for ns := range status.Tags("node_state") {
			for r := range ns.Child("lrm").Child("lrm_resources").Tags("lrm_resource") {
				last := r.Find("lrm_rsc_op", r.ID()+"_last_0") // a start, or a probe that found the resource after a restart of crmd
				if r.Get("class") != "stonith" && last.Get("operation") != "stop" && last.Get("rc-code") == "0" {
					at[r.ID()] = ns.Get("uname")
				}
			}
		}
		return at
	}
	return at
}

// WaitRunning waits until the status shows a resource as running, and returns its node. A node's copy of the status
// lags behind the DC's, so one that has shown the resource may not show it at the next query.
func (x *Trial) WaitRunning(resource string) *lab.Node {
	x.T.Helper()
	var name string
	x.Until(resource+" is known to run", func(ctx context.Context) (bool, error) {
		name = x.Running(ctx)[resource]
		return name != "", nil
	})
	return x.Node(name)
}

// Firewall lets only heartbeats through between a node and the others, until the network is healed.
func (x *Trial) Firewall(n *lab.Node) {
	x.T.Helper()
	for _, o := range Others(x.Nodes(), n) {
		closed := fabric.Impairment{Loss: 1, OnlyTCP: true}
		for link := range x.Net.Links() {
			x.Must(errors.Join(x.Net.Impair(n.ID, o.ID, link, closed), x.Net.Impair(o.ID, n.ID, link, closed)))
		}
	}
}

// AllRun waits until the given number of resources are running.
func (x *Trial) AllRun(count int) {
	x.T.Helper()
	x.Until("every resource runs", func(ctx context.Context) (bool, error) {
		at := x.Running(ctx)
		return len(at) == count, fmt.Errorf("running: %v", at)
	})
}

// Once checks in the journal that no resource ever ran on two nodes.
func (x *Trial) Once() {
	x.T.Helper()
	if err := x.Overlaps(); err != nil {
		x.T.Error(err)
	}
}

// Others returns all nodes except the named ones.
func Others(all []*lab.Node, gone ...*lab.Node) []*lab.Node {
	return slices.DeleteFunc(slices.Clone(all), func(n *lab.Node) bool { return slices.Contains(gone, n) })
}

// Runs is how often something is repeated: a few times in `make test-all`, or as often as HOLDFAST_RUNS says.
func Runs(few int) int {
	if n, err := strconv.Atoi(os.Getenv("HOLDFAST_RUNS")); err == nil {
		return n
	}
	return few
}
