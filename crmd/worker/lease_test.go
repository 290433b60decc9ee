package worker

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
)

func TestExpiry(t *testing.T) {
	steps := []api.LeaseStep{{Resource: "fs", Task: "stop", Stage: 2, Resets: true},
		{Resource: "absent", Task: "stop"}, {Resource: "app", Task: "stop"},
		{Resource: "db", Task: "demote", Stage: 1, Resets: true}}
	for fails, want := range map[string]string{
		"":          "stop app:0, stop app:1; demote db; stop fs",
		"demote db": "stop app:0, stop app:1; demote db; stop db; stop fs",
		"stop fs":   "stop app:0, stop app:1; demote db; stop fs; reset for fs",
		// Without a reset, what the resource depends on has to stay.
		"stop app:1": "stop app:0, stop app:1",
	} {
		w := New("r1", "session", 1)
		for _, rsc := range []string{"app:0", "app:1", "db", "fs", "unrelated"} {
			w.Recall([]Started{{Resource: rsc, Class: "ocf", Provider: "test", Type: "agent"}})
		}
		if got := runExpiry(t, w, steps, fails); got != want {
			t.Errorf("when %q fails: got %q, want %q", fails, got, want)
		}
	}
}

// runExpiry returns the operations of each round.
func runExpiry(t *testing.T, w *Worker, steps []api.LeaseStep, fails string) string {
	var e Expiry
	var rounds []string
	for call := 1; ; {
		outputs, isDone := e.Advance(w, steps)
		if again, _ := e.Advance(w, steps); !isDone && len(again) > 0 {
			t.Fatalf("%v does not wait for %v", again, outputs)
		}
		var round []string
		for _, o := range outputs {
			switch o := o.(type) {
			case Reset:
				round = append(round, "reset for "+o.Rsc)
			case Submit:
				r := Result{Order: o.Order, CallID: call, Status: lrm.Done}
				if round = append(round, o.Order.Task+" "+o.Order.Rsc); round[len(round)-1] == fails {
					r.RC = lrm.RCError
				}
				w.Result(r)
				call++
			}
		}
		if rounds = append(rounds, strings.Join(round, ", ")); isDone {
			return strings.Join(slices.DeleteFunc(rounds, func(s string) bool { return s == "" }), "; ")
		}
	}
}
