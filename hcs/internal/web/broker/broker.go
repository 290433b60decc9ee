// Package broker is the privileged half of the web interface: it checks secrets, and runs hcs as their owners.
//
// The web server is not trusted. It cannot name a user or a command line, only present a secret with a task.
package broker

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/logins"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

// Runner performs a task with the rights of an account, and returns its JSON document.
type Runner func(ctx context.Context, account Account, task protocol.Task) (json.RawMessage, error)

// Config is what a broker is made with.
type Config struct {
	Dirs   paths.Dirs
	Logins *logins.Store
	Run    Runner
	// Lookup returns the current account behind a login, or an error if that may no longer use the cluster.
	Lookup func(protocol.Login) (Account, error)
	Log    *slog.Logger
}

// Broker serves the web server and the "hcs web" commands.
type Broker struct {
	cfg     Config
	site    atomic.Pointer[protocol.Site]
	monitor *monitor
	cache   cache
	actions chan struct{} // semaphore

	exchangeDue chan struct{}
	unreached   atomic.Pointer[[]string]
}

const (
	maxActions = 4
	// actionTimeout exceeds the time for which any of the commands waits by itself.
	actionTimeout = 25 * time.Minute
	// pulseTimeout is how long a request for a pulse waits for a change.
	pulseTimeout = 2 * time.Second
	maxRequest   = 16 << 20
)

// New makes a broker.
func New(cfg Config) *Broker {
	b := &Broker{cfg: cfg, monitor: newMonitor(cfg.Dirs), actions: make(chan struct{}, maxActions),
		cache: cache{entries: map[cacheKey]*cacheEntry{}, running: make(chan struct{}, maxQueries)}}
	b.exchangeDue = make(chan struct{}, 1)
	b.site.Store(&protocol.Site{})
	b.unreached.Store(new([]string))
	return b
}

// SetSite changes what the broker says about this node's web interface.
func (b *Broker) SetSite(site protocol.Site) {
	if b.site.Swap(&site).Settings != site.Settings {
		b.scheduleExchange()
	}
}

// FollowViews passes corosyncd's membership to the pages until ctx ends.
func (b *Broker) FollowViews(ctx context.Context) { b.monitor.followViews(ctx) }

// ExpireCache drops the documents that are too old to be served.
func (b *Broker) ExpireCache() { b.cache.expire(time.Now()) }

// Handler serves the web server. Commands run until ctx ends, even if their browser has left.
func (b *Broker) Handler(ctx context.Context) http.Handler {
	mux := http.NewServeMux()
	handle(mux, protocol.PathRedeem, b.redeem)
	handle(mux, protocol.PathIdentify, b.identify)
	handle(mux, protocol.PathLogout, b.logout)
	handle(mux, protocol.PathPulse, b.awaitPulse)
	handle(mux, protocol.PathTask, func(request context.Context, req protocol.Request) (json.RawMessage, error) {
		return b.perform(ctx, request, req)
	})
	return mux
}

func handle[T any](mux *http.ServeMux, path string, serve func(context.Context, protocol.Request) (T, error)) {
	mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		var req protocol.Request
		r.Body = http.MaxBytesReader(w, r.Body, maxRequest)
		if err := ipc.Read(r, &req); err != nil {
			ipc.Fail(w, err)
			return
		}
		reply, err := serve(r.Context(), req)
		finish(w, reply, err)
	})
}

func finish[T any](w http.ResponseWriter, reply T, err error) {
	if err != nil {
		ipc.Fail(w, err)
		return
	}
	ipc.Reply(w, reply)
}

func (b *Broker) authenticate(secret string) (protocol.Login, Account, error) {
	login, err := b.cfg.Logins.Find(time.Now(), secret)
	if err != nil {
		return login, Account{}, err
	}
	account, err := b.cfg.Lookup(login)
	return login, account, err
}

// describeHandover has tickets for a session only: a script sends its token to any node by itself.
func (b *Broker) describeHandover(login protocol.Login, secret string) protocol.Handover {
	site := b.site.Load()
	h := protocol.Handover{Node: site.Node, URL: site.URL, Peers: slices.Clone(site.Peers)}
	for i, peer := range h.Peers {
		h.Peers[i].Unreached = slices.Contains(*b.unreached.Load(), peer.Node)
		if login.Kind == protocol.Session {
			h.Peers[i].Ticket = logins.SealTicket(login.ID, secret, peer.Node)
		}
	}
	return h
}

func (b *Broker) redeem(ctx context.Context, req protocol.Request) (entry protocol.Entry, err error) {
	if logins.IsTicket(req.Secret) {
		entry.Grant, err = b.cfg.Logins.RedeemTicket(time.Now(), req.Secret, b.site.Load().Node)
	} else if entry.Grant, err = b.cfg.Logins.Redeem(time.Now(), req.Secret); err == nil {
		b.publishLogins(ctx)
	}
	if err != nil {
		return entry, err
	}
	b.cfg.Log.Info("logged in", "user", entry.User, "login", entry.ID, "read_only", entry.ReadOnly)
	entry.Handover = b.describeHandover(entry.Login, entry.Secret)
	return entry, nil
}

func (b *Broker) identify(_ context.Context, req protocol.Request) (protocol.Identity, error) {
	login, _, err := b.authenticate(req.Secret)
	if err != nil {
		return protocol.Identity{}, err
	}
	return protocol.Identity{Login: login, Site: *b.site.Load(), Pulse: b.monitor.read(pollInterval),
		Handover: b.describeHandover(login, req.Secret)}, nil
}

func (b *Broker) logout(ctx context.Context, req protocol.Request) ([]protocol.Login, error) {
	login, err := b.cfg.Logins.Find(time.Now(), req.Secret)
	if err != nil {
		return nil, err
	}
	b.cfg.Log.Info("logged out", "user", login.User, "login", login.ID)
	defer b.publishLogins(ctx)
	return b.cfg.Logins.Revoke(time.Now(), func(l protocol.Login) bool { return l.ID == login.ID })
}

func (b *Broker) awaitPulse(ctx context.Context, req protocol.Request) (protocol.Pulse, error) {
	if _, _, err := b.authenticate(req.Secret); err != nil {
		return protocol.Pulse{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, pulseTimeout)
	defer cancel()
	return b.monitor.await(ctx, req.After), nil
}

func (b *Broker) perform(ctx, request context.Context, req protocol.Request) (json.RawMessage, error) {
	login, account, err := b.authenticate(req.Secret)
	if err != nil {
		return nil, err
	}
	if q := req.Task.Query; q != nil {
		pulse := b.monitor.read(pollInterval)
		if pulse.Down { // hcs would wait for half a minute
			return nil, ipc.Errorf(api.CodeNotConnected, "%s", pulse.Stale)
		}
		return b.cache.get(request, account, *q, pulse, func() (json.RawMessage, error) {
			ctx, cancel := context.WithTimeout(ctx, queryTimeout)
			defer cancel()
			return b.cfg.Run(ctx, account, protocol.Task{Query: q}) // never the rest of the task
		})
	}
	if login.ReadOnly { // a plan counts too: it runs agents with the parameters that it is given
		return nil, ipc.Errorf(api.CodePermission, "Permission denied: this login is read-only")
	}
	select {
	case b.actions <- struct{}{}:
		defer func() { <-b.actions }()
	default:
		return nil, ipc.Errorf(api.CodeNotConnected, "cannot start the action: %d others are running; retry later",
			maxActions)
	}
	if req.Task.Run != nil { // this node may have missed a revocation
		b.exchangeLogins(ctx)
		if _, _, err := b.authenticate(req.Secret); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, actionTimeout)
	defer cancel()
	reply, err := b.cfg.Run(ctx, account, req.Task)
	if a := req.Task.Run; a != nil {
		b.cfg.Log.Info("ran an action", "user", login.User, "login", login.ID, "verb", a.Verb, "resource", a.Resource,
			"node", a.Node, "ok", err == nil)
		b.cache.clear()
		b.monitor.read(0)
	}
	return reply, err
}
