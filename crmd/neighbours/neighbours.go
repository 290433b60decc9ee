// Package neighbours hears what the crmds of the other nodes say of their hosts. When a node's heartbeats are missing, it asks
// that node's crmd whether it is there: this tells a host that stalls from one that is gone.
package neighbours

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/vitals/observer"
)

// Config says who this node is and whom it tells.
type Config struct {
	Node string
	ID   api.NodeID
	// Client reaches the crmd of another node.
	Client func(node string) *ipc.Client
	// Corosync reaches the corosyncd of this node, which measures the heartbeats.
	Corosync *ipc.Client
	// Name is that of a configured node, "" for others.
	Name func(api.NodeID) string
	// View is the one in force, nil before the first.
	View func() *api.View
	// Alarms is told of alarms of other nodes.
	Alarms func(raised, cleared []api.Alarm)
	// Heard is told whether the crmd of a node that was lost has answered.
	Heard func(incident.Heard)
	// Spawn runs a task until it ends; its context ends with the daemon.
	Spawn func(task func(ctx context.Context))
}

// Neighbours are the other nodes, as this one hears them.
type Neighbours struct {
	cfg      Config
	observer *observer.Observer
	began    time.Time
	pulse    pulse
	watched  atomic.Pointer[[]string] // nil for all nodes

	mu        sync.Mutex
	listeners map[string]context.CancelFunc // by node
	// expectedSince is when this node began to watch each node, or their last join. Silence counts from then at most.
	expectedSince map[string]time.Time
}

// New makes neighbours that nobody listens to yet. Use gives them the observer, which needs their Heartbeats.
func New(cfg Config) *Neighbours {
	return &Neighbours{cfg: cfg, began: time.Now(), listeners: make(map[string]context.CancelFunc),
		expectedSince: make(map[string]time.Time)}
}

// Use says who collects what the neighbours say.
func (n *Neighbours) Use(o *observer.Observer) { n.observer = o }

// Paths between crmds.
const (
	pathWords = "/peer/v1/vitals" // GET a stream of api.Word
	pathHere  = "/peer/v1/here"   // GET presence
)

// Handle tells the other nodes of this one.
func (n *Neighbours) Handle(mux *http.ServeMux) {
	mux.HandleFunc("GET "+pathWords, func(w http.ResponseWriter, r *http.Request) {
		stream := ipc.NewStream(w)
		// The end of the stream is the other node's affair.
		_ = n.observer.Tell(r.Context(), func(word api.Word) error { return stream.Send(word) })
	})
	mux.HandleFunc("GET "+pathHere, func(w http.ResponseWriter, r *http.Request) {
		ipc.Reply(w, presence{time.Since(n.began).Milliseconds()})
	})
}
