package crmd

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/executor"
)

// startWithoutFences forms a cluster whose fences fail, so that every daemon runs until the test ends.
func startWithoutFences(t *testing.T, nodes int) *testCluster {
	t.Helper()
	c := newCluster(t, nodes)
	for _, n := range c.nodes {
		n.refuse = true
	}
	c.up()
	return c
}

// startPair forms a cluster of two nodes.
func startPair(t *testing.T) (c *testCluster, dc, follower *testNode) {
	t.Helper()
	c = startWithoutFences(t, 2)
	c.until("there is a DC", func() bool { dc = c.dc(); return dc != nil })
	return c, dc, c.nodes[1-slices.Index(c.nodes, dc)]
}

func (n *testNode) runInLoop(f func()) {
	n.c.t.Helper()
	if err := n.d.calls.Do(n.c.t.Context(), func(time.Time) { f() }); err != nil {
		n.c.t.Fatal(err)
	}
}

// postToPeer sends a request over the connection between two crmds.
func (n *testNode) postToPeer(to *testNode, path string, in any) error {
	return n.d.enlistment.client(to.name).Call(n.c.t.Context(), http.MethodPost, path, in, nil)
}

// requestStart hands the node a start from its DC, and reports whether it has reached the executor. Its delay keeps it
// queued there.
func (n *testNode) requestStart(rsc string) (queued bool, err error) {
	start := api.Order{Kind: api.OrderOp, Key: "1:1:0:" + rsc, Rsc: rsc, Class: "ocf", Provider: "test",
		Type: "Journal", Task: "start", Delay: time.Hour.Milliseconds()}
	n.runInLoop(func() {
		dc := n.d.worker.DC()
		_, err = n.d.worker.Enlist(api.Enlist{DC: dc}) // makes the generation known
		err = errors.Join(err, n.d.operations.obey(api.Orders{DC: dc, Orders: []api.Order{start}}))
		queued = slices.ContainsFunc(n.d.exec.Pending(), func(p executor.Pending) bool { return p.Op.Rsc == rsc })
	})
	return queued, err
}

func TestActions_AreRefusedWhileTheViewIsStale(t *testing.T) {
	t.Parallel()
	c, _, n := startPair(t)
	c.until("a start is accepted", func() bool { queued, _ := n.requestStart("before"); return queued })
	n.hang(true)
	var queued bool
	var err error
	for rsc, stale := "x", false; !stale; rsc += "x" { // a keepalive may still have been on its way
		c.until("the view is stale", func() bool { return n.status().View.Stale })
		view := n.d.operations.view()
		queued, err = n.requestStart(rsc)
		stale = view.Stale && view == n.d.operations.view()
	}
	if queued || err == nil {
		t.Errorf("a start with a stale view: queued %v, error %v", queued, err)
	}
}

func TestActions_DoNotRunOnAFencedNode(t *testing.T) {
	t.Parallel()
	c, _, n := startPair(t)
	c.until("a start is accepted", func() bool { queued, _ := n.requestStart("before"); return queued })
	n.runInLoop(func() { n.d.operations.dropAddresses() })
	c.until("the worker has taken the start", func() bool {
		queued, err := n.requestStart("after")
		if queued {
			t.Error("a fenced node has queued a start")
		}
		return err == nil
	})
}

// wantRefusal repeats a request until the peer refuses it for the given reason. It must never succeed.
func (n *testNode) wantRefusal(to *testNode, path string, in any, reason string) {
	n.c.t.Helper()
	n.c.until("the refusal says: "+reason, func() bool {
		err := n.postToPeer(to, path, in)
		if err == nil {
			n.c.t.Fatalf("%s has accepted %+v", to.name, in)
		}
		return strings.Contains(err.Error(), reason)
	})
}

// A node forgets acknowledged results, so a result that no DC has recorded would be lost.
func TestReports_AreNotAcknowledgedUnlessRecorded(t *testing.T) {
	t.Parallel()
	_, dc, n := startPair(t)
	n.wantRefusal(dc, pathUpdates, api.Updates{Node: n.name, Session: "never joined"}, "has not joined")
}

func TestJoin_IsRefusedToADCOutsideTheView(t *testing.T) {
	t.Parallel()
	c := startWithoutFences(t, 3)
	n1, n3 := c.node("n1"), c.node("n3")
	c.views("n3")
	c.until("n3 is alone", func() bool { return len(n3.status().View.Members) == 1 })
	n1.wantRefusal(n3, pathEnlist, n1.makeNewerJoinOffer(), "does not see n1 as a member")
}

func (n *testNode) makeNewerJoinOffer() api.Enlist {
	return api.Enlist{DC: n.name, Generation: api.Generation{Epoch: n.d.raft.progress().Epoch, Ring: 1000, Term: 1000}}
}

// The other DC can start resources on this node, so this one must not rely on the node's history any more.
func TestJoin_ADCThatFollowsAnotherDropsItsOwnNode(t *testing.T) {
	t.Parallel()
	c, dc, n := startPair(t)
	isJoined := func() (joined bool) {
		dc.runInLoop(func() { joined = dc.d.control.machine.Takes(dc.name, dc.d.session) })
		return joined
	}
	c.until("the DC has joined itself", isJoined)
	offer := n.makeNewerJoinOffer()
	c.until("the offer is accepted", func() bool { return n.postToPeer(dc, pathEnlist, offer) == nil })
	if isJoined() {
		t.Error("the old DC still counts its own node as joined")
	}
}
