package checkup_test

import (
	"strings"
	"testing"
)

// After a restart of crmd, the status was "healthy" although a clone had lost an instance for good.
func TestFind_ReportsABanByFailCountWithoutItsOperation(t *testing.T) {
	const advice = "\n    after fixing the cause: hcs resource cleanup A"
	for _, c := range []struct{ meta, attributes, want string }{
		{"", "fail-count-A#start_0=INFINITY",
			"A has a fail count of INFINITY on n1; it may no longer run there" + advice},
		{"migration-threshold=2 failure-timeout=3600",
			"fail-count-A#monitor_10000=2 last-failure-A#monitor_10000=1767268740",
			"A has a fail count of 2 on n1; it may not run there until 12:59:00 (failure-timeout)" + advice},
		{"migration-threshold=2 failure-timeout=10",
			"fail-count-A#monitor_10000=2 last-failure-A#monitor_10000=1767268740", ""},
		{"migration-threshold=2", "fail-count-A#monitor_10000=1", ""},
	} {
		got := find(t, "-- resources --\n<clone id=\"cl\"><dummy id=\"A\" meta=\""+c.meta+"\"/></clone>\n"+
			"-- history --\nn2 A start\n-- attributes --\nn1 "+c.attributes+"\n")
		if got != c.want {
			t.Errorf("%s with %q:\ngot  %q\nwant %q", c.attributes, c.meta, got, c.want)
		}
	}
}

func TestFind_ReportsTheFailCountOfEachUniqueInstance(t *testing.T) {
	got := find(t, `-- resources --
<clone id="cl" meta="globally-unique=true"><dummy id="A"/></clone>
-- attributes --
n1 fail-count-A:0#start_0=INFINITY fail-count-A:1#start_0=INFINITY
`)
	for _, instance := range []string{"A:0", "A:1"} {
		if !strings.Contains(got, instance+" has a fail count of INFINITY on n1") {
			t.Errorf("%s is missing in:\n%s", instance, got)
		}
	}
}
