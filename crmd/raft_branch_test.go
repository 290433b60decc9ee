package crmd

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/planner"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// alone has a node of a cut cluster change an option, and the cluster file, on its own.
func (n *testNode) alone() {
	n.option("on-"+n.name, "1")
	f := n.d.store.File()
	f.Version, f.Text = f.Version+1, f.Text+"\n# by "+n.name+"\n"
	if err := n.d.store.Propose(n.c.t.Context(), content.SetFile{File: f}); err != nil {
		n.c.t.Fatal(err)
	}
}

// file is the node's cluster file.
func (n *testNode) file() string {
	raw, _ := os.ReadFile(n.dirs.ClusterFile())
	return string(raw)
}

// halves are two nodes without fencing that were cut from each other: each has begun a log of its own and changed the
// configuration and the cluster file in it.
func halves(t *testing.T) *testCluster {
	t.Helper()
	c := newCluster(t, 2)
	c.schedule = planner.Schedule
	c.up()
	c.node("n1").option("stonith-enabled", "false")
	c.both("know that fencing is off", func(n *testNode) bool { return strings.Contains(n.options(), "stonith-enabled") })
	c.views("n1")
	c.views("n2")
	c.both("have begun a log of their own", func(n *testNode) bool {
		s := n.status()
		return s.ReadOnly == "" && s.ClusterEpoch == 2 && s.ClusterEpochBy == n.id
	})
	for _, n := range c.nodes {
		n.alone()
	}
	c.both("have their own cluster file", func(n *testNode) bool { return strings.HasSuffix(n.file(), "# by "+n.name+"\n") })
	return c
}

func (c *testCluster) both(what string, ok func(n *testNode) bool) {
	c.t.Helper()
	c.until("both "+what, func() bool { return ok(c.nodes[0]) && ok(c.nodes[1]) })
}

func (n *testNode) options() string {
	out, _ := n.cib(api.CIBRequest{Op: "query", Local: true, XPath: "//crm_config"}) // nothing is what is not there
	return out.XML
}

// meet lets two halves see each other, and waits until both have what the winner had.
func (c *testCluster) meet(winner, loser *testNode) {
	c.t.Helper()
	c.views("n1", "n2")
	c.both("vote in the log of "+winner.name, func(n *testNode) bool {
		s := n.status()
		return s.DC == winner.name && s.ClusterEpochBy == winner.id && len(s.Voters) == 2
	})
	loser.option("later", "1")
	c.both("have the same configuration and cluster file", func(n *testNode) bool {
		x := n.options()
		return strings.HasSuffix(n.file(), "# by "+winner.name+"\n") && strings.Contains(x, "on-"+winner.name) && strings.Contains(x, "later") && !strings.Contains(x, "on-"+loser.name)
	})
}

// told is the node's timeline.
func (n *testNode) told() string {
	var list []api.TimelineEvent
	if err := n.client.Call(n.c.t.Context(), "GET", api.PathTimeline, nil, &list); err != nil {
		n.c.t.Fatal(err)
	}
	var text strings.Builder
	for _, e := range list {
		fmt.Fprintln(&text, e.Text)
	}
	return text.String()
}

func TestCluster_HalvesThatWentOnAloneAgreeAndSayWhatIsLost(t *testing.T) {
	c := halves(t)
	c.meet(c.node("n2"), c.node("n1"))
	text := c.node("n1").told()
	for _, want := range []string{"the one with n2 wins: the raft log that n1 bootstrapped is discarded, its changes since version ",
		"LOST: create crm_config/cluster_property_set[@id='o']/nvpair[@id='o-on-n1']"} {
		if !strings.Contains(text, want) {
			t.Errorf("n1 does not say %q:\n%s", want, text)
		}
	}
	_, kept, _ := strings.Cut(text, "cluster file version 2, which is saved in ")
	if raw, err := os.ReadFile(strings.FieldsFunc(kept+";", func(r rune) bool { return r == ';' })[0]); err != nil || !strings.HasSuffix(string(raw), "# by n1\n") {
		t.Errorf("the cluster file of n1 is not kept: %v\n%s", err, text)
	}
}

// A log that was begun anew twice reaches the other half as one snapshot.
func TestCluster_TheHalfWithMoreLivesCounts(t *testing.T) {
	c := halves(t)
	n1 := c.node("n1")
	if err := n1.d.store.Recover(t.Context(), content.NextEpoch(n1.d.store.Epoch(), uint16(n1.id))); err != nil {
		t.Fatal(err)
	}
	c.meet(n1, c.node("n2"))
	if text := c.node("n2").told(); !strings.Contains(text, "the cluster continued without n2 (epoch 3 (bootstrapped by node 1), here 2 (bootstrapped by node 2))") {
		t.Errorf("n2 does not say it:\n%s", text)
	}
}
