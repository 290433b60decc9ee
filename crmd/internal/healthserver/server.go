// Package healthserver answers the HTTP health checks of load balancers, at a bounded cost to the rest of crmd.
package healthserver

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/internal/health"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/wakeup"
)

// Config connects a server with crmd.
type Config struct {
	Node string
	// Settings returns the address to listen on, or "", and the default resource. Both may change.
	Settings func() (address, resource string)
	// Doc returns the latest CIB, nil before the first one.
	Doc func() *cibxml.Element
	// Sample reads the current state in crmd's loop. It leaves out Policy and Probe.
	Sample func(ctx context.Context, t health.Target) (health.Facts, error)
	// Probe asks the local server of a database.
	Probe func(ctx context.Context, database string) api.DatabaseProbe
	// Spawn runs a function in a goroutine that crmd joins.
	Spawn func(func(context.Context))
	Log   *slog.Logger
}

// Server is the TCP listener for health checks.
type Server struct {
	cfg      Config
	probes   probes
	sampling chan struct{} // capacity 1: at most one request is in the queue of the loop
	policy   atomic.Pointer[cachedPolicy]
	listener atomic.Pointer[api.HealthCheckListener]
}

type cachedPolicy struct {
	view   *effective.Config
	policy health.Policy
}

const (
	// requestTimeout bounds each of reading a request, evaluating it, and writing the response.
	requestTimeout = 3 * time.Second
	maxHeaderBytes = 4 << 10
	// settingsInterval is how often the settings are read, and how often a failed listen is retried.
	settingsInterval = time.Second
)

// New makes a server; Run starts it.
func New(cfg Config) *Server {
	s := &Server{cfg: cfg, sampling: make(chan struct{}, 1), probes: probes{run: cfg.Probe, spawn: cfg.Spawn}}
	s.listener.Store(&api.HealthCheckListener{})
	return s
}

// Listener reports where the server listens, or why it cannot.
func (s *Server) Listener() api.HealthCheckListener { return *s.listener.Load() }

// Run follows the settings until ctx ends. If it cannot listen, crmd runs without health checks.
func (s *Server) Run(ctx context.Context) {
	stop := func() {}
	defer func() { stop() }()
	tick := wakeup.NewTicker(settingsInterval)
	defer tick.Stop()
	for {
		address, _ := s.cfg.Settings()
		if was := s.Listener(); address != was.Address || was.Error != "" {
			stop()
			var err error
			now := api.HealthCheckListener{Address: address}
			if stop, err = s.listen(ctx, address); err != nil {
				if now.Error = err.Error(); now != was {
					s.cfg.Log.Error("cannot listen for health checks; retrying", "address", address, "err", err)
				}
			}
			s.listener.Store(&now)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// listen serves on an address until stop is called.
func (s *Server) listen(ctx context.Context, address string) (stop func(), err error) {
	if address == "" {
		return func() {}, nil
	}
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", address)
	if err != nil {
		return func() {}, err
	}
	server := &http.Server{Handler: s, ReadTimeout: requestTimeout, WriteTimeout: 2 * requestTimeout,
		MaxHeaderBytes: maxHeaderBytes, DisableGeneralOptionsHandler: true,
		BaseContext: func(net.Listener) context.Context { return ctx },
		ErrorLog:    slog.NewLogLogger(s.cfg.Log.Handler(), slog.LevelDebug)}
	server.SetKeepAlivesEnabled(false) // so that the rate of connections bounds the rate of requests
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(&limitedListener{Listener: l}) // it retries temporary errors, and ends when it is closed
	}()
	s.cfg.Log.Info("listening for health checks", "address", address)
	return func() { server.Close(); <-done }, nil
}

// ServeHTTP answers one health check.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// A client that half-closes its connection still waits for the response, so that must not cancel the work.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), requestTimeout)
	defer cancel()
	status := http.StatusOK
	body, refusal := s.answer(ctx, r)
	if refusal != nil {
		status, body = refusal.Status, api.HealthCheck{Node: s.cfg.Node, Reason: refusal.Reason}
	} else if body.Reason != "" {
		status = http.StatusServiceUnavailable
	}
	w.Header().Set("Allow", "GET, HEAD, OPTIONS")
	w.Header().Set("Cache-Control", "no-store")
	if r.Method == http.MethodOptions {
		w.WriteHeader(status)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client is gone
}

func (s *Server) answer(ctx context.Context, r *http.Request) (out api.HealthCheck, refusal *health.Refusal) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead && r.Method != http.MethodOptions {
		return out, &health.Refusal{Status: http.StatusMethodNotAllowed, Reason: "use GET, HEAD or OPTIONS"}
	}
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return out, &health.Refusal{Status: http.StatusBadRequest, Reason: "invalid query: " + err.Error()}
	}
	request, refusal := health.ParseRequest(r.URL.Path, query)
	if refusal != nil {
		return out, refusal
	}
	if request.Check == health.Liveness {
		_, refusal = s.sample(ctx, health.Target{})
		return api.HealthCheck{Node: s.cfg.Node}, refusal
	}
	target, refusal := s.findTarget(request)
	if refusal != nil {
		return out, refusal
	}
	facts, refusal := s.sample(ctx, target)
	if refusal == nil && target.Database != "" && s.probes.refresh(ctx, target.Database, facts) {
		facts, refusal = s.sample(ctx, target) // the role may have changed during the wait
	}
	if refusal != nil {
		return out, refusal
	}
	config := s.readConfig(facts.Doc)
	facts.Config, facts.Policy, facts.Probe = config.view, config.policy, s.probes.latest(target.Database, facts)
	return health.Answer(time.Now(), request, target, facts), nil
}

func (s *Server) findTarget(r health.Request) (health.Target, *health.Refusal) {
	doc := s.cfg.Doc()
	if doc == nil {
		return health.Target{}, &health.Refusal{Status: http.StatusServiceUnavailable,
			Reason: "this node has no configuration yet"}
	}
	if r.Resource == "" {
		_, r.Resource = s.cfg.Settings()
	}
	target, refusal := health.FindTarget(s.readConfig(doc).view, r.Resource)
	if refusal == nil {
		refusal = target.Validate(r)
	}
	return target, refusal
}

// sample reads the state for each request, since a cached one could pass after another node has taken over.
func (s *Server) sample(ctx context.Context, t health.Target) (health.Facts, *health.Refusal) {
	select {
	case s.sampling <- struct{}{}:
		facts, err := s.cfg.Sample(ctx, t)
		<-s.sampling
		if err == nil {
			return facts, nil
		}
	case <-ctx.Done():
	}
	return health.Facts{}, &health.Refusal{Status: http.StatusServiceUnavailable, Reason: "crmd is not responding"}
}

// readConfig evaluates a configuration once, and again when a date rule changes its result.
func (s *Server) readConfig(doc *cibxml.Element) *cachedPolicy {
	now, cached := time.Now(), cmp.Or(s.policy.Load(), &cachedPolicy{})
	if view := cached.view.Refresh(doc, now); view != cached.view {
		cached = &cachedPolicy{view, health.PolicyOf(doc, now)}
		s.policy.Store(cached)
	}
	return cached
}
