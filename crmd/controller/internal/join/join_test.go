package join_test

import (
	"io"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/fixture"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/join"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/livestatus"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

func TestSilentMember_FailsAfterTheGracePeriod(t *testing.T) {
	c := fixture.NewLed()
	c.Members.Step(fixture.Now, join.Disconnected{Node: "n2", Session: "s"})
	for _, x := range []struct {
		after time.Duration
		lost  int
	}{{fixture.Grace - time.Millisecond, 0}, {fixture.Grace, 1}, {2 * fixture.Grace, 0}} {
		if out := c.Members.Step(fixture.Now.Add(x.after),
			join.Wake{}); len(effect.Of[effect.NodeLost](out)) != x.lost {
			t.Errorf("after %s: %v", x.after, out)
		}
	}
	if st := c.StatusOf("n2").State(); st.Controller != livestatus.Offline || st.Expected != livestatus.Member {
		t.Errorf("n2 is not unclean: %+v", st)
	}
}

func TestStalledMember_HasTimeToBeRestartedByItsSupervisor(t *testing.T) {
	c := fixture.NewLed()
	c.Members.Step(fixture.Now, join.Disconnected{Node: "n2", Session: "s"})
	for _, x := range []struct {
		after     time.Duration
		isTimeout bool
		lost      int
	}{{0, true, 0}, {30 * time.Second, false, 0}, {39 * time.Second, false, 0}, {40 * time.Second, false, 1}} {
		now := fixture.Now.Add(x.after)
		if out := c.Members.Step(now, join.Wake{}); len(effect.Of[effect.NodeLost](out)) != x.lost {
			t.Errorf("after %s: %v", x.after, out)
		}
		c.Members.Step(now, join.Refused{Node: "n2", Err: io.EOF, IsTimeout: x.isTimeout})
	}
}

func TestSilentMember_IsNotTimedWhileItsNodeIsSuspect(t *testing.T) {
	c := fixture.NewLed()
	c.Members.Step(fixture.Now, join.Disconnected{Node: "n2", Session: "s"})
	c.View.Suspects = []api.Suspect{{ID: 2}}
	back, old := fixture.Now.Add(2*fixture.Grace), c.View
	out := c.Members.Step(back, join.Wake{})
	c.View.Suspects, c.View.Pauses = nil, []api.Pause{{ID: 2}}
	out = append(out, c.Members.Step(back, join.ViewChanged{Old: old})...)
	out = append(out, c.Members.Step(back.Add(fixture.Grace-time.Millisecond), join.Wake{})...)
	if lost := effect.Of[effect.NodeLost](out); len(lost) > 0 {
		t.Errorf("too early: %v", lost)
	}
	if out := c.Members.Step(back.Add(fixture.Grace), join.Wake{}); len(effect.Of[effect.NodeLost](out)) != 1 {
		t.Errorf("a whole grace period after its return: %v", out)
	}
}

func TestReport_CountsOnceAndOnlyFromTheJoinedSession(t *testing.T) {
	c := fixture.NewLed()
	for _, x := range []struct {
		session string
		want    int
	}{{"old", 0}, {"s", 2}, {"s", 0}} {
		up := api.Updates{Node: "n2", Session: x.session, Updates: []api.NodeUpdate{{Seq: 1}, {Seq: 2}}}
		if out := c.Members.Step(fixture.Now, join.Reported{Updates: up}); len(effect.Of[join.Update](out)) != x.want {
			t.Errorf("session %s: %v", x.session, out)
		}
	}
}

func TestLeaveMessage_AloneIsNoCleanShutdown(t *testing.T) {
	for _, stopped := range []bool{false, true} {
		c := fixture.NewLed()
		if stopped {
			c.Members.Step(fixture.Now, join.ShutDown{Action: &graph.Action{Node: "n3"}})
		}
		d := c.LoseLast()
		d.How = api.DepartureLeft
		out := c.Members.Step(fixture.Now, join.Departed{Departed: d})
		if clean := len(effect.Of[join.LeftCleanly](out)) == 1; clean != stopped {
			t.Errorf("resources stopped: %v, outputs: %v", stopped, out)
		}
	}
}

func TestCleanShutdown_DuringAStopLeavesTheResourceStarted(t *testing.T) {
	c := fixture.NewLed()
	n := c.EditStatus("n3")
	n.Update(livestatus.State{Expected: livestatus.Down})
	n.SetResource(livestatus.NewResource(cibxml.New("lrm_resource", "id", "db")).WithOp(
		lrm.Op{ID: "db_last_0", Key: "db_stop_0", Task: "stop", CallID: -1, Status: lrm.Pending}))
	restored := livestatus.New().Ensure(n.Key())
	if err := restored.RestoreRetained(n.RetainedXML()); err != nil {
		t.Fatalf("a cold start would not know of the resource: %v", err)
	}
	departed := c.LoseLast()
	departed.How = api.DepartureLeft
	c.Members.Step(fixture.Now, join.Departed{Departed: departed})
	for name, n := range map[string]*livestatus.Node{"at its departure": n, "after a cold start": restored} {
		if op := n.Resource("db").Last(); op.Task != "start" || op.Status != lrm.Done {
			t.Errorf("%s the scheduler would take %+v for stopped", name, op)
		}
	}
}
