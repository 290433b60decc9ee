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
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// newNotification returns a notification of the promotion of db on n2.
func newNotification(when string) api.Order {
	return api.Order{Key: "1:1:0:earlier", Rsc: "db", Task: "notify",
		Meta: map[string]string{"notify_type": when, "notify_operation": "promote", "notify_promote_uname": "n2"}}
}

func TestInherited_IsSentOnlyAfterItsOperation(t *testing.T) {
	for task, want := range map[string]int{"promote": 1, "start": 0} {
		c := fixture.NewLed()
		last := lrm.Op{ID: "db_last_0", Task: task}
		c.EditStatus("n2").SetResource(livestatus.NewResource(cibxml.New("lrm_resource", "id",
			"db").Append(last.XML())))
		m := notification.New(c.State, c.Members)
		m.Step(fixture.Now, notification.Joined{Node: "n3", Open: []api.Order{newNotification("pre")}})
		sent := effect.Of[inflight.Launch](m.Step(fixture.Now, notification.Planned{Graph: &graph.Graph{}}))
		if len(sent) != want || want == 1 && sent[0].Action.Order.Meta["notify_type"] != "post" {
			t.Errorf("after a %s: %+v", task, sent)
		}
	}
}

// The new DC dropped the notification with its first plan, if that contained it or the operation had not ended.
func TestInherited_OutlastsThePlansThatDoNotSendIt(t *testing.T) {
	post := &graph.Graph{Synapses: []*graph.Synapse{{Action: &graph.Action{ID: 7, Kind: graph.Resource,
		Task: graph.TaskNotify, Node: "n3", Resource: &graph.Primitive{ID: "db"}, Attrs: []cibxml.Attr{
			{Name: "CRM_meta_notify_type", Value: "post"}, {Name: "CRM_meta_notify_operation", Value: "promote"}}}}}}
	for name, tc := range map[string]struct {
		first      *graph.Graph
		dispatched api.Order
		want       int
	}{
		"not planned":          {&graph.Graph{}, api.Order{}, 1},
		"planned and not sent": {post, api.Order{}, 1},
		"planned and sent":     {post, newNotification("post"), 0},
		"instance stopped":     {post, api.Order{Rsc: "db", Task: "stop"}, 0},
		"another one stopped":  {post, api.Order{Rsc: "web", Task: "stop"}, 1},
	} {
		c := fixture.NewLed()
		setPromotion := func(status lrm.Status) {
			op := lrm.Op{ID: "db_last_0", Task: "promote", Status: status}
			c.EditStatus("n2").SetResource(livestatus.NewResource(cibxml.New("lrm_resource", "id",
				"db").Append(op.XML())))
		}
		m := notification.New(c.State, c.Members)
		countSent := func(g *graph.Graph) int {
			return len(effect.Of[inflight.Launch](m.Step(fixture.Now, notification.Planned{Graph: g})))
		}
		m.Step(fixture.Now, notification.Joined{Node: "n3", Open: []api.Order{newNotification("pre")}})
		setPromotion(lrm.Pending)
		before := countSent(tc.first)
		setPromotion(lrm.Done)
		m.Step(fixture.Now, notification.Dispatched{Node: "n3", Order: tc.dispatched})
		if got, again := countSent(&graph.Graph{}), countSent(&graph.Graph{}); got != tc.want || before+again != 0 {
			t.Errorf("%s: sent %d, %d and %d, want 0, %d and 0", name, before, got, again, tc.want)
		}
	}
}

func TestDispatched_IsOwedWhileThePlansWorkOnTheResource(t *testing.T) {
	for probed, want := range map[string]int{"db": 1, "web": 0} {
		c := fixture.NewLed()
		m := notification.New(c.State, c.Members)
		m.Step(fixture.Now, notification.Dispatched{Node: "n3", Order: newNotification("pre")})
		probe := &graph.Action{Kind: graph.Resource, Task: "monitor", Node: "n2",
			Resource: &graph.Primitive{ID: probed}}
		early := m.Step(fixture.Now,
			notification.Planned{Graph: &graph.Graph{Synapses: []*graph.Synapse{{Action: probe}}}})
		found := lrm.Op{ID: "db_last_0", Task: "monitor", RC: lrm.RCPromoted}
		c.EditStatus("n2").SetResource(livestatus.NewResource(cibxml.New("lrm_resource", "id",
			"db").Append(found.XML())))
		sent := effect.Of[inflight.Launch](m.Step(fixture.Now, notification.Planned{Graph: &graph.Graph{}}))
		if len(early) > 0 || len(sent) != want {
			t.Errorf("after a probe of %s: sent %d and %d, want 0 and %d", probed, len(early), len(sent), want)
		}
	}
}

func TestSuperseded_StillAnnouncesTheStopByAFence(t *testing.T) {
	notify := func(id int, when string) *graph.Action {
		return &graph.Action{ID: id, Kind: graph.Resource, Task: graph.TaskNotify, Node: "n2",
			Resource: &graph.Primitive{ID: "db"}, Attrs: []cibxml.Attr{{Name: "CRM_meta_notify_type", Value: when},
				{Name: "CRM_meta_notify_operation", Value: "stop"}, {Name: "CRM_meta_notify_stop_uname", Value: "n3"}}}
	}
	pre := notify(1, "pre")
	plan := &graph.Graph{Synapses: []*graph.Synapse{{Action: pre},
		{ID: 1, Action: notify(2, "post"), Inputs: []*graph.Action{pre}}}}
	for name, tc := range map[string]struct {
		state livestatus.State
		next  *graph.Graph
		want  int
	}{
		"fenced":         {livestatus.Stopped("fenced"), &graph.Graph{}, 1},
		"planned again":  {livestatus.Stopped("fenced"), plan, 0},
		"not fenced yet": {livestatus.Lost("node_lost"), &graph.Graph{}, 0},
	} {
		c := fixture.NewLed()
		c.EditStatus("n3").Update(tc.state)
		m := notification.New(c.State, c.Members)
		engine := transition.New(plan, transition.Limits{}, nil, fixture.Now)
		m.Step(fixture.Now, notification.Superseded{Engine: engine})
		sent := effect.Of[inflight.Launch](m.Step(fixture.Now, notification.Planned{Graph: tc.next}))
		if len(sent) != tc.want || tc.want == 1 && sent[0].Action.Order.Meta["notify_type"] != "post" {
			t.Errorf("%s: %+v", name, sent)
		}
	}
}
