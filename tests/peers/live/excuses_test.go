package live

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
)

// checkExcuse checks that a deliberate difference is excused, and that it is reported once a mistake is planted in it.
func checkExcuse(t *testing.T, build func() (theirs, ours after), mistakes map[string]func(theirs, ours *after)) {
	t.Helper()
	step := on(Any, "cibadmin -D")
	theirs, ours := build()
	if found := compare(step, theirs, ours, false); len(found) != 1 || Explained(found[0]) == nil || !found[0].Parted {
		t.Errorf("the deliberate difference is not excused: %v", found)
	}
	for name, plant := range mistakes {
		theirs, ours := build()
		plant(&theirs, &ours)
		found := compare(step, theirs, ours, false)
		if !slices.ContainsFunc(found, func(d Difference) bool { return Explained(d) == nil }) {
			t.Errorf("%s: the planted mistake is excused: %v", name, found)
		}
	}
}

func TestCompare_ExcusesNoQuorumOnlyInAMinority(t *testing.T) {
	checkExcuse(t, func() (theirs, ours after) {
		return after{result: answer(0, "")}, after{result: result{codes: []int{api.CodeNoQuorum}, minority: true}}
	}, map[string]func(theirs, ours *after){
		"a majority refuses a write": func(_, ours *after) { ours.result.minority = false },
	})
}

func TestCompare_ExcusesAWithheldStartOnlyOfTheSameService(t *testing.T) {
	start := func(id string) journal.Call {
		c := call(id, "start", 1, 2)
		c.Env = map[string]string{"OCF_RESOURCE_TYPE": "recorder", "OCF_RESKEY_value": "1"}
		return c
	}
	const orphan = "Started n1 unmanaged orphaned"
	checkExcuse(t, func() (theirs, ours after) {
		theirs.calls = []journal.Call{start("r4")}
		theirs.state.where = map[string]string{"r1": orphan, "r4": "Started n1"}
		ours.state.where = map[string]string{"r1": orphan, "r4": "Stopped"}
		ours.ran, ours.began = map[string]bool{"r1": true}, map[where]journal.Call{{"r1", "n1"}: start("r1")}
		return theirs, ours
	}, map[string]func(theirs, ours *after){
		"other parameters":  func(theirs, _ *after) { theirs.calls[0].Env["OCF_RESKEY_value"] = "2" },
		"another agent":     func(theirs, _ *after) { theirs.calls[0].Env["OCF_RESOURCE_TYPE"] = "journal" },
		"it has run before": func(_, ours *after) { ours.ran["r4"] = true },
		"the old name can be stopped": func(theirs, ours *after) {
			theirs.state.where["r1"], ours.state.where["r1"] = "Started n1", "Started n1"
		},
	})
}

func TestCompare_ExcusesASparedFenceOnlyOfTheBlockedNode(t *testing.T) {
	checkExcuse(t, func() (theirs, ours after) {
		theirs.state = state{fenced: map[string]string{"n1 reboot ok": "1"}, where: map[string]string{"r1": "Stopped"}}
		ours.state = state{fenced: map[string]string{}, where: map[string]string{"r1": "Started n1 blocked failed"}}
		return theirs, ours
	}, map[string]func(theirs, ours *after){
		"another node is not fenced": func(_, ours *after) { ours.state.where["r1"] = "Started n2 blocked failed" },
		"a needless fence":           func(_, ours *after) { ours.state.fenced["n3 reboot ok"] = "1" },
	})
}

func TestAccepted_AreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/differences.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range Accepted {
		if !strings.Contains(string(page), "\n| "+d.Topic+" | ") {
			t.Errorf("docs/reference/differences.md has no row %q for %q", d.Topic, d.Kind)
		}
	}
}
