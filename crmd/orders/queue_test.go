package orders

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
)

func TestQueue_KeepsTheOrderAndRetries(t *testing.T) {
	action := func(session, key string) Parcel {
		return Parcel{Session: session, Orders: &api.Orders{Orders: []api.Order{{Key: key}}}}
	}
	attribute := Parcel{Entries: []attrs.Entry{{Name: "x"}}}
	timeout, refusal := Ended{Err: errors.New("timeout")}, Ended{Err: errors.New("no"), Refused: true}
	var q Queue
	now := time.Unix(0, 0)
	for i, step := range []struct {
		in   Input
		want string
	}{
		{Put{[]Parcel{action("s", "a"), action("s", "b"), attribute, action("s", "c"), attribute, action("t", "d")}},
			"ab"},
		{Put{}, ""}, {timeout, ""}, {Wake{}, "ab"}, {timeout, ""}, {Wake{}, "ab"}, {timeout, "gone(s)attribute"},
		{timeout, "all+c"}, {refusal, "gone(s)all+d"}, {Ended{}, "all"}, {timeout, ""}, {Wake{}, "all"},
		{Ended{}, ""}, {Put{[]Parcel{attribute}}, "attribute"},
	} {
		if step.in == (Wake{}) {
			now = q.Deadline()
		}
		got := ""
		for _, o := range q.Step(now, step.in) {
			switch call, isCall := o.(Call); {
			case !isCall:
				got += fmt.Sprintf("gone(%s)", o.(Gone).Session)
			case call.AllAttributes && call.Orders != nil:
				got += "all+" + call.Orders.Orders[0].Key
			case call.AllAttributes:
				got += "all"
			case call.Orders == nil:
				got += "attribute"
			default:
				for _, order := range call.Orders.Orders {
					got += order.Key
				}
			}
		}
		if got != step.want {
			t.Fatalf("step %d: got %q, want %q", i, got, step.want)
		}
	}
}

func TestQueue_SendsWaitingAttributesInOneCall(t *testing.T) {
	shared := append(make([]attrs.Entry, 0, 2), attrs.Entry{Name: "a"})
	var q Queue
	out := q.Step(time.Unix(0, 0), Put{[]Parcel{{Entries: shared}, {Entries: []attrs.Entry{{Name: "b"}}}}})
	if got := out[0].(Call).Entries; len(got) != 2 || got[1].Name != "b" {
		t.Errorf("sent %v", got)
	}
	if shared[:2][1].Name != "" {
		t.Error("the slice of other members' queues was changed")
	}
}

func TestQueue_MergesTheContextsOfABatch(t *testing.T) {
	action := func(version, attribute string) Parcel {
		return Parcel{Orders: &api.Orders{}, Context: CausalContext{version, []attrs.Entry{{Name: attribute}}}}
	}
	var q Queue
	out := q.Step(time.Unix(0, 0), Put{[]Parcel{action("0.1.1", "a"), action("0.1.2", "b")}})
	if got := out[0].(Call).Context; got.CIBVersion != "0.1.2" || len(got.Attributes) != 2 {
		t.Errorf("sent %+v", got)
	}
}
