package state

import (
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

var now = time.Unix(sketch.Now, 0).UTC()

func cluster(t *testing.T, resources, history string) *cibxml.Element {
	t.Helper()
	text := "A cluster.\n-- nodes --\nn1\nn2\n" + resources + "\n-- history --\n" + history
	c, err := sketch.Read(txtar.Parse([]byte(text)))
	if err != nil {
		t.Fatal(err)
	}
	return c.CIB
}

// Each case is a change, and the state in which the cluster ends; what is said of it is the end of --wait.
func TestGoal(t *testing.T) {
	const (
		a     = "-- resources --\n<dummy id=\"A\"/>"
		off   = "-- resources --\n<dummy id=\"A\" meta=\"target-role=Stopped\"/>"
		none  = "-- resources --\n"
		other = "-- resources --\n<dummy id=\"A\"/><dummy id=\"B\"/>"
		db    = "-- resources --\n<clone id=\"C\" meta=\"promotable=true\"><stateful id=\"D\"/></clone>\n" +
			"-- attributes --\nn1 master-D=5"
		resting = "-- options --\nmaintenance-mode=true\n"
		loop    = "-- constraints --\n<rsc_order id=\"ab\" first=\"A\" then=\"B\"/><rsc_order id=\"ba\" first=\"B\" then=\"A\"/>\n"
	)
	for name, c := range map[string]struct {
		before, was, after, is string
		left, missed           string
	}{
		"created and started":       {none, "", a, "n1 A start\n", "", ""},
		"created, not started yet":  {none, "", a, "", "A", "A does not run: it is about to start on n1"},
		"created, and cannot start": {none, "", a, "n1 A start 5\nn1 A stop\nn2 A start 5\nn2 A stop\n", "", "A does not run: no node may run it: n1: its start failed: not installed; n2: its start failed: not installed"},

		"created and promoted": {none, "", db, "n1 D promote\nn2 D start\n", "", ""},
		"created, not promoted": {none, "", db, "n1 D start\nn2 D start\n", "D",
			"D is not in its target state: no instance is promoted: one is about to be promoted on n1"},

		"disabled and stopped":        {a, "n1 A start\n", off, "n1 A start\nn1 A stop\n", "", ""},
		"disabled in maintenance":     {resting + a, "n1 A start\n", resting + off, "n1 A start\n", "", "A still runs on n1: the whole cluster is in maintenance"},
		"disabled, and cannot stop":   {a, "n1 A start\n", off, "n1 A start\nn1 A stop 1\n", "", "A still runs on n1: its stop failed on n1: error"},
		"enabled in maintenance":      {resting + off, "", resting + a, "", "", "A does not run: the whole cluster is in maintenance"},
		"another one is in trouble":   {"-- resources --\n<dummy id=\"B\"/>", "n1 B start 5\n", other, "n2 A start\nn1 B start 5\n", "", ""},
		"nothing is asked of what is": {a, "", a, "", "", ""},
		"disabled, in a loop of orders": {loop + other, "n1 A start\nn1 B start\n", loop + strings.Replace(other, `"A"`, `"A" meta="target-role=Stopped"`, 1), "n1 A start\nn1 B start\n", "",
			"B is not in its target state: its orders contradict each other; A still runs on n1: its orders contradict each other"},
	} {
		t.Run(name, func(t *testing.T) {
			before := cluster(t, c.before, c.was)
			after := cluster(t, c.after, c.was)
			g := NewGoal(before, after, now)
			d, err := Diagnose(cluster(t, c.after, c.is), now)
			if err != nil {
				t.Fatal(err)
			}
			if left := strings.Join(g.Left(d), ", "); left != c.left {
				t.Errorf("left is %q, want %q", left, c.left)
			}
			if missed := strings.Join(g.Missed(d), "; "); missed != c.missed {
				t.Errorf("missed is %q\nwant      %q", missed, c.missed)
			}
		})
	}
}
