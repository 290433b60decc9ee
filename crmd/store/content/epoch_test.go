package content

import "testing"

func TestNextEpoch_IsAboveAllBeforeAndUniqueToTheNode(t *testing.T) {
	for _, c := range []struct {
		name string
		now  uint64
		node uint16
		text string
	}{
		{"after the first one", 1, 1, "2 (bootstrapped by node 1)"},
		{"by the other half", 1, 2, "2 (bootstrapped by node 2)"},
		{"of a log from before nodes were named", 7, 1, "8 (bootstrapped by node 1)"},
		{"again by the same node", NextEpoch(1, 2), 2, "3 (bootstrapped by node 2)"},
		{"by a node with a lower id", NextEpoch(1, 65535), 1, "3 (bootstrapped by node 1)"},
	} {
		next := NextEpoch(c.now, c.node)
		if next <= c.now || EpochText(next) != c.text {
			t.Errorf("%s: %d after %d, %q", c.name, next, c.now, EpochText(next))
		}
	}
	if EpochText(1) != "1" || Number(1) != 1 || BegunBy(7) != 0 {
		t.Error("an epoch that only counts is read as something else")
	}
}
