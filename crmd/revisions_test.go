package crmd

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// tagAuthors returns "TAG NODE" for each revision that has added a tag, oldest first, and marks missing revisions.
func (n *testNode) tagAuthors(t *testing.T) string {
	client := ipc.NewClient(n.d.cfg.Dirs.Socket("crmd"))
	defer client.Close()
	var h api.History
	if err := client.Call(t.Context(), http.MethodGet, api.PathHistory, nil, &h); err != nil || h.Behind {
		return fmt.Sprint("behind ", err)
	}
	var list []string
	for _, r := range slices.Backward(h.Revisions) {
		if r.Gap || r.Discarded {
			list = append(list, "gap")
		}
		if len(r.Changes) == 1 && r.Changes[0].Kind == "tag" {
			list = append(list, r.Changes[0].ID+" "+r.Node)
		}
	}
	return fmt.Sprint(list)
}

func TestHistory_SurvivesTheLossOfTheDCAndARestart(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.up()
	n1, n2 := c.node("n1"), c.node("n2")
	c.configure(t, n1)
	addTag := func(n *testNode, id string) {
		t.Helper()
		_, err := n.cib(api.CIBRequest{Op: "modify", Section: "configuration", AllowCreate: true,
			Input: `<configuration><tags><tag id="` + id + `"><obj_ref id="d1"/></tag></tags></configuration>`})
		if origin := n.d.store.Document().Get("update-origin"); err != nil || origin != n.d.node {
			t.Fatalf("a change on %s has the origin %s (%v)", n.d.node, origin, err)
		}
	}
	addTag(n2, "a")
	addTag(n1, "b")
	n1.powerOff()
	c.views("n2")
	c.until("n2 has re-bootstrapped raft",
		func() bool { s := n2.status(); return s.ReadOnly == "" && s.ClusterEpoch == 2 })
	addTag(n2, "c")

	// n1 gets a snapshot, which has no history, so it must fetch c.
	n1.start()
	c.views("n1", "n2")
	const want = "[a n2 b n1 c n2]"
	c.until("both nodes have the whole history",
		func() bool { return n1.tagAuthors(t) == want && n2.tagAuthors(t) == want })
	n1.kill()
	n2.kill()
	n1.start()
	c.until("n1 has it alone after a restart", func() bool { return n1.tagAuthors(t) == want })
}
