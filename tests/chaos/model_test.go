package chaos

import (
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"
)

func TestModel_FindsALostChange(t *testing.T) {
	op := func(at int64, from, to string, answer any) porcupine.Operation {
		return porcupine.Operation{Input: swap{0, from, to}, Call: at, Return: at + 1, Output: answer}
	}
	for _, c := range []struct {
		name string
		done []porcupine.Operation
		made int
		want bool
	}{
		{"one after the other", []porcupine.Operation{op(1, "first", "a", true), op(3, "a", "b", true)}, 2, true},
		{"no answer, but found later", []porcupine.Operation{op(1, "first", "a", nil), op(3, "a", "b", nil), op(5, "b", "c", true)}, 3, true},
		{"no answer, and never found", []porcupine.Operation{op(1, "first", "a", nil), op(3, "first", "b", true)}, 1, true},
		{"acknowledged and lost", []porcupine.Operation{op(1, "first", "a", true), op(3, "first", "b", true)}, 2, false},
		{"found before it was made", []porcupine.Operation{op(1, "a", "b", true), op(3, "first", "a", true)}, 2, false},
	} {
		history := made(c.done)
		if got := porcupine.CheckOperations(model, history); got != c.want || len(history) != c.made {
			t.Errorf("%s: %d changes, possible: %v", c.name, len(history), got)
		}
	}
}

func TestSuspects_NameTheChangesThatContradictEachOther(t *testing.T) {
	var history []porcupine.Operation
	var answers []answer
	for _, s := range []swap{{0, "first", "a"}, {0, "a", "b"}, {0, "a", "c"}, {0, "d", "e"}} {
		history, answers = append(history, porcupine.Operation{Input: s}), append(answers, answer{swap: s})
	}
	answers = append(answers, answer{swap: swap{0, "c", "d"}}, answer{swap: swap{0, "c", "x"}}) // refused
	got := suspects(history, answers)
	if len(got) != 3 || !strings.Contains(got[0], "from a to b") || !strings.Contains(got[1], "from a to c") || !strings.Contains(got[2], "refused, but made: mark-0 from c to d") {
		t.Errorf("%q", got)
	}
}
