package readiness

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/fencing/budget"
)

func TestPreview_ListsOnlyWhatAChangeAdds(t *testing.T) {
	old := strings.Replace(shop, "resource-stickiness = 100", "", 1) // a finding that exists already
	for _, c := range []struct{ from, to, want string }{
		{"score = 50", "score = 60", ""},
		{"n1 n2 n3", "n1 n2", "unfenceable n3"},
		{`op.monitor = { interval = "10s" }`, `op.monitor = { interval = "10s", enabled = false }`, "no-monitor web"},
		{"score = 50\n", "score = 50\n" + avoid("web", "n2") + avoid("web", "n3"), "no-target n1"},
		{"id = 1\n", "id = 1\nvotes = 3\n", "quorum n1"},
	} {
		text := strings.Replace(old, c.from, c.to, 1)
		file, err := clusterfile.Parse("cluster.toml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		after := running(t, text)
		after.Facts.View = ProjectView(after.Facts.View, file)
		added, _ := Preview(running(t, old), after)
		var got []string
		for _, f := range added.Findings {
			got = append(got, f.Check+" "+f.Subject)
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%q adds %q, want %q", c.to, got, c.want)
		}
	}
}

func TestEvaluate_AValidationThatPassesNowhereIsUnchecked(t *testing.T) {
	in := running(t, shop)
	in.Facts.Nodes[1].Validations = []api.Validation{{Resource: "web", RC: 2, Detail: "usage"}}
	r := evaluate(t, in)
	if len(r.Findings) > 0 || !strings.Contains(strings.Join(r.Unchecked, "\n"), "validate-all passes on no node") {
		t.Errorf("findings %+v, unchecked %q", r.Findings, r.Unchecked)
	}
}

func TestEvaluate_AnSBDFenceTakesTheGracePeriodAndMsgwait(t *testing.T) {
	in := running(t, strings.Replace(shop, "fence_apc", "fence_sbd", 1))
	in.Facts.View.Grace = 2000
	in.Budget.Settings = []api.FenceSetting{{Name: budget.SettingMsgwait, Value: 10000}}
	if got, want := evaluate(t, in).Scenarios[0].Expected, int64(1000+2000+10000+1500); got != want {
		t.Errorf("expected to take %d ms, want %d", got, want)
	}
}

func TestEvaluate_NoLossIsSurvivedWithoutQuorum(t *testing.T) {
	in := running(t, shop)
	in.Doc, in.Facts.View.Quorum.Quorate = in.Doc.WithAttr("have-quorum", "0"), false
	if s := evaluate(t, in).Scenarios[1]; s.Kind != api.ScenarioNode || s.Survives {
		t.Errorf("%+v", s)
	}
}
