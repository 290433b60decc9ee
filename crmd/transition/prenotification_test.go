package transition

import (
	"testing"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// buildPromotion makes every notification of the lines announce the promotion on a node.
func buildPromotion(t *testing.T, node string, lines ...string) *Engine {
	g := build(t, lines...)
	for _, s := range g.Synapses {
		s.Action.Resource = &graph.Primitive{ID: "db"}
		s.Action.Attrs = []cibxml.Attr{{Name: "CRM_meta_notify_operation", Value: "promote"},
			{Name: "CRM_meta_notify_promote_uname", Value: node}, {Name: "CRM_meta_notify_type", Value: "pre"}}
	}
	return New(g, Limits{}, nil, start)
}

func TestReuseNotifications_SkipsOnlyWhatStillHolds(t *testing.T) {
	plan := []string{"1 notify n1", "2 promote n1 <- 1"}
	abort, notified := Abort{Priority: graph.Infinity}, Done{1, true}
	for name, c := range map[string]struct {
		before     []Input
		isDeferred bool
		node, want string
	}{
		"the same plan":        {[]Input{abort, notified}, false, "n1", "run 2"},
		"other variables":      {[]Input{abort, notified}, false, "n2", "run 1"},
		"a deferred promotion": {[]Input{abort, notified}, true, "n1", "run 1"},
		"a failed promotion":   {[]Input{notified, Done{2, false}}, false, "n1", "run 1"},
		"a lost notification":  {[]Input{NodeLost{"n1"}}, false, "n1", "run 1"},
	} {
		previous := buildPromotion(t, "n1", plan...)
		previous.Leave(func(a *graph.Action) bool { return c.isDeferred && a.Task == "promote" })
		for _, in := range append([]Input{Wake{}}, c.before...) {
			previous.Step(start, in)
		}
		previous.Yield()
		e := buildPromotion(t, c.node, plan...)
		e.ReuseNotifications(previous)
		expect(t, name, e.Step(start, Wake{}), c.want)

		e = buildPromotion(t, c.node, "3 stonith n2", "1 notify n1 <- 3", plan[1])
		e.ReuseNotifications(previous)
		expect(t, name+", before a fence", e.Step(start, Wake{}), "run 3")
		expect(t, name+", after a fence", e.Step(start, Done{3, true}), "run 1")
	}
}
