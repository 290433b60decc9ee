package archive

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// ExchangeConfig says between whom incidents are exchanged.
type ExchangeConfig struct {
	Archive *Archive
	Node    string // this one
	// Client reaches the crmd of another node.
	Client func(node string) *ipc.Client
	// Received is told of an incident that another node has sent and that is new here.
	Received func(api.Incident) error
	// Spawn runs a task until it ends; its context ends with the daemon.
	Spawn func(task func(ctx context.Context))
}

// Exchange gives the incidents of this node to other members, and fetches those that this node has missed.
type Exchange struct {
	cfg ExchangeConfig

	mu        sync.Mutex
	followers map[string]*follower // the recipients
	sources   map[string]context.CancelFunc
	next      chan struct{} // closed when a follower has got something
}

// NewExchange makes an exchange without members.
func NewExchange(cfg ExchangeConfig) *Exchange {
	return &Exchange{cfg: cfg, followers: make(map[string]*follower), sources: make(map[string]context.CancelFunc),
		next: make(chan struct{})}
}

// Parcel holds incidents on their way to another node, with what the scheduler was given.
type Parcel struct {
	Incidents []api.Incident    `json:"incidents"`
	Inputs    map[string][]byte `json:"inputs,omitempty"`
}

// follower is what a member has not got yet.
type follower struct {
	wake    chan struct{} // capacity 1
	stop    context.CancelFunc
	inputs  map[string][]byte
	pending map[string]api.Incident
	sending bool
}

// maxPending bounds what waits for a member. A member that misses something fetches it when it joins again.
const maxPending = 256

// Share gives something to every recipient, soon.
func (x *Exchange) Share(p Parcel) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, f := range x.followers {
		f.add(p)
	}
}

func (f *follower) add(p Parcel) {
	if len(f.pending)+len(f.inputs) > maxPending {
		f.pending, f.inputs = nil, nil
	}
	for _, in := range p.Incidents {
		if f.pending == nil {
			f.pending = make(map[string]api.Incident)
		}
		if old, ok := f.pending[in.ID]; !ok || old.Seq < in.Seq {
			f.pending[in.ID] = in
		}
	}
	for name, data := range p.Inputs {
		if f.inputs == nil {
			f.inputs = make(map[string][]byte)
		}
		f.inputs[name] = data
	}
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// Members has incidents exchanged with every other member.
func (x *Exchange) Members(v *api.View) {
	others := slices.DeleteFunc(v.ListMemberNames(), func(name string) bool { return name == x.cfg.Node })
	x.SetPeers(others, others)
}

// SetPeers says who gets this node's incidents. A new source is asked once for the incidents that this node lacks.
func (x *Exchange) SetPeers(recipients, sources []string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for name, f := range x.followers {
		if !slices.Contains(recipients, name) {
			f.stop()
			delete(x.followers, name)
		}
	}
	for name, stop := range x.sources {
		if !slices.Contains(sources, name) {
			stop()
			delete(x.sources, name)
		}
	}
	close(x.next) // one that is gone is not waited for
	x.next = make(chan struct{})
	for _, name := range recipients {
		if x.followers[name] == nil {
			f := &follower{wake: make(chan struct{}, 1)}
			x.followers[name], f.stop = f, x.spawn(func(ctx context.Context) { x.follow(ctx, name, f) })
		}
	}
	for _, name := range sources {
		if x.sources[name] == nil {
			x.sources[name] = x.spawn(func(ctx context.Context) { x.fetchUntilAnswered(ctx, name) })
		}
	}
}

// spawn runs a task until the returned function is called, or the daemon ends.
func (x *Exchange) spawn(task func(ctx context.Context)) context.CancelFunc {
	own, stop := context.WithCancel(context.Background())
	x.cfg.Spawn(func(ctx context.Context) {
		defer context.AfterFunc(ctx, stop)()
		task(own)
	})
	return stop
}

// retryPause is the pause before a call is repeated.
const retryPause = 300 * time.Millisecond

func (x *Exchange) fetchUntilAnswered(ctx context.Context, node string) {
	for client := x.cfg.Client(node); x.fetch(ctx, client) != nil; {
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
			return
		}
	}
}

// follow sends a recipient this node's recent incidents, and then each change.
func (x *Exchange) follow(ctx context.Context, node string, f *follower) {
	client := x.cfg.Client(node)
	x.offer(f)
	for {
		var again <-chan time.Time
		if p, any := x.take(f); any {
			err := call(ctx, client, pathIncidents, p, nil)
			if x.sent(f, p, err); err != nil {
				again = time.After(retryPause)
			}
		}
		select {
		case <-f.wake:
		case <-again:
		case <-ctx.Done():
			return
		}
	}
}

// callTimeout bounds one call to another node.
const callTimeout = 5 * time.Second

func call(ctx context.Context, client *ipc.Client, path string, in, out any) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return client.Call(ctx, http.MethodPost, path, in, out)
}

// take is what the member has not got.
func (x *Exchange) take(f *follower) (Parcel, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	p := Parcel{Inputs: f.inputs}
	for _, in := range f.pending {
		p.Incidents = append(p.Incidents, in)
	}
	f.pending, f.inputs = nil, nil
	f.sending = len(p.Incidents)+len(p.Inputs) > 0
	return p, f.sending
}

// sent notes the outcome. What did not arrive is sent again.
func (x *Exchange) sent(f *follower, p Parcel, err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	f.sending = false
	if err != nil {
		f.add(p)
		<-f.wake // not before the pause
		return
	}
	close(x.next)
	x.next = make(chan struct{})
}

// copyWait bounds how long a fence waits until the recipients have the incident that explains it. It is a
// small part of the time that a fence takes, and a member that hangs must not delay the recovery.
const copyWait = 100 * time.Millisecond

// Settle waits until every recipient has what was recorded so far, but not for long.
func (x *Exchange) Settle(ctx context.Context) {
	limit := time.NewTimer(copyWait)
	defer limit.Stop()
	for {
		x.mu.Lock()
		busy, next := false, x.next
		for _, f := range x.followers {
			busy = busy || f.sending || len(f.pending) > 0
		}
		x.mu.Unlock()
		if !busy {
			return
		}
		select {
		case <-next:
		case <-limit.C:
			return
		case <-ctx.Done():
			return
		}
	}
}
