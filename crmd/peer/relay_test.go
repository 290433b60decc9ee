package peer

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/mesh"
)

func TestRelayClient_SendsManyCallsAtOnceOnOneConnection(t *testing.T) {
	const calls = 1000
	c := newCluster(t)
	var arrived, done sync.WaitGroup
	var sources sync.Map
	arrived.Add(calls)
	c.handler = http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		sources.Store(mesh.Peer(r.Context())+" "+r.RemoteAddr, true)
		arrived.Done()
		arrived.Wait()
	})
	n1 := c.start("n1")
	c.start("n2")
	for range calls {
		done.Go(func() {
			if err := n1.RelayClient("n2").Call(t.Context(), http.MethodGet, "/", nil, nil); err != nil {
				t.Error(err)
				arrived.Done()
			}
		})
	}
	done.Wait()
	var found []string
	for source := range sources.Range {
		found = append(found, source.(string))
	}
	if len(found) != 1 || !strings.HasPrefix(found[0], "n1 ") {
		t.Errorf("the calls came from %v", found)
	}
}
