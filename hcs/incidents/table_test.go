package incidents

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

func TestTable_ShowsIDAndCauseInEveryTerminal(t *testing.T) {
	in := api.Incident{ID: "20261121-202820-node-two-3", Kind: api.IncidentResource, State: api.IncidentRecovered,
		Headline: strings.Repeat("web: move from n3 to n1, ", 5), Cause: api.Cause{Name: "memory.exhaustion"}}
	for _, width := range []int{80, 120, 150, 240} {
		var out strings.Builder
		Table(&session.Session{Out: &out, Terminal: true, Width: width, NoColor: true, Now: time.Now},
			[]api.Incident{in})
		for line := range strings.SplitSeq(out.String(), "\n") {
			if utf8.RuneCountInString(line) > width {
				t.Errorf("wider than %d columns: %s", width, line)
			}
		}
		if !strings.Contains(out.String(), in.ID) || !strings.Contains(out.String(), in.Cause.Name) {
			t.Errorf("%d columns:\n%s", width, &out)
		}
	}
}
