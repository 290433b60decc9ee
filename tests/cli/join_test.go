package cli

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

// Two of four votes are no quorum. After its restart, n1's corosyncd has never seen n3.
func TestJoin_IsRefusedWhileANodeIsOfflineThatTheMemberHasNeverSeen(t *testing.T) {
	c := machines(t, 4)
	n1, n2, n3, n4 := c.Node("n1"), c.Node("n2"), c.Node("n3"), c.Node("n4")
	hcs(t, n1, "cluster", "init", "shop", "n1="+n1.Addr(0).String(), "--node", "n1")
	formatJoin := func(n *lab.Node) []string {
		token := strings.Fields(hcs(t, n1, "cluster", "token"))[3:]
		return append([]string{"cluster", "join", "--node", n.Name, "--link", n.Addr(0).String()}, token...)
	}
	hcs(t, n2, formatJoin(n2)...)
	until(t, "two are online", allOnline(t, n1, "n1", "n2"))
	hcs(t, n3, formatJoin(n3)...)
	until(t, "all are online", allOnline(t, n1, "n1", "n2", "n3"))

	hcs(t, n3, "cluster", "stop")
	hcs(t, n1, "cluster", "stop", "--yes")
	hcs(t, n1, "cluster", "start")
	until(t, "n1 is back, and knows that n3 is down", func() bool {
		states := nodeStates(t, n1)
		return states["n1"] == "online" && states["n2"] == "online" && states["n3"] == "offline"
	})
	if said := refused(t, n4, formatJoin(n4)...); !strings.Contains(said, "n3 is offline") {
		t.Errorf("the join says\n%s", said)
	}
}
