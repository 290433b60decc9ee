package incident

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// returnOf makes the views of a node before and after other members have returned.
func returnOf(size int, local api.NodeID, paused ...api.NodeID) (old, v *api.View) {
	old, v = &api.View{}, &api.View{Local: local}
	for id := api.NodeID(1); int(id) <= size; id++ {
		v.Members = append(v.Members, api.Member{ID: id})
		if id != local && slices.Contains(paused, id) {
			old.Suspects = append(old.Suspects, api.Suspect{ID: id})
			v.Pauses = append(v.Pauses, api.Pause{ID: id, Name: "n" + id.String(), Ended: 9000,
				For: 5200, Margin: 2800})
		}
	}
	return old, v
}

func TestPause_IsRecordedByOneNode(t *testing.T) {
	for name, c := range map[string]struct {
		size   int
		paused []api.NodeID
		want   api.NodeID
	}{
		"the last":         {3, []api.NodeID{3}, 1},
		"the first":        {3, []api.NodeID{1}, 2},
		"the first of two": {2, []api.NodeID{1}, 2},
		"a blackout":       {5, []api.NodeID{1, 2, 3, 4, 5}, 1},
	} {
		for id := api.NodeID(1); int(id) <= c.size; id++ {
			if _, records := FindPause(returnOf(c.size, id, c.paused...)); records != (id == c.want) {
				t.Errorf("%s: node %d records it: %v", name, id, records)
			}
		}
	}
}

func TestPause_NamesItsLengthAndMargin(t *testing.T) {
	pause, _ := FindPause(returnOf(3, 1, 3))
	out := New("n1").Step(time.UnixMilli(9000), pause)
	if len(out) != 1 {
		t.Fatalf("%d incidents", len(out))
	}
	const want = "no heartbeat from n3 for 5.2 s, 2.8 s before the end of the grace period"
	if in := out[0].Incident; in.Kind != api.IncidentPause || in.State != api.IncidentOver || in.Headline != want {
		t.Errorf("%+v", in)
	}
}

func TestPause_IsExplainedByTheSilentNodesOwnAlarm(t *testing.T) {
	for name, subject := range map[string]string{"heartbeat.stall": "", "heartbeat.network": "n1"} {
		own := alarm(name, "n2", subject, start)
		s := newScript(t, "n1", false)
		s.step(Paused{Pauses: []api.Pause{{Name: "n2", Ended: start.UnixMilli() + 1000, For: 3000}}}, Alarmed{own})
		if c := s.only(api.IncidentPause).Cause; c.Name != own.Name {
			t.Errorf("cause %+v, want %s", c, own.Name)
		}
	}
}
