package crmd

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// pathTickets answers a GET as soon as the node has the tickets of the parameter "revision", or newer ones.
const pathTickets = "/peer/v1/tickets"

// ticketCopies tracks the replication of the tickets. They bypass raft and no node can report them again, so a change
// that only the DC has is lost with it.
type ticketCopies struct {
	node   string
	snaps  *snapshots
	client func(node string) *ipc.Client
}

// awaitMajority returns when most members have a revision. Lost nodes count as members until they are fenced, because
// they may win the race. Without quorum it returns at once: the other partition's tickets take precedence anyway.
func (t ticketCopies) awaitMajority(ctx context.Context, revision int64) error {
	s := t.snaps.load()
	if revision == 0 || !s.status.View.Quorum.Quorate {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, dcWait)
	defer cancel()
	confirmations := make(chan string)
	hasCopy := map[string]bool{t.node: true} // false for a node that is being asked
	for ; s.status.View.Quorum.Quorate; s = t.snaps.load() {
		copies := 0
		for _, m := range s.status.View.Members {
			if has, isAsked := hasCopy[m.Name]; has {
				copies++
			} else if !isAsked {
				hasCopy[m.Name] = false
				go t.askMember(ctx, m.Name, revision, confirmations)
			}
		}
		if 2*copies > len(s.status.View.Members)+s.pendingFences {
			return nil
		}
		select {
		case node := <-confirmations:
			hasCopy[node] = true
		case <-s.next:
		case <-ctx.Done():
			return t.explainUnconfirmed(api.CodeTimeout, fmt.Sprintf("too few nodes confirmed it within %s", dcWait))
		case <-t.snaps.ended:
			return errStopping
		}
	}
	return t.explainUnconfirmed(api.CodeNoQuorum, "it lost quorum before the other nodes confirmed that")
}

func (t ticketCopies) explainUnconfirmed(code int, reason string) error {
	return ipc.Errorf(code, "%s has changed the status, but %s. A change of a ticket is lost if %[1]s fails now: "+
		"check `hcs status`, then repeat the command", t.node, reason)
}

// askMember retries until a node confirms the revision. An older version cannot, and is not waited for.
func (t ticketCopies) askMember(ctx context.Context, node string, revision int64, confirmations chan<- string) {
	path := fmt.Sprintf("%s?revision=%d", pathTickets, revision)
	for {
		if err := t.client(node).Call(ctx, http.MethodGet, path, nil, nil); err == nil || ipc.IsUnknownRoute(err) {
			break
		}
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
			return
		}
	}
	select {
	case confirmations <- node:
	case <-ctx.Done():
	}
}

// serveTicketRevision is the member's side of askMember.
func (s *snapshots) serveTicketRevision(w http.ResponseWriter, r *http.Request) {
	revision, err := strconv.ParseInt(r.URL.Query().Get("revision"), 10, 64)
	if err == nil {
		_, err = s.await(r.Context(), dcWait, func(now *snapshot) bool { return now.tickets >= revision })
	}
	finish(w, nil, err)
}
