package control

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

// Server answers the requests of other nodes.
type Server struct {
	Dirs    paths.Dirs
	Perform func(context.Context, Action, Request) (Reply, error)
	// IdleTimeout is how long the server runs without a connection or a request in flight.
	IdleTimeout time.Duration
	Log         *slog.Logger

	inFlight atomic.Int32
	used     atomic.Bool // since the last check for idleness
}

// maxRequest bounds the body of a request, in bytes.
const maxRequest = 4 << 10

// Run serves until ctx ends or the server is idle.
func (s *Server) Run(ctx context.Context, tcp net.Listener) error {
	identity, err := pki.Load(s.Dirs.PKI())
	if err != nil {
		return err
	}
	routes := http.NewServeMux()
	for _, action := range []Action{Start, Stop, Enable, Disable} {
		routes.HandleFunc("POST "+action.path(), func(w http.ResponseWriter, r *http.Request) { s.serve(w, r, action) })
	}
	listener := mesh.NewListener(usageListener{tcp, &s.used}, diskCredentials{s.Dirs.PKI(), identity}, &mesh.Links{},
		s.Log, mesh.HTTP)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return listener.Run(ctx) })
	group.Go(func() error { return ipc.ServeConn(ctx, listener.Proto(mesh.HTTP), routes, s.Log, mesh.ConnContext) })
	s.waitUntilIdle(ctx)
	cancel()
	return group.Wait()
}

func (s *Server) waitUntilIdle(ctx context.Context) {
	ticker := time.NewTicker(s.IdleTimeout)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if s.inFlight.Load() == 0 && !s.used.Swap(false) {
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request, action Action) {
	s.inFlight.Add(1)
	defer s.inFlight.Add(-1)
	defer s.used.Store(true)
	caller := mesh.Peer(r.Context())
	var request Request
	var reply Reply
	err := s.authorize(caller)
	if err == nil {
		r.Body = http.MaxBytesReader(w, r.Body, maxRequest)
		err = ipc.Read(r, &request)
	}
	if err == nil {
		s.Log.Info("received a request", "action", action, "from", caller)
		reply, err = s.Perform(r.Context(), action, request)
	}
	if err != nil {
		s.Log.Warn("a request failed", "action", action, "from", caller, "err", err)
		ipc.Fail(w, err)
		return
	}
	ipc.Reply(w, reply)
}

// authorize refuses the certificate of a node that has been removed: the CA's signature on it stays valid.
func (s *Server) authorize(caller string) error {
	file, err := ReadClusterFile(s.Dirs)
	if err == nil && file.Node(caller) == nil {
		return ipc.Errorf(api.CodePermission, "Permission denied: %q is not a node of the cluster %s", caller,
			file.Cluster.Name)
	}
	return err
}

// ReadClusterFile reads this node's cluster file.
func ReadClusterFile(dirs paths.Dirs) (*clusterfile.File, error) {
	text, err := os.ReadFile(dirs.ClusterFile())
	if err != nil {
		return nil, err
	}
	return clusterfile.Parse(dirs.ClusterFile(), text)
}

// usageListener records that it has accepted a connection.
type usageListener struct {
	net.Listener
	used *atomic.Bool
}

func (l usageListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	l.used.Store(true)
	return conn, err
}

// diskCredentials reads the certificates for each connection, so that a renewal takes effect at once.
type diskCredentials struct {
	dir      string
	fallback *pki.Identity
}

func (c diskCredentials) Identity() *pki.Identity {
	if identity, err := pki.Load(c.dir); err == nil {
		return identity
	}
	return c.fallback
}
