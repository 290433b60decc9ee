package policy

import (
	"slices"
	"testing"
	"time"
)

func TestOnDemand_RunsOnlyWhileWanted(t *testing.T) {
	m, now := New([]Daemon{{Name: "cpgd", OnDemand: true}, {Name: "crmd"}}, "crmd", time.Minute), time.Unix(1, 0)
	for i, step := range []struct {
		in            Input
		starts, ready bool
	}{
		{in: Wake{}}, {in: Started{"crmd"}}, {in: Ready{"crmd"}, ready: true},
		{in: Wanted{"cpgd"}, starts: true}, {in: Started{"cpgd"}}, {in: Wanted{"cpgd"}},
		{in: Exited{Name: "cpgd", Status: 1}, starts: true}, {in: Started{"cpgd"}},
		{in: Exited{Name: "cpgd"}}, {in: Wake{}},
	} {
		now = now.Add(Stable)
		out := m.Step(now, step.in)
		if slices.Contains(out, Output(Start{"cpgd"})) != step.starts ||
			slices.Contains(out, Output(AllReady{})) != step.ready {
			t.Errorf("step %d, %#v: %#v", i, step.in, out)
		}
	}
}
