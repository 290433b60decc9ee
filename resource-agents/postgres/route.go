package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// Servers reach each other by node name. If that fails while one cluster link is down, they fall back to the node's
// address on a link that is up. Probes always use the name, as clients do.

// routeTimeout bounds the query of the links, and the test of a name. A failover may be waiting for both.
const routeTimeout = 500 * time.Millisecond

// routes chooses each node's address once per action. It is safe for concurrent use, and nil uses only names.
type routes struct {
	// listFallbacks returns, by node, the result of selectFallbacks.
	listFallbacks func() map[string]string
	dial          func(ctx context.Context, host string) error

	mu     sync.Mutex
	chosen map[string]string
}

func newRoutes(dial func(context.Context, string) error) *routes {
	return &routes{listFallbacks: sync.OnceValue(queryFallbacks), dial: dial, chosen: map[string]string{}}
}

// findFallback returns the address to use instead of a node's name, or "".
func (r *routes) findFallback(node string) string {
	if r == nil || r.listFallbacks()[node] == "" {
		return ""
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, isChosen := r.chosen[node]; !isChosen {
		ctx, cancel := context.WithTimeout(context.Background(), routeTimeout)
		defer cancel()
		r.chosen[node] = ""
		if err := r.dial(ctx, node); err != nil && !errors.Is(err, syscall.ECONNREFUSED) {
			r.chosen[node] = r.listFallbacks()[node]
		}
	}
	return r.chosen[node]
}

// findHost returns the name or address by which replication reaches a node.
func (r *routes) findHost(node string) string { return cmp.Or(r.findFallback(node), node) }

// queryFallbacks finds none without corosyncd, as on a remote node or under Pacemaker.
func queryFallbacks() map[string]string {
	ctx, cancel := context.WithTimeout(context.Background(), routeTimeout)
	defer cancel()
	corosync := ipc.NewClient(paths.FromEnv().Socket("corosyncd"))
	var links []api.LinkStatus
	var status api.CorosyncStatus
	if corosync.Call(ctx, http.MethodGet, api.PathLinks, nil, &links) != nil ||
		!slices.ContainsFunc(links, func(l api.LinkStatus) bool { return !l.Connected }) ||
		corosync.Call(ctx, http.MethodGet, api.PathCorosyncStatus, nil, &status) != nil {
		return nil
	}
	return selectFallbacks(status.View.Members, links)
}

// selectFallbacks returns the address on the best link that is up, for each member to which another link is down.
func selectFallbacks(members []api.Member, links []api.LinkStatus) map[string]string {
	best, hasFailedLink := map[api.NodeID]api.LinkStatus{}, map[api.NodeID]bool{}
	for _, l := range links {
		if other, hasOther := best[l.Node]; !l.Connected {
			hasFailedLink[l.Node] = true
		} else if !hasOther || l.Priority > other.Priority {
			best[l.Node] = l
		}
	}
	fallbacks := map[string]string{}
	for _, m := range members {
		if l, isHeard := best[m.ID]; isHeard && hasFailedLink[m.ID] {
			fallbacks[m.Name] = l.Remote
		}
	}
	return fallbacks
}

// updateConninfo reconnects a replica to its source after a change of the route or a parameter, a restart by hand, or
// a stall. It returns the fallback address that is then in use.
//
// A connection is given up only for one that works. Its WAL sender keeps the replica in the synchronous quorum,
// and so eligible to replace a primary that has lost its network.
func (x postgreSQL) updateConninfo(ctx context.Context, f facts) (fallback string, err error) {
	conninfo := x.programs().primaryConninfo(f.source)
	old, next := readConninfoValue(f.conninfo, "hostaddr"), readConninfoValue(conninfo, "hostaddr")
	if conninfo == f.conninfo {
		return old, x.replaceDeadStream(ctx, f)
	}
	if next != old {
		host := cmp.Or(next, f.source)
		if err := x.releaseSlot(ctx, f.source); err != nil && (f.streaming || next != "") {
			return old, fmt.Errorf("cannot replicate through %s: %s", host, connectionCause(err))
		}
		x.call.Logf("switched the replication from %s to the address %s", f.source, host)
	} else if f.streaming {
		if err := x.checkReplicationLogin(ctx, f.source); err != nil {
			return old, fmt.Errorf("keeps its old connection settings, because the new ones fail: %s",
				connectionCause(err))
		}
	}
	return next, x.receive(ctx, f.source)
}

func (x postgreSQL) checkReplicationLogin(ctx context.Context, node string) error {
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	_, err := x.programs().remote(ctx, node, replicationConnection, "IDENTIFY_SYSTEM")
	return err
}

// releaseSlot terminates this replica's WAL sender on its source, if a new connection could replace it.
func (x postgreSQL) releaseSlot(ctx context.Context, source string) error {
	ctx, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	if err := x.checkReplicationLogin(ctx, source); err != nil {
		return err
	}
	_, err := x.programs().remote(ctx, source, "dbname=postgres", formatTerminateSender(x.node))
	return err
}
