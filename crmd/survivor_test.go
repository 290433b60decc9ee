package crmd

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

func TestCluster_LastOfThreeNodesGoesOnWithTheConfiguration(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.lastMan = true
	c.up()
	c.node("n1").option("before", "1")
	c.node("n1").kill()
	c.node("n2").kill()
	c.views("n3")
	n3 := c.node("n3")
	c.until("n3 leads and can write", func() bool { s := n3.status(); return s.DC == "n3" && s.ReadOnly == "" })
	n3.option("after", "1")
	if x := n3.options(); !strings.Contains(x, "before") || !strings.Contains(x, "after") {
		t.Errorf("n3 has %s", x)
	}
}

// survives waits until a node leads and has had the two others fenced.
func (n *testNode) survives() {
	n.c.t.Helper()
	n.c.until(n.name+" leads and has had the others fenced", func() bool {
		n.mu.Lock()
		defer n.mu.Unlock()
		s := n.d.snaps.load()
		return s.leads && s.status.State == "S_IDLE" && len(n.fenced) == 2
	})
}

// n3 comes back when the others, which have written without it, are gone.
func TestCluster_NodeThatMissedWritesWaitsForThem(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.lastMan = true
	c.up()
	n1, n3 := c.node("n1"), c.node("n3")
	n1.option("dc-deadtime", "1s")
	c.until("n3 knows that", func() bool { return strings.Contains(n3.options(), "dc-deadtime") })
	n3.kill()
	c.views("n1", "n2")
	n1.option("missed", "1")
	n1.kill()
	c.node("n2").kill()
	c.views("n1", "n2", "n3") // for a moment
	n3.start()
	c.until("n3 has met them", func() bool { return n3.d.views.Load() != nil })
	c.views("n3")
	n3.survives()
	if why := n3.status().ReadOnly; !strings.Contains(why, "until one of the missing nodes is back (n1, n2)") {
		t.Errorf("n3 lacks a write and says %q", why)
	}
	n1.start()
	c.views("n1", "n3")
	c.until("n3 has what it missed", func() bool { return n3.status().ReadOnly == "" && strings.Contains(n3.options(), "missed") })
}

// n1 and n2 acknowledge a change and are lost before n3 has heard of it.
func TestCluster_ChangeThatTheSurvivorNeverHeardOfIsNamed(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.up()
	n1, n3 := c.node("n1"), c.node("n3")
	n3.kill()
	c.views("n1", "n2")
	n1.option("unheard", "1")
	n1.kill()
	c.node("n2").kill()
	n3.start()
	c.views("n3")
	if err := n3.d.store.Recover(t.Context(), content.NextEpoch(n3.d.store.Epoch(), uint16(n3.id))); err != nil {
		t.Fatal(err)
	}
	n3.survives()
	n1.start()
	c.views("n1", "n3")
	c.until("n1 follows n3", func() bool { return n1.status().ClusterEpochBy == n3.id })
	if kept := n1.awaitDiscarded(); !strings.Contains(kept.XML, "unheard") {
		t.Errorf("the change is not kept: %+v", kept)
	}
}
