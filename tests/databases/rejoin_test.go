package databases

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// A primary that was partitioned and could not be fenced rejoins, and writes resume without a restart of any node.
func TestPartition_EndsWithoutAFence(t *testing.T) {
	if trial.Runs(0) == 0 {
		t.Skip("part of make databases")
	}
	for _, nodes := range []int{2, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			w := start(t, nodes, "")
			writers := w.write()
			writers.goOn("before the partition")
			w.Power.Behave("", power.Behaviour{Fail: "the switch does not answer"})
			primary := w.primary()
			var others []int
			for _, n := range trial.Others(w.Nodes(), primary) {
				others = append(others, n.ID)
			}
			writers.begin()
			w.Must(w.Net.Partition(nodes, []int{primary.ID}, others))
			w.Until("the fence of the primary has failed", func(context.Context) (bool, error) {
				return slices.ContainsFunc(w.Power.Events(), func(e power.Event) bool {
					return e.Target == primary.Name
				}), nil
			})
			w.Must(w.Net.Heal())
			w.whole(nodes)
			writers.goOn("partition")
			writers.check()
		})
	}
}
