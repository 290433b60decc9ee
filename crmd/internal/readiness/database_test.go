package readiness

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// The scheduler would keep a primary running, so the loss of any node counted as recovered.
func TestEvaluate_KnowsWhenCommitsWouldWait(t *testing.T) {
	record := arbitration.Record{Generation: 1, Term: 1, Primary: "n1",
		Rule: arbitration.Rule{Copies: 2, Members: []string{"n1", "n2", "n3"}}}
	for minStandbys, wantFindings := range map[int]int{1: 0, 2: 3} {
		in := running(t, shop+fmt.Sprintf("[[database]]\nid = 'db'\nparams = { pgdata = '/data', min_standbys = %d }\n",
			minStandbys))
		in.Doc.Child("configuration").Child("crm_config").Child("cluster_property_set").Append(
			cibxml.New("nvpair", "id", "record", "name", arbitration.Property("db"), "value", record.Text("7")))
		in.Attributes = func(name string) (values []api.AttrValue) {
			for _, node := range record.Members {
				if m := (arbitration.Member{Term: 1, Primary: node == "n1"}); name == arbitration.Property("db") {
					values = append(values, api.AttrValue{Node: node, Value: m.Text()})
				}
			}
			return values
		}
		r := evaluate(t, in)
		if len(r.Findings) != wantFindings || r.Scenarios[1].Survives != (wantFindings == 0) {
			t.Fatalf("min_standbys=%d: findings %+v, scenarios %+v", minStandbys, r.Findings, r.Scenarios)
		}
		for _, f := range r.Findings {
			if f.Check != "database" || !strings.Contains(f.Summary, "min_standbys") {
				t.Errorf("got %+v", f)
			}
		}
	}
}
