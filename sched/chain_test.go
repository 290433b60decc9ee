package sched_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/tests/sketch"
)

// colocationChain returns a cluster in which each of n resources follows the one before.
func colocationChain(t *testing.T, n int) sched.Input {
	var resources, constraints strings.Builder
	for i := range n {
		fmt.Fprintf(&resources, "<dummy id=\"r%d\"/>\n", i)
		if i > 0 {
			fmt.Fprintf(&constraints, `<rsc_colocation id="c%d" rsc="r%[1]d" with-rsc="r%d" score="INFINITY"/>`, i, i-1)
		}
	}
	const format = "-- nodes --\nn1\nn2\n-- resources --\n%s-- constraints --\n%s\n"
	c, err := sketch.Read(txtar.Parse(fmt.Appendf(nil, format, &resources, &constraints)))
	if err != nil {
		t.Fatal(err)
	}
	return prepared(t, c.CIB)
}

func TestSchedule_AllocatesLinearlyForAColocationChain(t *testing.T) {
	allocations := func(n int) float64 {
		in := colocationChain(t, n)
		return testing.AllocsPerRun(1, func() { sched.Schedule(in, sched.Options{}) })
	}
	if short, long := allocations(100), allocations(1000); long > 12*short {
		t.Errorf("%v allocations for 100 resources, %v for 1000", short, long)
	}
}
