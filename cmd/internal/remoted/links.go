package remoted

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/remotelink"
)

// links are those from cluster nodes. There are two while a connection moves, and while its last host is dead.
type links struct {
	mu     sync.Mutex
	open   []*remotelink.Link // oldest first
	joined *remotelink.Link   // by which this node has last joined a DC
	// isExpected says that the connection has not been stopped, so that a lost link is going to be replaced.
	isExpected bool
	changed    chan struct{} // closed at the next change
}

func (l *links) update(change func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change()
	close(l.changed)
	l.changed = make(chan struct{})
}

// add takes a new link. An earlier one from the same host is dead, although this end may not know that yet.
func (l *links) add(link *remotelink.Link) {
	l.update(func() {
		l.open = slices.DeleteFunc(l.open, func(old *remotelink.Link) bool {
			return old.Peer.Subject.CommonName == link.Peer.Subject.CommonName
		})
		l.open, l.isExpected = append(l.open, link), true
	})
}

// prefer follows a join: the DC uses the host of that link.
func (l *links) prefer(link *remotelink.Link) {
	l.update(func() {
		if l.joined, l.isExpected = link, true; !slices.Contains(l.open, link) {
			l.open = append(l.open, link)
		}
	})
}

var errReplacedLink = errors.New("cannot accept actions on this link: the node has not joined through it")

// acceptsActions reports whether a link is the one of the last join, or its host's replacement for it. When a broken
// path heals, TCP still delivers what was sent on an earlier link, such as a start from before a fence.
func (l *links) acceptsActions(link *remotelink.Link) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.joined != nil && l.joined.Peer.Subject.CommonName == link.Peer.Subject.CommonName &&
		slices.Contains(l.open, link)
}

func (l *links) remove(link *remotelink.Link) {
	l.update(func() { l.open = slices.DeleteFunc(l.open, func(x *remotelink.Link) bool { return x == link }) })
}

// disconnect follows the stop of a connection. If it has moved, the new host's link stays; other older links are those
// of dead hosts.
func (l *links) disconnect(link *remotelink.Link) {
	l.update(func() {
		newer := slices.Clone(l.open[slices.Index(l.open, link)+1:])
		l.open = slices.DeleteFunc(l.open, func(x *remotelink.Link) bool {
			return x == link || x != l.joined && !slices.Contains(newer, x)
		})
		l.isExpected = len(l.open) > 0
	})
}

// current returns the link in use, nil if there is none.
func (l *links) current() (link *remotelink.Link, isExpected bool, changed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if slices.Contains(l.open, l.joined) {
		link = l.joined
	} else if len(l.open) > 0 {
		link = l.open[len(l.open)-1]
	}
	return link, l.isExpected, l.changed
}

// whileCurrent returns a context that ends when another link is used. A call to a dead host would never end.
func (l *links) whileCurrent(ctx context.Context, link *remotelink.Link) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		for current, _, changed := l.current(); current == link && ctx.Err() == nil; current, _, changed = l.current() {
			select {
			case <-changed:
			case <-ctx.Done():
			}
		}
	}()
	return ctx, cancel
}

// maxHandshakes bounds the clients that have not shown a certificate yet. The oldest makes way for a new one.
const maxHandshakes = 64

func (d *Daemon) acceptLinks(ctx context.Context) error {
	var served sync.WaitGroup
	defer served.Wait()
	defer context.AfterFunc(ctx, func() { d.port.Close() })()
	var handshakes [maxHandshakes]context.CancelFunc
	for n := 0; ; n++ {
		conn, err := d.port.Accept()
		switch {
		case ctx.Err() != nil:
			return nil
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("cannot accept connections on %s: %w", d.Addr(), err)
		case err != nil: // out of file descriptors
			d.log.Warn("cannot accept a connection", "err", err)
			time.Sleep(retryPause)
			continue
		}
		if cancel := handshakes[n%maxHandshakes]; cancel != nil {
			cancel()
		}
		handshake, cancel := context.WithCancel(ctx)
		handshakes[n%maxHandshakes] = cancel
		served.Go(func() {
			// A daemon that loses its host during a drain needs a new link, or its resources could not be stopped.
			_, isExpected, _ := d.links.current()
			link, err := remotelink.Accept(handshake, conn, d.identity.Identity(), d.draining.Load() && !isExpected)
			if cancel(); err != nil {
				d.log.Debug("refused a connection", "from", conn.RemoteAddr(), "err", err)
			} else if link != nil {
				d.serveLink(ctx, link)
			}
		})
	}
}

func (d *Daemon) serveLink(ctx context.Context, link *remotelink.Link) {
	host := link.Peer.Subject.CommonName
	d.log.Info("a cluster node has connected", "host", host)
	d.links.add(link)
	d.wakeReports()
	mux := http.NewServeMux()
	handle(mux, "POST "+remotelink.PathJoin, func(ctx context.Context, in api.Enlist) (out api.Enlisted, err error) {
		d.links.prefer(link)
		defer d.wakeReports()
		stopping := d.calls.Do(ctx, func(time.Time) {
			d.worker.Disown()
			if out, err = d.worker.Enlist(in); !in.Leases {
				d.replaceLeases(nil)
			}
			out.Boot, out.Leases = proc.BootID(), len(d.leases.list) > 0
		})
		return out, errors.Join(stopping, err)
	})
	handle(mux, "POST "+remotelink.PathActions, func(ctx context.Context, in api.Orders) (struct{}, error) {
		err, stopping := loop.Ask(ctx, d.calls, func() error {
			if !d.links.acceptsActions(link) {
				return errReplacedLink
			}
			outputs, err := d.worker.Orders(in)
			if err == nil && in.Leases != nil { // they are saved before a start
				d.replaceLeases(in.Leases.Tickets)
			}
			d.perform(outputs)
			return err
		})
		return struct{}{}, errors.Join(stopping, err)
	})
	mux.HandleFunc("POST "+remotelink.PathDisconnect, func(w http.ResponseWriter, _ *http.Request) {
		d.links.disconnect(link)
		ipc.Reply(w, nil)
	})
	handle(mux, "POST "+api.PathFail, d.failResource)
	mux.HandleFunc("GET "+remotelink.PathCertificate, d.requestCertificate)
	handle(mux, "PUT "+remotelink.PathCertificate, d.storeCertificate)
	link.Serve(ctx, mux, d.log)
	d.links.remove(link)
	d.wakeReports()
	d.log.Info("the link from a cluster node has ended", "host", host)
}

func handle[In, Out any](mux *http.ServeMux, pattern string, answer func(context.Context, In) (Out, error)) {
	mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		var in In
		var out Out
		err := ipc.Read(r, &in)
		if err == nil {
			out, err = answer(r.Context(), in)
		}
		if err != nil {
			ipc.Fail(w, err)
			return
		}
		ipc.Reply(w, out)
	})
}

func (d *Daemon) requestCertificate(w http.ResponseWriter, _ *http.Request) {
	request, key, err := pki.Request(d.node)
	if err != nil {
		ipc.Fail(w, err)
		return
	}
	d.nextKey.Store(&key)
	ipc.Reply(w, string(request))
}

func (d *Daemon) storeCertificate(_ context.Context, signed pki.Signed) (struct{}, error) {
	key := d.nextKey.Swap(nil)
	if key == nil {
		return struct{}{}, errors.New("no certificate was requested")
	}
	err := pki.WriteRemote(d.cfg.Dirs.RemotePKI(), d.identity.Identity().VerifyTime(), d.node, signed, *key)
	if err == nil {
		_, err = d.identity.Look()
	}
	return struct{}{}, err
}
