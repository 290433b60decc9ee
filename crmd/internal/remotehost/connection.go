package remotehost

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/remotelink"
)

const (
	// minDialTimeout leaves time for a TLS handshake whatever the token. A link that is silent for longer is replaced.
	minDialTimeout = 2 * time.Second
	// maxRetryPause makes the start of a guest's connection follow the start of its daemon closely.
	maxRetryPause = 50 * time.Millisecond
	// renewalInterval is the time between two checks of a remote node's certificate.
	renewalInterval = 24 * time.Hour
)

type locator func(ctx context.Context, address string) (remotelink.Endpoint, error)

// connection keeps a link to one remote node open.
type connection struct {
	cfg           *Config
	locate        locator
	node, address string
	stopped       context.Context
	stop          context.CancelFunc

	mu      sync.Mutex
	link    *remotelink.Link // nil while it is being restored
	changed chan struct{}    // closed when link changes
	heard   time.Time        // zero until the start has succeeded
	err     error            // why there is no link
}

func newConnection(cfg *Config, locate locator, node, address string, isStarted bool) *connection {
	c := &connection{cfg: cfg, locate: locate, node: node, address: address, changed: make(chan struct{}),
		err: errors.New(address + " does not answer")}
	c.stopped, c.stop = context.WithCancel(context.Background())
	if isStarted {
		c.heard = time.Now()
	}
	return c
}

// silence is the time since the node has last answered.
func (c *connection) silence() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.heard.IsZero() {
		return 0
	}
	return time.Since(c.heard)
}

func (c *connection) markHeard() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.heard = time.Now()
}

func (c *connection) setLink(link *remotelink.Link, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.link, c.err = link, err
	close(c.changed)
	c.changed = make(chan struct{})
}

func (c *connection) awaitLink(ctx context.Context) (*remotelink.Link, error) {
	for {
		c.mu.Lock()
		link, changed, err := c.link, c.changed, c.err
		c.mu.Unlock()
		if link != nil {
			return link, nil
		}
		select {
		case <-changed:
			continue
		case <-ctx.Done():
		case <-c.stopped.Done():
		}
		return nil, fmt.Errorf("cannot connect to %s: %w", c.node, err)
	}
}

// announceStop lets a daemon that is shutting down exit. A node that does not answer delays nothing.
func (c *connection) announceStop(ctx context.Context) {
	if c.silence() >= c.cfg.Token()/2 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, c.cfg.Token())
	defer cancel()
	if link, err := c.awaitLink(ctx); err == nil {
		_ = link.Client.Call(ctx, http.MethodPost, remotelink.PathDisconnect, nil,
			nil) // the daemon also sees the link end
	}
}

// run dials again whenever the link ends, until the connection is stopped or ctx ends.
func (c *connection) run(ctx context.Context) {
	defer context.AfterFunc(ctx, c.stop)()
	for ctx = c.stopped; ctx.Err() == nil; {
		token := c.cfg.Token()
		link, err := c.dial(ctx, token)
		if err == nil {
			c.markHeard()
			c.setLink(link, nil)
			c.use(ctx, link)
			err = errors.New("the link was lost")
		}
		c.setLink(nil, err)
		pause := min(token/5, maxRetryPause)
		if c.silence() > 2*token {
			pause = token / 2
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
}

func (c *connection) dial(ctx context.Context, token time.Duration) (*remotelink.Link, error) {
	to, err := c.locate(ctx, c.address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, max(token, minDialTimeout))
	defer cancel()
	return remotelink.Dial(ctx, c.cfg.Identity(), c.node, to, token/5)
}

// use serves a link, and sends five heartbeats in each token. One answer may be outstanding.
func (c *connection) use(ctx context.Context, link *remotelink.Link) {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer link.Close()
	defer context.AfterFunc(ctx, link.Close)()
	tasks.Go(func() { link.Serve(ctx, c.cfg.Handler(c.node), c.cfg.Log) })
	// TCP's backoff may keep a link silent long after the network is back.
	timeout := time.AfterFunc(time.Hour, link.Close)
	defer timeout.Stop()
	pause := time.NewTimer(0)
	for renewAt := time.Now(); ; {
		token := c.cfg.Token()
		timeout.Reset(max(token, minDialTimeout))
		if link.Ping() != nil {
			return
		}
		timeout.Stop()
		c.markHeard()
		if now := time.Now(); !now.Before(renewAt) && pki.IsRenewalDue(link.Peer, c.cfg.Identity().Now()) {
			renewAt = now.Add(renewalInterval)
			tasks.Go(func() { c.renewCertificate(ctx, link) })
		}
		pause.Reset(token / 5)
		select {
		case <-pause.C:
		case <-link.Closed():
			return
		}
	}
}

func (c *connection) renewCertificate(ctx context.Context, link *remotelink.Link) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var request string
	var signed pki.Signed
	err := link.Client.Call(ctx, http.MethodGet, remotelink.PathCertificate, nil, &request)
	if err == nil {
		signed, err = c.cfg.Sign(c.node, []byte(request))
	}
	if err == nil {
		err = link.Client.Call(ctx, http.MethodPut, remotelink.PathCertificate, signed, nil)
	}
	if err != nil {
		c.cfg.Log.Warn("cannot renew the certificate of a remote node", "node", c.node,
			"ends", link.Peer.NotAfter.Format(time.DateOnly), "err", err)
		return
	}
	c.cfg.Log.Info("renewed the certificate of a remote node", "node", c.node)
}
