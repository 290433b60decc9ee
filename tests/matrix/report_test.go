package matrix

import (
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

func TestReport_ToleratesOnlyListedChecks(t *testing.T) {
	listed := cell{cluster: clusters[0], state: states[0], event: events[0]}
	for _, c := range []struct {
		result   result
		prints   string
		failsRun bool
	}{
		{result{}, "listed, but passed", false},
		{result{verdict: judge.Verdict{judge.Recovery: "down"}}, "known", false},
		{result{verdict: judge.Verdict{judge.Recovery: "down", judge.Fencing: "all"}}, "FAIL", true},
		{result{err: errors.New("not reached")}, "ERROR", true},
	} {
		var out strings.Builder
		p := report{out: &out, known: judge.KnownFailures{listed.String(): {judge.Recovery}}}
		err := p.addResult(listed, c.result)
		if (err != nil) != c.failsRun || !strings.Contains(out.String(), c.prints) {
			t.Errorf("%+v printed %q and returned %v", c.result, &out, err)
		}
	}
}
