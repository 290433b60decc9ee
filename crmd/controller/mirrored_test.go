package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

func (w *world) runLines(lines ...string) {
	for _, line := range lines {
		w.verb(strings.Fields(line))
	}
}

// n2 leads already when n1 still thinks that it does itself. n2 tells its status only once, as long as nothing changes.
func TestMirrored_WhileThisNodeStillLeads(t *testing.T) {
	w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
	w.runLines("cluster n1 n1 n2", "raft leader=n1", "view ring=1 members=n1,n2", "enlisted n1 n2")
	its := cibxml.New("status").Append(cibxml.New("node_state", "id", "2", "uname", "n2", "crmd", "online"))
	w.m.Step(w.now, Mirrored{DC: "n2", Status: its, NumUpdates: 7})
	if w.m.Document().Child("status").Equal(its) {
		t.Error("a DC has taken over the status of another one")
	}
	w.verb(strings.Fields("raft leader=n2 term=2"))
	if !w.m.Document().Child("status").Equal(its) {
		t.Errorf("it shows %s", w.m.Document().Child("status").Compact())
	}
}

// The DC n2 has told itself to shut down, and hands over to n1. Its version is too old to refuse the join.
func TestMirrored_ShutdownOutlastsAJoinOfTheNextDC(t *testing.T) {
	const leaves = "view ring=2 members=n1,n3 left=n2"
	for name, test := range map[string]struct {
		lines   []string
		isClean bool
	}{
		"it leaves":         {[]string{leaves}, true},
		"it joins twice":    {[]string{"crm-gone n2 reset", "enlisted n2", leaves}, true},
		"it is lost":        {[]string{"view ring=2 members=n1,n3 lost=n2"}, false},
		"its crmd restarts": {[]string{"crm-gone n2 reset", "enlisted n2 session=s2", leaves}, false},
		"it leaves again later": {[]string{leaves, "view ring=3 members=n1,n2,n3", "enlisted n1 n2 n3",
			"view ring=4 members=n1,n3 left=n2"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			run := func(node string, lines ...string) *world {
				w := &world{t: t, now: time.Unix(100000, 0), keys: make(map[string]string)}
				w.runLines("cluster "+node+" n1 n2 n3", "raft leader=n2", "view ring=1 members=n1,n2,n3")
				w.runLines(lines...)
				return w
			}
			n1, n2 := run("n1"), run("n2", "enlisted n1 n2 n3", "planned do_shutdown:@n2")
			n1.m.Step(n1.now, Mirrored{DC: "n2", Status: n2.m.Document().Child("status")})
			n1.runLines("raft leader=n1 term=2", "enlisted n1 n2 n3")
			n1.runLines(test.lines...)
			if got := n1.m.cluster.StatusOf("n2").State(); got.IsStopped() != test.isClean {
				t.Errorf("n2 has the state %+v; want a clean shutdown: %t", got, test.isClean)
			}
		})
	}
}
