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
	kept := c.node("n1").awaitDiscarded()
	if !strings.Contains(kept.XML, "on-n1") || !strings.HasSuffix(kept.File, "# by n1\n") {
		t.Errorf("the changes of n1 are not kept: %+v", kept)
	}
}

// awaitProblem returns the text of the alarm config.store with a subject.
func (n *testNode) awaitProblem(subject string) (text string) {
	n.c.t.Helper()
	n.c.until(n.name+" reports "+subject, func() bool {
		for _, p := range n.d.listStoreProblems() {
			if p.Subject == subject {
				text = p.Text
			}
		}
		return text != ""
	})
	return text
}

// awaitDiscarded returns the revision that the alarm for discarded changes points to.
func (n *testNode) awaitDiscarded() (kept api.Configuration) {
	n.c.t.Helper()
	_, name, _ := strings.Cut(strings.TrimSuffix(n.awaitProblem("discarded"), "`"), "hcs config diff ")
	if err := n.client.Call(n.c.t.Context(), "GET", api.PathRevision+"?id="+name, nil, &kept); err != nil {
		n.c.t.Fatal(err)
	}
	return kept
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
