package executor

import "testing"

func TestIsRetryableFailure(t *testing.T) {
	for _, c := range []struct {
		op   Op
		code int
		want bool
	}{
		{Op{Class: "ocf", Task: "monitor", IntervalMs: 1000}, 7, true},
		{Op{Class: "ocf", Task: "monitor", IntervalMs: 1000}, 8, false},
		{Op{Class: "ocf", Task: "monitor", IntervalMs: 1000}, 190, false},
		{Op{Class: "ocf", Task: "monitor"}, 7, false},
		{Op{Class: "ocf", Task: "monitor"}, 2, true},
		{Op{Class: "lsb", Task: "monitor"}, 3, false},
		{Op{Class: "lsb", Task: "monitor"}, 2, true}, // "dead" for LSB, but also dash's "Cannot fork"
		{Op{Class: "ocf", Task: "stop"}, 0, false},
		{Op{Class: "ocf", Task: "stop"}, -1, true},
		{Op{Class: "ocf", Task: "start"}, 1, false},
		{Op{Class: "ocf", Task: "migrate_to"}, 1, false},
	} {
		if got := isRetryableFailure(c.op, c.code); got != c.want {
			t.Errorf("%s %s with exit code %d: got %t", c.op.Class, c.op.Key(), c.code, got)
		}
	}
}
