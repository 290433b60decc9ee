package orders

import (
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

func relayVia(host string) RelayCall {
	return RelayCall{Node: "r1", Host: host, Orders: api.Orders{Orders: []api.Order{{Task: "start"}}}}
}

func TestRelayQueues_BatchWhatWaitsForTheSameHost(t *testing.T) {
	var q RelayQueues
	call := q.Put(relayVia("n1"))
	for _, host := range []string{"n1", "n1", "n2"} {
		if q.Put(relayVia(host)) != nil {
			t.Fatal("two calls are in progress")
		}
	}
	for i, want := range []int{1, 2, 1} {
		if call == nil || len(call.Orders.Orders) != want {
			t.Fatalf("call %d is %+v, want %d actions", i, call, want)
		}
		call = q.End(call)
	}
	if call != nil || len(q.calls) > 0 {
		t.Errorf("left over: %+v, %v", call, q.calls)
	}
}

func TestRelayQueues_DeliverNothingFromBeforeADrop(t *testing.T) {
	var q RelayQueues
	hung := q.Put(relayVia("n1"))
	q.Put(relayVia("n1"))
	q.Drop("r1")
	fresh := q.Put(relayVia("n2"))
	if fresh == nil {
		t.Fatal("a new action waits for a dropped call")
	}
	if q.End(hung) != nil || !q.IsCurrent(fresh) || q.End(fresh) != nil {
		t.Error("a dropped call still affects the queue")
	}
}
