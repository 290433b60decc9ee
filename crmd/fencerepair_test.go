package crmd

import (
	"os"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

// partitionWithoutFences makes each of two nodes an acting DC whose fence fails.
func partitionWithoutFences(t *testing.T) (c *testCluster, n1, n2 *testNode) {
	c = newCluster(t, 2)
	for _, n := range c.nodes {
		n.refuse = true
	}
	c.up()
	c.views("n1")
	c.views("n2")
	c.both("fail to fence", func(n *testNode) bool { return len(n.status().Unfenced) > 0 })
	return c, c.nodes[0], c.nodes[1]
}

// addFenceDevice returns when the repair is on the node's disk.
func (n *testNode) addFenceDevice(id string) {
	n.c.t.Helper()
	device := `<primitive id="` + id + `" class="stonith" type="fence_apc"/>`
	if _, err := n.cib(api.CIBRequest{Op: "create", Section: "resources", Input: device}); err != nil {
		n.c.t.Fatal(err)
	}
	n.c.until("the repair is saved", func() bool {
		saved, _ := os.ReadFile(n.d.files.Path(repairsFile))
		return strings.Contains(string(saved), id)
	})
}

func (n *testNode) hasCommitted(id string) bool {
	doc := n.d.store.Document()
	return doc != nil && strings.Contains(doc.Compact(), id)
}

func TestFenceRepair_IsCommittedAfterARebootAsAFollower(t *testing.T) {
	t.Parallel()
	c, _, n2 := partitionWithoutFences(t)
	n2.addFenceDevice("pdu-a")
	n2.addFenceDevice("pdu-b")
	n2.awaitProblem("provisional")
	n2.powerOff()
	n2.start()
	c.views("n1", "n2")
	c.both("have both devices", func(n *testNode) bool {
		return n.hasCommitted("pdu-a") && n.hasCommitted("pdu-b") && len(n.d.fenceRepairs.list()) == 0
	})
}

func TestFenceRepair_OfBothSidesKeepsOneAndReportsTheOther(t *testing.T) {
	t.Parallel()
	c, winner, loser := partitionWithoutFences(t)
	for _, n := range c.nodes {
		n.addFenceDevice("pdu-" + n.name)
	}
	c.views("n1", "n2")
	c.both("have settled their repairs", func(n *testNode) bool { return len(n.d.fenceRepairs.list()) == 0 })
	if !winner.hasCommitted("pdu-" + winner.name) {
		winner, loser = loser, winner
	}
	loser.awaitProblem("fence-repair")
	c.both("use one device", func(n *testNode) bool {
		inEffect := n.d.snaps.doc().Child("configuration").Compact()
		return n.hasCommitted("pdu-"+winner.name) && !strings.Contains(inEffect, "pdu-"+loser.name)
	})
}
