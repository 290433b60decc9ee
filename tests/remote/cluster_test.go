// Package remote tests remote nodes, guests and bundles on clusters of real daemons.
package remote

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

func TestMain(m *testing.M) { holdfast.Main(m.Run) }

// world is three cluster nodes and the remote node n4, which runs the service j1 and the promoted instance of db.
type world struct {
	*trial.Trial
	remote *lab.Node
}

const services = `<clone id="db-clone"><meta_attributes id="db-meta">
<nvpair id="db-promotable" name="promotable" value="true"/>
<nvpair id="db-notify" name="notify" value="true"/></meta_attributes>
<primitive id="db" class="ocf" provider="lab" type="journal"><instance_attributes id="db-params">
<nvpair id="db-score" name="promotion_score" value="n1=5,n2=5,n3=5,n4=100"/></instance_attributes><operations>
<op id="db-monitor" name="monitor" interval="2s"/><op id="db-promoted" name="monitor" interval="1s" role="Promoted"/>
</operations></primitive></clone>`

// The token leaves room for a loaded machine.
const totem = "token = 2000"

func start(t *testing.T) *world {
	t.Helper()
	w := &world{Trial: trial.Start(t, holdfast.Options{Options: lab.Options{Nodes: 3}, Bare: 1, Totem: totem})}
	w.remote = w.Bare()[0]
	t.Cleanup(w.logDecisions)
	w.Must(holdfast.JoinRemote(w.Ctx, w.Node("n1"), w.remote))
	w.Modify("configuration", `<configuration><resources>`+power.XML("n1", "n2", "n3", "n4")+
		holdfast.ConnectionXML(w.remote)+trial.JournalledXML(1, "1s", "20s")+services+`</resources><constraints>
<rsc_location id="j1-on-n4" rsc="j1" node="n4" score="100"/></constraints></configuration>`)
	w.awaitServices("n4")
	return w
}

// logDecisions prints, after a failure, what the DCs have done about remote nodes.
func (w *world) logDecisions() {
	if !w.T.Failed() {
		return
	}
	var lines []string
	for _, n := range w.Nodes() {
		for line := range strings.Lines(n.Console()) {
			if decision.MatchString(line) {
				lines = append(lines, strings.TrimSpace(line)+" on="+n.Name)
			}
		}
	}
	slices.Sort(lines)
	w.T.Log("decisions:\n" + strings.Join(lines[max(0, len(lines)-200):], "\n"))
}

var decision = regexp.MustCompile(`kind=(dc|lost|remote|fence-|op-failed|crm-|multiple)|subject=(n4|g1|db-bundle)`)

// member returns a cluster node that is on.
func (w *world) member() *lab.Node {
	return w.Nodes()[slices.IndexFunc(w.Nodes(), (*lab.Node).Powered)]
}

func (w *world) run(n *lab.Node, command string) string {
	w.T.Helper()
	out, err := n.Exec(w.Ctx, "sh", "-c", command)
	w.Must(err)
	return strings.TrimSpace(out)
}

func (w *world) awaitOutput(n *lab.Node, command string, want ...string) {
	w.T.Helper()
	w.Until(command+" prints "+strings.Join(want, ", "), func(ctx context.Context) (bool, error) {
		r, err := n.Run(ctx, "sh", "-c", command)
		out := r.Stdout + r.Stderr
		return !slices.ContainsFunc(want, func(s string) bool { return !strings.Contains(out, s) }),
			fmt.Errorf("it prints %s (%v)", out, err)
	})
}

// readState returns what an agent has made of a resource on a machine: "started", "promoted" or "".
func readState(n *lab.Node, resource string) string {
	if !n.Powered() {
		return ""
	}
	state, _ := n.ReadFile("/run/lab-state/" + resource)
	return string(state)
}

// awaitServices waits until j1 runs and db is promoted on the remote node or, with "members", on cluster nodes.
func (w *world) awaitServices(where string) {
	w.T.Helper()
	nodes := w.Nodes()
	if where == w.remote.Name {
		nodes = []*lab.Node{w.remote}
	}
	w.Until("the services run on "+where, func(context.Context) (bool, error) {
		return slices.ContainsFunc(nodes, func(n *lab.Node) bool { return readState(n, "j1") == "started" }) &&
			slices.ContainsFunc(nodes, func(n *lab.Node) bool { return readState(n, "db") == "promoted" }), nil
	})
	w.Idle()
}

// awaitHost returns the host of the connection once that is none of the excluded nodes.
func (w *world) awaitHost(excluded ...*lab.Node) (host *lab.Node) {
	w.T.Helper()
	w.Until("the connection has a host", func(ctx context.Context) (bool, error) {
		for _, n := range trial.Others(w.Nodes(), excluded...) {
			if _, err := n.ReadFile("/run/holdfast/crmd/remote/n4"); n.Powered() && err == nil {
				host = n
			}
		}
		return host != nil, nil
	})
	w.Idle()
	return host
}

func (w *world) transferDC(dc, next *lab.Node) {
	w.T.Helper()
	w.Must(dc.Client("crmd").Call(w.Ctx, "POST", "/v1/transfer?node="+next.Name, nil, nil))
	w.Until(next.Name+" is the DC", func(context.Context) (bool, error) { return w.Idle() == next, nil })
}

// cutPath drops all packets between a cluster node and the remote node.
func (w *world) cutPath(host *lab.Node) {
	w.T.Helper()
	lost := fabric.Impairment{Loss: 1}
	w.Must(errors.Join(w.Net.Impair(host.ID, w.remote.ID, 0, lost), w.Net.Impair(w.remote.ID, host.ID, 0, lost)))
}

// watchRemote returns a check that the remote node has neither been fenced nor had a resource changed since.
func (w *world) watchRemote() (check func(after string)) {
	since, fences := journal.Now(), w.countFences("n4")
	return func(after string) {
		w.T.Helper()
		entries, err := w.Journal()
		w.Must(err)
		for _, e := range entries {
			if e.At > since && e.Node == "n4" && e.Op != "monitor" && e.Op != "notify" {
				w.T.Fatalf("after %s, n4 has run %s of %s", after, e.Op, e.Resource)
			}
		}
		if w.countFences("n4") != fences {
			w.T.Fatalf("after %s, n4 was fenced", after)
		}
	}
}

func (w *world) countFences(node string) (n int) {
	for _, e := range w.Power.Events() {
		if e.Target == node && (e.Verb == "reboot" || e.Verb == "off") {
			n++
		}
	}
	return n
}

// proveMonitored fails j1 on the remote node, and waits for its recovery: results and actions get through.
func (w *world) proveMonitored() {
	w.T.Helper()
	w.run(w.remote, "rm /run/lab-state/j1")
	w.awaitServices("n4")
	w.run(w.member(), "hcs resource cleanup j1")
	w.Idle()
}

func (w *world) awaitTimeline(since time.Time, text string) {
	w.T.Helper()
	w.Until("the timeline has "+text, func(ctx context.Context) (bool, error) {
		var errs []error
		for _, n := range w.Nodes() { // only the DC has the event, and the DC may have changed
			events, err := holdfast.Timeline(ctx, n, since)
			if slices.ContainsFunc(events, func(e api.TimelineEvent) bool { return strings.Contains(e.Text, text) }) {
				return true, nil
			}
			errs = append(errs, err)
		}
		return false, errors.Join(errs...)
	})
}
