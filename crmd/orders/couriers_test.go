package orders

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

func TestCouriers_KeepNoConnectionToANodeThatHasLeft(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	var dials atomic.Int32
	client := ipc.NewClientOn("n2", &http.Transport{
		DialContext: func(context.Context, string, string) (net.Conn, error) {
			dials.Add(1)
			return net.Dial("tcp", server.Listener.Addr().String())
		}})
	var running sync.WaitGroup
	couriers := New(Config{Node: "n1", Client: func(string) *ipc.Client { return client },
		Spawn: func(task func(context.Context)) { running.Go(func() { task(t.Context()) }) }})
	for range 2 {
		couriers.Members(&api.View{Members: []api.Member{{Name: "n2"}}})
		if err := client.Call(t.Context(), http.MethodPost, PathOrders, nil, nil); err != nil {
			t.Fatal(err)
		}
		couriers.Members(&api.View{})
		running.Wait()
	}
	if dials.Load() != 2 {
		t.Errorf("two memberships have used %d connections", dials.Load())
	}
}
