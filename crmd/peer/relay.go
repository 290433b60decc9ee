package peer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
)

// relayProto (ALPN) carries the same calls as mesh.HTTP, but as HTTP/2 on one connection. Calls for remote nodes come
// in hundreds at once, and a TLS handshake for each would overload the DC when it is needed most.
const relayProto = "holdfast-relay/1"

const (
	// maxRelayedCalls is how many calls to one node may be in progress.
	maxRelayedCalls = 16384
	// maxRelayedBody is the limit of a daemon's other requests.
	maxRelayedBody = 256 << 20
)

func newRelaySettings() (*http.Protocols, *http.HTTP2Config) {
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(true) // the TLS is that of package mesh
	return &protocols, &http.HTTP2Config{MaxConcurrentStreams: maxRelayedCalls, SendPingTimeout: 5 * time.Second,
		PingTimeout: 10 * time.Second}
}

// RelayClient is like Client, for many calls at once. Only versions that know remote nodes answer it.
func (p *Peer) RelayClient(node string) *ipc.Client {
	p.mu.Lock()
	defer p.mu.Unlock()
	key := relayProto + " " + node
	if p.clients[key] == nil {
		transport := &http.Transport{MaxConnsPerHost: 1, IdleConnTimeout: time.Minute, DisableCompression: true,
			DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
				conn, err := p.dialer.Dial(ctx, node, relayProto)
				if err != nil {
					return nil, err
				}
				return plainConn{conn}, nil
			}}
		transport.Protocols, transport.HTTP2 = newRelaySettings()
		// Until the server's SETTINGS frame arrives, net/http assumes a limit of 100 streams and would open
		// another connection for the calls above it.
		transport.HTTP2.StrictMaxConcurrentRequests = true
		p.clients[key] = ipc.NewClientOn("the daemon on "+node, transport)
	}
	return p.clients[key]
}

// plainConn hides from net/http that a connection has TLS, whose protocol it would not know.
type plainConn struct{ net.Conn }

type plainListener struct{ net.Listener }

func (l plainListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return plainConn{conn}, err
}

func (p *Peer) serveRelay(ctx context.Context) error {
	server := &http.Server{Handler: http.MaxBytesHandler(p.membersOnly(p.calls), maxRelayedBody),
		ReadHeaderTimeout: 10 * time.Second, ErrorLog: slog.NewLogLogger(p.cfg.Log.Handler(), slog.LevelDebug),
		BaseContext: func(net.Listener) context.Context { return ctx },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return mesh.ConnContext(ctx, c.(plainConn).Conn)
		}}
	server.Protocols, server.HTTP2 = newRelaySettings()
	stop := context.AfterFunc(ctx, func() { server.Close() })
	defer stop()
	err := server.Serve(plainListener{p.listener.Proto(relayProto)})
	if ctx.Err() != nil || errors.Is(err, http.ErrServerClosed) {
		_ = server.Close() // the listener may be closed already
		return nil
	}
	return fmt.Errorf("cannot serve calls for remote nodes: %w", err)
}
