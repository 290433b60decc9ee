package notification_test

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fixture"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/notification"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

func TestInherited_IsSentOnlyAfterItsOperation(t *testing.T) {
	for task, want := range map[string]int{"promote": 1, "start": 0} {
		c := fixture.NewLed()
		last := lrm.Op{ID: "db_last_0", Task: task}
		c.EditStatus("n2").SetResource(livestatus.NewResource(cibxml.New("lrm_resource", "id",
			"db").Append(last.XML())))
		m := notification.New(c.State, c.Members)
		m.Step(fixture.Now, notification.Joined{Node: "n3", Open: []api.Order{{Key: "1:1:0:earlier", Rsc: "db",
			Task: "notify", Meta: map[string]string{"notify_operation": "promote", "notify_promote_uname": "n2"}}}})
		sent := effect.Of[inflight.Launch](m.Step(fixture.Now, notification.Planned{Graph: &graph.Graph{}}))
		if len(sent) != want || want == 1 && sent[0].Action.Order.Meta["notify_type"] != "post" {
			t.Errorf("after a %s: %+v", task, sent)
		}
	}
}
