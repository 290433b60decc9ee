package migration_test

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fixture"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/migration"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/ophistory"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

func TestMigration_IsAnnouncedAndCompletedWithoutItsTransition(t *testing.T) {
	c := fixture.NewLed()
	m := migration.New(c.State, c.Incarnations, c.Members, inflight.New(c.State, c.Members))
	to := fixture.Action(1, "migrate_to", "n2", "migrate_target", "n3")
	from := fixture.Action(2, "migrate_from", "n3", "migrate_target", "n3")
	m.Step(fixture.Now,
		migration.Planned{Graph: &graph.Graph{Synapses: []*graph.Synapse{{Action: to}, {Action: from}}}})
	out := m.Step(fixture.Now, migration.Begin{Action: to})
	sent := effect.Of[effect.Send](out)
	if len(out) != 1 || sent[0].Node != "n3" || sent[0].Order.Kind != api.OrderExpect {
		t.Fatalf("at first: %+v", out)
	}
	out = m.Step(fixture.Now, migration.Acknowledged{Key: sent[0].Order.Key, Proceed: true})
	m.Step(fixture.Now, migration.Landed{Action: &effect.Of[inflight.Launch](out)[0].Action, OK: true})
	last := effect.Of[inflight.Launch](m.Step(fixture.Now, migration.Complete{}))
	if len(last) != 1 || last[0].Action.Node != "n3" || last[0].Action.Task != "migrate_from" {
		t.Errorf("at last: %+v", last)
	}
}

func TestLateTarget_IsProbedUnlessTheMigrationCanContinue(t *testing.T) {
	sent := lrm.Op{ID: "db_migrate_to_0", Task: "migrate_to", CallID: 2, Status: lrm.Done, MigrateTarget: "n3"}
	failed := sent
	failed.RC = lrm.RCError
	for name, x := range map[string]struct {
		source   []lrm.Op
		isProbed bool
	}{
		"sent":             {[]lrm.Op{sent}, false},
		"failed":           {[]lrm.Op{failed}, true},
		"sent and stopped": {[]lrm.Op{sent, {ID: "db_last_0", Task: "stop", CallID: 3, Status: lrm.Done}}, true},
		"cleaned up":       {nil, true},
	} {
		c := fixture.NewLed()
		m := migration.New(c.State, c.Incarnations, c.Members, inflight.New(c.State, c.Members))
		history := livestatus.NewResource(cibxml.New("lrm_resource", "id", "db"))
		c.EditStatus("n3").SetResource(history)
		for _, op := range x.source {
			history = history.WithOp(op)
		}
		c.EditStatus("n2").SetResource(history)
		to := inflight.NewLaunch(c.State,
			fixture.Action(1, "migrate_to", "n2", "migrate_source", "n2", "migrate_target", "n3"), 0)
		m.Step(fixture.Now, migration.Landed{Action: &to.Action, OK: true})
		m.Step(fixture.Now,
			migration.Joined{Node: "n3", Answer: &api.Enlisted{Node: "n3", Sent: map[string]string{"db": "n3"}}})
		if out := m.Step(fixture.Now, migration.Reprobe{}); len(effect.Of[ophistory.Delete](out)) > 0 != x.isProbed {
			t.Errorf("%s: got %+v", name, out)
		}
	}
}
