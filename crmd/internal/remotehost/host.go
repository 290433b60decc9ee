// Package remotehost hosts the connections to remote nodes on a cluster node: it carries out the operations of
// ocf:pacemaker:remote, and sends the heartbeats. It decides nothing: it tells the DC of a node that does not answer,
// and keeps trying until the connection is stopped.
package remotehost

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
	"github.com/holdfast-ha/holdfast/crmd/internal/remoteaddr"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/dial"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/remotelink"
)

// Config is what a Host needs.
type Config struct {
	// Dir has a file for each connection, so that a restart of crmd stops none. A boot must empty it.
	Dir      string
	Identity func() *pki.Identity
	// Sign renews the certificate of a remote node.
	Sign  func(node string, csrPEM []byte) (pki.Signed, error)
	Token func() time.Duration
	// Resolve returns the address to dial for a configured one.
	Resolve func(address string) string
	// Handler answers the calls of a remote node.
	Handler func(node string) http.Handler
	// Report tells the DC of the nodes that do not answer.
	Report func(context.Context, []api.RemoteSilence)
	// Spawn runs a task until it ends; its context ends with the daemon.
	Spawn func(func(context.Context))
	Log   *slog.Logger
}

// Host has this node's connections.
type Host struct {
	cfg      Config
	resolver dial.Resolver
	added    chan struct{} // capacity 1

	mu          sync.Mutex
	connections map[string]*connection
}

// freshAnswerWait keeps name servers out of the timeouts of probes and heartbeats.
const freshAnswerWait = 20 * time.Millisecond

// New returns a host without connections.
func New(cfg Config) *Host {
	return &Host{cfg: cfg, added: make(chan struct{}, 1), connections: make(map[string]*connection),
		resolver: dial.Resolver{LookUp: net.DefaultResolver.LookupNetIP, Spawn: cfg.Spawn, MaxWait: freshAnswerWait,
			KeepsDeleted: true}}
}

func (h *Host) locate(ctx context.Context, address string) (to remotelink.Endpoint, err error) {
	to.Address = h.cfg.Resolve(address)
	host, _, err := net.SplitHostPort(to.Address)
	if err == nil {
		to.IPs, err = h.resolver.Resolve(ctx, host)
	}
	return to, err
}

// Resume opens the connections that an earlier crmd has hosted. It must come before the first operation.
func (h *Host) Resume() {
	files, _ := os.ReadDir(h.cfg.Dir) // without the directory there were none
	for _, f := range files {
		node, err := url.PathUnescape(f.Name())
		if address, unread := os.ReadFile(h.path(node)); err == nil && unread == nil && f.Name()[0] != '.' {
			h.open(node, string(address), true)
		}
	}
}

// Drop forgets the connections, because this node has left the cluster.
func (h *Host) Drop() error { return os.RemoveAll(h.cfg.Dir) }

func (h *Host) path(node string) string { return filepath.Join(h.cfg.Dir, url.PathEscape(node)) }

func (h *Host) find(node string) *connection {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.connections[node]
}

func (h *Host) open(node, address string, isStarted bool) *connection {
	c := newConnection(&h.cfg, h.locate, node, address, isStarted)
	h.mu.Lock()
	h.connections[node] = c
	h.mu.Unlock()
	h.cfg.Spawn(c.run)
	select {
	case h.added <- struct{}{}:
	default:
	}
	return c
}

func (h *Host) close(node string) {
	h.mu.Lock()
	c := h.connections[node]
	delete(h.connections, node)
	h.mu.Unlock()
	if c != nil {
		c.stop()
	}
	if err := os.Remove(h.path(node)); err != nil && !errors.Is(err, os.ErrNotExist) {
		h.cfg.Log.Warn("cannot delete the record of a stopped connection", "node", node, "err", err)
	}
}

// Perform carries out an operation of a connection resource. A monitor only says whether this node hosts it.
func (h *Host) Perform(ctx context.Context, op opqueue.Op) opqueue.Outcome {
	switch op.Task {
	case "start", "migrate_from":
		return h.start(ctx, op)
	case "stop":
		if c := h.find(op.Rsc); c != nil {
			c.announceStop(ctx)
		}
		h.close(op.Rsc)
	case "monitor":
		if h.find(op.Rsc) == nil {
			return opqueue.Outcome{RC: lrm.RCNotRunning}
		}
	case "migrate_to", "reload", "reload-agent":
	default:
		return opqueue.Outcome{RC: lrm.RCUnimplemented}
	}
	return opqueue.Outcome{}
}

func (h *Host) start(ctx context.Context, op opqueue.Op) opqueue.Outcome {
	h.close(op.Rsc)
	address := remoteaddr.Of(op.Rsc, func(name string) string { return op.Params[name] })
	c := h.open(op.Rsc, address, false)
	ctx, cancel := context.WithTimeout(ctx, time.Duration(op.TimeoutMs)*time.Millisecond)
	defer cancel()
	if _, err := c.awaitLink(ctx); err != nil {
		h.close(op.Rsc)
		return opqueue.Outcome{Status: lrm.Timeout, RC: lrm.RCError, ExitReason: err.Error()}
	}
	err := os.MkdirAll(h.cfg.Dir, 0o700)
	if err == nil {
		err = atomicfile.Replace(h.path(op.Rsc), []byte(address), 0o600)
	}
	if err != nil {
		h.cfg.Log.Warn("cannot record a connection; it ends when crmd restarts", "node", op.Rsc, "err", err)
	}
	return opqueue.Outcome{}
}

// Call makes a call to a remote node. While its link is being restored, it waits.
func (h *Host) Call(ctx context.Context, node string, call func(*ipc.Client) error) error {
	c := h.find(node)
	if c == nil {
		return ipc.Errorf(api.CodeNotConnected, "%s does not host the connection to %s", h.cfg.Identity().Name, node)
	}
	link, err := c.awaitLink(ctx)
	if err != nil {
		return err
	}
	return call(link.Client)
}

// Probe finds out whether this node reaches a remote node. There is no result while its name is being looked up.
func (h *Host) Probe(ctx context.Context, p api.RemoteProbe) api.RemoteProbeResult {
	timeout := time.Duration(max(1, p.Timeout)) * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	to, err := h.locate(ctx, p.Address)
	if err == nil {
		// The look-up does not count against the node. The DC ignores an answer that is too late.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
		defer cancel()
		err = remotelink.Probe(ctx, h.cfg.Identity(), p.Node, to, timeout/3)
	}
	switch {
	case errors.Is(err, dial.ErrLookupPending):
		return api.RemoteProbeResult{Error: err.Error()}
	case err == nil:
		return api.RemoteProbeResult{Reachability: api.Reachable}
	case errors.Is(err, remotelink.ErrStalled):
		return api.RemoteProbeResult{Reachability: api.Stalled, Error: err.Error()}
	case errors.Is(err, remotelink.ErrRefused):
		return api.RemoteProbeResult{Reachability: api.Refused, Error: err.Error()}
	}
	return api.RemoteProbeResult{Reachability: api.Silent, Error: err.Error()}
}

// Run reports the nodes that have been silent for half a token, ten times in each token, until ctx ends.
func (h *Host) Run(ctx context.Context) {
	for {
		var tick <-chan time.Time
		if silent, hasConnections := h.listSilent(); hasConnections {
			tick = time.After(h.cfg.Token() / 10)
			if len(silent) > 0 {
				h.cfg.Report(ctx, silent)
			}
		}
		select {
		case <-tick:
		case <-h.added:
		case <-ctx.Done():
			return
		}
	}
}

func (h *Host) listSilent() (silent []api.RemoteSilence, hasConnections bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	limit := h.cfg.Token() / 2
	for node, c := range h.connections {
		if silence := c.silence(); silence >= limit {
			silent = append(silent, api.RemoteSilence{Node: node, Address: c.address, For: silence.Milliseconds()})
		}
	}
	return silent, len(h.connections) > 0
}
