package checkup_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/hcs/checkup"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

// Who reads this at night stops what is named. So healthy instances of a clone are not.
func TestFind_SaysWhichInstanceIsStuck(t *testing.T) {
	for name, c := range map[string]struct{ history, text, advice string }{
		"one of two": {"n1 A start\nn2 A start\nn2 A stop 1\n",
			"A is blocked, and needs manual recovery: its stop failed on n2: error", "make sure that it is stopped on n2, then: hcs resource cleanup A"},
		"one that has never run": {"n1 A start\nn2 A stop 1 crm-debug-origin=never_ran\n",
			"A is not running on n2, and never started there: its stop failed on n2: error", "after fixing the cause: hcs resource cleanup A"},
		"none has ever run": {"n2 A stop 1 crm-debug-origin=never_ran\n",
			"A is not running, and never started on n2: its stop failed on n2: error", "after fixing the cause: hcs resource cleanup A; or: hcs resource delete A"},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := sketch.Read(txtar.Parse([]byte("A clone.\n-- nodes --\nn1\nn2\n-- resources --\n<clone id=\"cl\"><dummy id=\"A\"/></clone>\n-- history --\n" + c.history)))
			if err != nil {
				t.Fatal(err)
			}
			cluster := state.Read(s.CIB, time.Unix(sketch.Now, 0))
			d, err := state.Diagnose(s.CIB, time.Unix(sketch.Now, 0))
			if err != nil {
				t.Fatal(err)
			}
			var all []string
			for _, p := range checkup.Find(checkup.Facts{Cluster: cluster, Diagnosis: d}) {
				if p.Text == c.text && p.Advice == c.advice {
					return
				}
				all = append(all, p.Text+" -> "+p.Advice)
			}
			t.Errorf("got %s\nwant %s -> %s", strings.Join(all, "\n"), c.text, c.advice)
		})
	}
}
