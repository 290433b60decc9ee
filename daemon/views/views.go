// Package views follows the views of this node's corosyncd for another daemon, and says when the last one may be over:
// nothing that other nodes might do as well may happen then.
package views

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/standstill"
)

// Config is what a follower is made with.
type Config struct {
	Corosync *ipc.Client
	// Hold tells corosyncd that resources may run here: as long as it is followed, it does not say goodbye to the other
	// nodes unless it is told to leave.
	Hold bool
	// Token is in force until the first view comes, which has its own.
	Token time.Duration
	// Queue leads to the daemon's loop, which calls Adopt for each new view in force. old is nil for the first.
	Queue *loop.Queue
	Adopt func(now time.Time, old, v *api.View)
	// Links, if set, is kept informed of the state of the cluster links.
	Links *mesh.Links
	// Pause says in the log what the daemon does not do while its view is stale: "nothing is fenced".
	Pause string
	Log   *slog.Logger
}

// Follower has the view that is in force.
//
// A view is in force for a token after corosyncd's last word, because the other nodes wait that long for this one. Then it
// is stale, and so is every view after a time in which this process did not run, until corosyncd has confirmed
// the latest one.
type Follower struct {
	cfg   Config
	still *standstill.Watch
	view  atomic.Pointer[api.View]
	state atomic.Pointer[string]

	// mu keeps views in order on their way to the loop, which never takes it.
	mu       sync.Mutex
	received *api.View // the latest, as corosyncd has sent it
}

// Connected is the State of a follower that receives views.
const Connected = "ok"

// New makes a follower; Run starts it.
func New(cfg Config) *Follower {
	f := &Follower{cfg: cfg, still: standstill.New(cfg.Token)}
	none := "corosyncd has not sent a view yet"
	f.state.Store(&none)
	return f
}

// Load is the view in force, nil before the first.
func (f *Follower) Load() *api.View { return f.view.Load() }

// State is Connected, or says why no views come.
func (f *Follower) State() string { return *f.state.Load() }

// Stopped reports whether the view may be over. It is up to date at any moment, also before the loop has seen it.
func (f *Follower) Stopped() bool { return f.still.Stopped() }

// Doubt makes the view stale when it may be over. The loop calls it before everything else that it does: what has
// waited in its queue may be from before.
func (f *Follower) Doubt(now time.Time) {
	v := f.view.Load()
	if v == nil || v.Stale || !f.still.Stopped() {
		return
	}
	f.adopt(now, *v)
}

// adopt makes a view the one in force. Only the loop calls it.
func (f *Follower) adopt(now time.Time, v api.View) {
	v.Stale = v.Stale || f.still.Stopped()
	f.cfg.Adopt(now, f.view.Swap(&v), &v)
}

// retry is the pause between two attempts to reach corosyncd. A corosyncd that restarts is back within a token, and a view that
// comes late delays a fence.
const retry = 20 * time.Millisecond

// Run follows corosyncd until ctx ends.
func (f *Follower) Run(ctx context.Context) {
	var watch sync.WaitGroup
	defer watch.Wait()
	watch.Go(func() { f.still.Run(ctx, standstill.Hooks{Noticed: f.noticed, Renew: f.renew, Resumed: f.resume}) })
	if f.cfg.Links != nil {
		watch.Go(func() { f.followLinks(ctx) })
	}
	path := api.PathViews
	if f.cfg.Hold {
		path += "?hold=1"
	}
	for ctx.Err() == nil {
		err := ipc.WatchAlive(ctx, f.cfg.Corosync, path, f.still.Heard, f.receive)
		if errors.Is(err, io.EOF) {
			err = errors.New("corosyncd closed the connection")
		}
		if ctx.Err() == nil {
			f.become(err.Error())
		}
		select {
		case <-time.After(retry):
		case <-ctx.Done():
		}
	}
}

// become notes whether views come.
func (f *Follower) become(state string) {
	if old := *f.state.Swap(&state); old == state {
		return
	}
	if state == Connected {
		f.cfg.Log.Info("connected to corosyncd")
	} else {
		f.cfg.Log.Warn("corosyncd sends no membership views; the last one stays valid for one token timeout",
			"err", state)
	}
}

// receive takes a view of the stream.
func (f *Follower) receive(v api.View) error {
	f.become(Connected)
	f.still.Limit(time.Duration(v.Token) * time.Millisecond)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.received = &v
	return f.pass(v)
}

// pass has the loop adopt a view. The caller holds mu.
func (f *Follower) pass(v api.View) error {
	v.Stale = v.Stale || f.still.Stopped() // it may be from before, also when it has been confirmed until the loop comes to it
	return f.cfg.Queue.Post(func(now time.Time) { f.adopt(now, v) })
}

func (f *Follower) noticed(gap time.Duration, silent bool) {
	what := "this process stalled"
	if silent {
		what = "corosyncd was silent for longer than the token timeout"
	}
	f.cfg.Log.Warn(what+", so the other nodes may have declared this one lost; until corosyncd confirms the view, "+
		f.cfg.Pause, "for", gap.Round(time.Millisecond))
	_ = f.cfg.Queue.Post(func(time.Time) {}) // the loop calls Doubt first; fails only at the end
}

// renew asks corosyncd for its view. The stream has to have come to the same one: what was sent before a standstill may
// still wait to be read.
func (f *Follower) renew(ctx context.Context) bool {
	var st api.CorosyncStatus
	if err := f.cfg.Corosync.Call(ctx, "GET", api.PathCorosyncStatus, nil, &st); err != nil || st.View.Stale {
		return false
	}
	f.still.Heard()
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.received != nil && reflect.DeepEqual(*f.received, st.View)
}

// resume puts the confirmed view in force.
func (f *Follower) resume() {
	f.mu.Lock()
	defer f.mu.Unlock()
	_ = f.pass(*f.received) // fails only at the end
}
