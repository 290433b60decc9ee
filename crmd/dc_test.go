package crmd

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/store"
)

// A machine that stands still and then loses its power neither answers nor closes a connection. Commands waited for it for ever.
func TestChange_DoesNotWaitForADCThatIsLost(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.up()
	n1, n2 := c.node("n1"), c.node("n2")
	c.until("n2 passes changes on to n1", func() bool { return n2.status().DC == "n1" })
	for _, n := range c.nodes {
		n.mu.Lock()
		n.refuse = true // n1 stays as it is, with its connections open
		n.mu.Unlock()
	}
	goOn := make(chan struct{})
	defer close(goOn)
	n1.d.calls.Enqueue(func(time.Time) { <-goOn })

	answer := make(chan error, 1)
	go func() {
		_, err := n2.cib(api.CIBRequest{Op: "create", Section: "resources", Client: "test", Input: `<primitive id="d1" class="ocf" provider="test" type="Journal"/>`})
		answer <- err
	}()
	c.until("n1 has the request", func() bool {
		n1.d.once.mu.Lock()
		defer n1.d.once.mu.Unlock()
		return len(n1.d.once.open) > 0
	})
	c.views("n2", "n3")
	c.until("the command has an answer", func() bool { return len(answer) > 0 })
	if err := <-answer; err != nil { // on a busy machine raft may have no leader yet
		t.Logf("the answer: %v", err)
	} else if _, err := n2.cib(api.CIBRequest{Op: "query", Local: true, XPath: "//primitive[@id='d1']"}); err != nil {
		t.Errorf("the change was acknowledged, and is not there: %v", err)
	}
}

func TestRunOnDC_WaitsForTheElectionAfterAPause(t *testing.T) {
	for _, c := range []struct {
		election time.Duration
		query    string
		succeeds bool
	}{{dcWait / 2, "", true}, {2 * dcWait, "", false}, {2 * dcWait, api.CIBParamWait + "=50000", true}} {
		synctest.Test(t, func(t *testing.T) {
			dc, resumed := toDC{snaps: new(snapshots)}, time.Now().Add(2*dcWait)
			dc.snaps.latest.Store(&snapshot{dc: "n1", leads: true})
			request := httptest.NewRequest(http.MethodPost, "/?"+c.query, nil)
			_, err := runOnDC(dc, request, nil, func(context.Context) (noReply, error) {
				if <-time.After(time.Until(resumed)); time.Since(resumed) < c.election {
					return noReply{}, &store.NotLeader{}
				}
				return noReply{}, nil
			})
			if (err == nil) != c.succeeds {
				t.Errorf("%+v: %v", c, err)
			}
		})
	}
}
