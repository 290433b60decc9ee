package checkup

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/sched/account"
)

// Status said "it is about to start" for as long as the throttle held the start back.
func TestFind_NamesTheThrottle(t *testing.T) {
	const reason = "n1 is in mode high, with a job limit of 1"
	coming := account.Condition{Resource: "web", Cause: account.Coming, Why: "it is about to start on n1"}
	var text strings.Builder
	for _, p := range Find(Facts{Cluster: &state.Cluster{},
		Diagnosis: &state.Diagnosis{Conditions: []account.Condition{coming}},
		Throttled: []api.ThrottleNode{{Node: "n1", Waiting: []api.ThrottleWaiter{
			{Resource: "web", Task: "start", Reason: reason}, {Resource: "db", Task: "probe", Reason: reason}}}}}) {
		text.WriteString(p.Text + "\n")
	}
	for _, want := range []string{
		"web does not run yet: it is about to start on n1, but waits for the throttle: " + reason,
		"waiting for the throttle on n1: probe of db; " + reason,
	} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("%q is missing in:\n%s", want, text.String())
		}
	}
}
