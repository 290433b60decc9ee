package crmd

import (
	"context"
	"net/http"
	"net/url"
	"sync"

	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// pathShutdownAck answers a GET as soon as the node's status shows the clean shutdown of the parameter "node".
const pathShutdownAck = "/peer/v1/shutdown-ack"

// awaitShutdownAcks returns when every other member has applied the status that shows this DC's shutdown, has failed
// to answer, or has timed out. A member stops mirroring when it becomes the DC, and would fence a node whose shutdown
// it has missed.
func (s *snapshots) awaitShutdownAcks(ctx context.Context, client func(node string) *ipc.Client) {
	now := s.load()
	if !now.leads {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var calls sync.WaitGroup
	for _, m := range now.status.View.Members {
		if m.Name != now.dc {
			calls.Go(func() {
				ctx, cancel := s.whileMember(ctx, m.Name)
				defer cancel()
				_ = client(m.Name).Call(ctx, http.MethodGet, pathShutdownAck+"?node="+url.QueryEscape(now.dc), nil, nil)
			})
		}
	}
	calls.Wait()
}

// serveShutdownAck is the member's side of awaitShutdownAcks.
func (s *snapshots) serveShutdownAck(w http.ResponseWriter, r *http.Request) {
	node := status.Node{Name: r.URL.Query().Get("node")}
	_, err := s.await(r.Context(), callTimeout, func(now *snapshot) bool {
		return status.Find(now.doc.Child("status"), node).Get("expected") == status.Down.Expected
	})
	finish(w, nil, err)
}
