package arbitration

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestCandidates(t *testing.T) {
	typo := Health{Config: Config{ReloadBlocked: true}}
	for want, change := range map[string]func(*Readiness){
		"n2 n3":                        func(*Readiness) {},
		"n3":                           func(r *Readiness) { r.Health["n2"] = Health{Kind: NeverPromoted} },
		"n2":                           func(r *Readiness) { r.Health["n3"] = Health{Replay: ReplayStuck} },
		"there is no primary":          func(r *Readiness) { r.Members = r.Members[1:] },
		"automatic failover is paused": func(r *Readiness) { r.Paused = true },
		"n2 refuses the agent's login": func(r *Readiness) { r.Health["n2"] = Health{Login: LoginRefused} },
		"commits do not wait":          func(r *Readiness) { r.Health["n1"] = Health{Unsafe: "commits do not wait"} },
		"n3 is lost":                   func(r *Readiness) { r.Members = r.Members[:2] },
		"n3 is stopped":                func(r *Readiness) { r.Members[2].Dead = true },
		"n2 has no usable data":        func(r *Readiness) { r.Members[1].Term = 0 },

		"n2 has an error in its configuration": func(r *Readiness) { r.Health["n2"] = typo },
		"no replica is synchronous, so n1 acknowledges commits alone": func(r *Readiness) {
			r.Record.Rule = Rule{1, []string{"n1"}}
		},
		"without fencing, the replicas are not a majority of the servers": func(r *Readiness) {
			r.Fencing, r.Record.Members = false, []string{"n1", "n2"}
		},
	} {
		r := Readiness{
			Record:  Record{Generation: 3, Primary: "n1", Term: 4, Rule: Rule{2, []string{"n1", "n2", "n3"}}},
			Members: []Member{{Node: "n1", Term: 4, Primary: true}, {Node: "n2", Term: 4}, {Node: "n3", Term: 4}},
			Health:  map[string]Health{}, Fencing: true,
		}
		change(&r)
		if nodes, why := r.Candidates(); strings.Join(nodes, " ")+why != want {
			t.Errorf("got %v %q, want %q", nodes, why, want)
		}
	}
}

func TestHealth_SurvivesAttrdUpdater(t *testing.T) {
	want := Health{StreamError: `password for "it's" \ rejected`, Slots: []Slot{{Name: "a", Restart: 1 << 63}}}
	got, ok := ParseHealth(want.Text())
	if d := cmp.Diff(want, got); d != "" || !ok || strings.Contains(want.Text(), `"`) {
		t.Errorf("%s: %s", want.Text(), d)
	}
}
