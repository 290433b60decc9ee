package export

import "testing"

func TestSetThrottle(t *testing.T) {
	const n1, n2 = "[[node]]\nname = \"n1\" # first\n", "\n[[node]]\nname = \"n2\"\n"
	for _, c := range []struct{ text, node, key, value, want string }{
		{n1, "", "mode", "off", n1 + "\n[throttle]\nmode = \"off\"\n"},
		{n1 + n2, "n1", "mode", "low", n1 + "throttle = { mode = \"low\" }\n" + n2},
		{n1 + "throttle = { mode = \"low\" }\n" + n2, "n1", "mode", "", n1 + n2},
		{n1 + "[node.throttle]\nfall = \"5s\" # why\n" + n2, "n1", "jobs_per_core", "4",
			n1 + "[node.throttle]\nfall = \"5s\" # why\njobs_per_core = 4\n" + n2},
		{"[throttle]\n[throttle.factors]\nlow = 1\n", "", "factors.high", "3.5",
			"[throttle]\nfactors = { high = 3.5, low = 1 }\n"},
		{"[throttle]\n", "", "sample", "5s\nmode = 1", "[throttle]\nsample = \"5s\\nmode = 1\"\n"},
	} {
		if got, err := SetThrottle(c.text, c.node, c.key, c.value); err != nil || got != c.want {
			t.Errorf("%s=%s on %q: %v\n%s\nwant\n%s", c.key, c.value, c.node, err, got, c.want)
		}
	}
	if _, err := SetThrottle(n1, "n9", "mode", "off"); err == nil {
		t.Error("an unknown node was accepted")
	}
}
