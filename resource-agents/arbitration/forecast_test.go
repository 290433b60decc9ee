package arbitration

import (
	"strings"
	"testing"
)

func TestForecastOutage(t *testing.T) {
	typo := map[string]Health{"n1": {Config: Config{ReloadBlocked: true}}}
	for _, c := range []struct {
		lost        string
		minStandbys int
		health      map[string]Health
		want        string
	}{
		{"n1", 1, nil, ""},
		{"n2 n3", 0, nil, ""},
		{"n4", 3, nil, ""},
		{"n1 n2", 0, nil, "too few usable servers"},
		{"n1", 0, map[string]Health{"n2": {Login: LoginRefused}}, "too few usable servers"},
		{"n1", 2, nil, "a new primary would have 1 of the 2"},
		{"n2", 1, map[string]Health{"n3": {Kind: Asynchronous}}, "the primary would have 0 of the 1"},
		{"n1", 0, typo, ""},
		{"n2", 0, typo, ""},
		{"n2 n3", 0, typo, "n1 cannot change its settings"},
	} {
		r := Readiness{Record: Record{Generation: 1, Term: 1, Primary: "n1", Rule: Rule{2, []string{"n1", "n2", "n3"}}},
			Members: []Member{{Node: "n1", Term: 1, Primary: true}, {Node: "n2", Term: 1}, {Node: "n3", Term: 1}},
			Health:  c.health, Fencing: true}
		got := r.ForecastOutage(strings.Fields(c.lost), c.minStandbys)
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("without %s, min_standbys=%d: got %q, want %q", c.lost, c.minStandbys, got, c.want)
		}
	}
}
