package judge

import "testing"

func TestParseKnownFailures_RejectsInvalidLines(t *testing.T) {
	for _, text := range []string{"a/b/c 1", "a/b/c 4 1", "a/b/c 10", "a/b/c x", "a/b/c", "a/b/c 2\na/b/c 3"} {
		if _, err := ParseKnownFailures(text); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

func TestKnownFailures_PruneOnlyShrinksAndAddOmitsCheck1(t *testing.T) {
	known, err := ParseKnownFailures(knownHeader + "a 2 4\nb 3\n")
	if err != nil {
		t.Fatal(err)
	}
	verdict := Verdict{Exclusive: "twice", Fencing: "all", Recovery: "down"}
	known.Prune("a", verdict)
	known.Prune("b", Verdict{})
	if got := known.String(); got != knownHeader+"a 4\n" {
		t.Errorf("after pruning:\n%s", got)
	}
	known.Add("a", verdict)
	if got := known.String(); got != knownHeader+"a 3 4\n" {
		t.Errorf("after adding:\n%s", got)
	}
}
