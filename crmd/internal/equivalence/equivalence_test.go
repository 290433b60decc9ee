package equivalence

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/alert"
	"github.com/holdfast-ha/holdfast/crmd/internal/health"
	"github.com/holdfast-ha/holdfast/crmd/internal/readiness"
	"github.com/holdfast-ha/holdfast/crmd/timing"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/opconf"
	"github.com/holdfast-ha/holdfast/tests/peers/simfuzz/gen"
)

var now = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// collectAnswers asks every reader about a CIB.
func collectAnswers(t *testing.T, doc *cibxml.Element) map[string]any {
	t.Helper()
	plan := sched.Schedule(sched.Input{Doc: doc, Now: now.Unix(), Zone: time.UTC}, sched.Options{Explain: true})
	var graph strings.Builder
	if err := plan.Transition.Graph(0).WriteXML(&graph); err != nil {
		t.Fatal(err)
	}
	config := effective.New(doc, now)
	answers := map[string]any{
		"plan":          graph.String(),
		"alerts":        alert.Read(doc, now),
		"timing":        timing.FindProblems(doc, now, 1000, 3000),
		"health policy": health.PolicyOf(doc, now),
	}
	for _, n := range plan.Model.Nodes {
		answers["fencing on "+n.Name] = devices.ReadForNode(doc, now, n.Name, nil)
	}
	for _, r := range config.Primitives() {
		answers["explain "+r.ID] = account.Resource(plan, r.ID)
		answers["health check of "+r.ID], _ = health.FindTarget(config, r.ID)
	}
	view := api.View{Quorum: api.Quorum{Quorate: true, Needed: 1}}
	answers["doctor"], _ = readiness.Evaluate(readiness.Input{Doc: doc, Now: now,
		Facts: api.ReadinessFacts{View: view}})
	return answers
}

type rewrite func(*rewriter)

var rewrites = []rewrite{(*rewriter).writeOptionDefaults, (*rewriter).usePacemaker3Names,
	(*rewriter).extractTemplates, (*rewriter).addRules, (*rewriter).addReferences}

func checkEquivalence(t *testing.T, seed uint64, doc *cibxml.Element, steps []rewrite) {
	t.Helper()
	rewritten := doc.Clone()
	w := &rewriter{rand: gen.NewRand(seed), conf: rewritten.Child("configuration")}
	for _, step := range steps {
		if w.rand.Chance(75) {
			step(w)
		}
	}
	want, got := collectAnswers(t, doc), collectAnswers(t, rewritten)
	if d := cmp.Diff(want, got, cmp.AllowUnexported(alert.Agent{})); d != "" {
		t.Fatalf("seed %d (-original +rewritten):\n%s\n%s", seed, d, w.conf)
	}
}

func TestRewrites_ChangeNoAnswerAboutATypicalCluster(t *testing.T) {
	text, err := os.ReadFile("testdata/shop.xml")
	if err != nil {
		t.Fatal(err)
	}
	doc, err := cibxml.Parse(string(text))
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(40) {
		checkEquivalence(t, seed, doc, append([]rewrite{(*rewriter).moveToDefaults}, rewrites...))
	}
}

func TestRewrites_ChangeNoAnswerAboutRandomClusters(t *testing.T) {
	for seed := range uint64(30) {
		checkEquivalence(t, seed, gen.Cluster(gen.NewRand(seed)), rewrites)
	}
}

func TestView_HasTheParametersAndTimeoutsOfTheScheduler(t *testing.T) {
	for seed := range uint64(100) {
		doc := gen.Cluster(gen.NewRand(seed))
		m, config := sched.Parse(sched.Input{Doc: doc, Now: now.Unix(), Zone: time.UTC}), effective.New(doc, now)
		resolver := opconf.New(m, m.World)
		for _, r := range m.All {
			viewed := config.Resource(r.XMLID)
			if r.Kind != model.Primitive || r.Internal || r.Bundled() {
				continue
			}
			want := resolver.Op(r, "stop", 0, nil).Meta.Get("timeout")
			if got := fmt.Sprint(viewed.Timeout("stop").Milliseconds()); got != want {
				t.Errorf("seed %d: the stop of %s has %s ms, want %s", seed, r.ID, got, want)
			}
			for _, n := range m.Nodes {
				got, want := viewed.Params(config.Node(n.Name, doc)), resolver.Params(r, n)
				if n.Kind == model.Member && !slices.Equal(got, want) {
					t.Errorf("seed %d: %s on %s has %v, want %v", seed, r.ID, n.Name, got, want)
				}
			}
		}
	}
}
