package databases

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// The nodes of a cluster run the same programs, so /run fills up on all of them.
func TestFailover_NeedsNoSpaceInRun(t *testing.T) {
	if trial.Runs(0) == 0 {
		t.Skip("part of make databases")
	}
	for _, nodes := range []int{2, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			w := start(t, nodes, "")
			writers := w.write()
			for _, n := range w.Nodes() {
				_, err := n.Exec(w.Ctx, "sh", "-ec", `mount -o remount,size=16M /run; ! cat /dev/zero >/run/ballast
					setsid sh -c 'while sleep 0.05; do cat /dev/zero; done' >>/run/ballast 2>&- &`)
				w.Must(err)
			}
			writers.goOn("full /run")
			primary := w.primary()
			writers.begin()
			w.Must(cutPower(w, primary))
			writers.goOn("power cut")
			writers.check()
		})
	}
}
