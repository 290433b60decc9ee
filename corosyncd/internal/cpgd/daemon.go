// Package cpgd is the daemon that serves Corosync's client libraries, outside the realtime heartbeat.
package cpgd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/access"
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/corosyncd/internal/cpgd/qb"
	"github.com/holdfast-ha/holdfast/corosyncd/internal/cpgd/service"
	"github.com/holdfast-ha/holdfast/corosyncd/internal/cpgd/transport"
	"github.com/holdfast-ha/holdfast/corosyncd/internal/vsync"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/daemon/node"
	"github.com/holdfast-ha/holdfast/daemon/views"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/ondemand"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/sdnotify"
	"github.com/holdfast-ha/holdfast/internal/version"
)

const (
	window     = 2 << 20
	evictAfter = 30 * time.Second
	// maxClients bounds the shared memory: each connection takes 3 MiB.
	maxClients   = 512
	pollInterval = 500 * time.Millisecond
)

// ErrRestart is the result of Run when the daemon should be started again at once.
var ErrRestart = errors.New("restarting on request")

var errNotWanted = errors.New("neither the cluster file nor a resource needs cpgd")

type daemon struct {
	dirs      paths.Dirs
	log       *slog.Logger
	self      api.NodeID
	file      *node.File
	server    *service.Server
	peers     *transport.Transport
	views     *views.Follower
	stop      context.CancelCauseFunc
	tasks     sync.WaitGroup
	expelling sync.Map // the nodes whose fencing is in flight
	clients   atomic.Int32
}

// Run serves clients until ctx ends or the daemon is no longer needed. After a signal on restart, it returns
// ErrRestart as soon as it has no clients.
func Run(ctx context.Context, dirs paths.Dirs, log *slog.Logger, restart <-chan os.Signal) error {
	file, err := node.ReadFileOrLastGood(dirs, log)
	if err != nil {
		return err
	}
	identity, self, err := node.Certified(dirs, file.Load())
	if err != nil {
		return err
	}
	d := &daemon{dirs: dirs, log: log, self: self.ID, file: file}
	inner, stop := context.WithCancelCause(ctx)
	d.stop = stop
	if err := d.start(inner, pki.Keep(dirs.PKI(), identity)); err != nil {
		stop(err)
	}
	d.watch(inner, restart)
	d.server.Stop()
	d.tasks.Wait()
	if err := context.Cause(inner); ctx.Err() == nil && !errors.Is(err, errNotWanted) {
		return err
	}
	return nil
}

func (d *daemon) start(ctx context.Context, keeper *pki.Keeper) error {
	corosync, port := ipc.NewClient(d.dirs.Socket("corosyncd")), d.file.Load().CPG.Port
	d.server = service.New(service.Config{Corosync: corosync, Log: d.log,
		Machine: vsync.Config{Self: vsync.Node{ID: d.self, Run: uint64(time.Now().UnixNano())},
			Window: window, EvictAfter: evictAfter},
		Send:       func(to api.NodeID, m vsync.Message) { d.peers.Send(to, m) },
		Expel:      func(id api.NodeID, reason string) { d.expel(ctx, id, reason) },
		AccessKeys: func() []string { return d.file.Load().CPG.AccessKeys },
	})
	links := &mesh.Links{Log: d.log}
	listener, err := mesh.Listen(fmt.Sprintf(":%d", port), keeper, links, d.log, vsync.Protocol)
	if err != nil {
		return err
	}
	d.tasks.Go(func() { d.stop(listener.Run(ctx)) })
	resolve := func(name string) (addrs []string) {
		for _, m := range d.views.Load().Members {
			for _, addr := range m.Addrs {
				if m.Name == name {
					addrs = append(addrs, mesh.HostPort(addr, port))
				}
			}
		}
		return addrs
	}
	d.peers = transport.New(transport.Config{Self: d.self, Listener: listener.Proto(vsync.Protocol), Log: d.log,
		Dialer: mesh.NewDialer(keeper, resolve, links), Input: d.receive})
	queue := loop.New(64, errors.New("cpgd is stopping"))
	d.views = views.New(views.Config{Corosync: corosync, Token: d.file.Load().Totem.Effective(), Queue: queue,
		Links: links, Pause: "no ring is installed and no message is accepted", Log: d.log,
		Adopt: func(_ time.Time, _, v *api.View) {
			d.peers.SetMembers(ctx, v.Members)
			d.server.SetView(v)
		}})
	for _, name := range service.Names {
		l, err := qb.Listen(string(name))
		if err != nil {
			return err
		}
		d.tasks.Go(func() { d.accept(ctx, name, l) })
	}
	socket, err := ipc.ListenAdmins(d.dirs.Socket(ondemand.CPGDaemon), d.log)
	if err != nil {
		return err
	}
	d.tasks.Go(func() { d.stop(ipc.Serve(ctx, socket, d.handler(), d.log)) })
	d.tasks.Go(func() { d.peers.Run(ctx) })
	d.tasks.Go(func() { d.views.Run(ctx) })
	d.tasks.Go(func() { keeper.Follow(ctx, d.log) })
	d.tasks.Go(func() { d.file.Follow(ctx, d.log, func(*clusterfile.File) {}) })
	d.tasks.Go(func() { sdnotify.Report(ctx, queue.Alive) })
	d.tasks.Go(func() {
		queue.Run(ctx, loop.Owner{Before: d.views.Doubt, Deadline: d.server.Deadline,
			Wake: func(time.Time) { d.server.Step(vsync.Tick{}) }})
	})
	d.log.Info("started cpgd", "version", version.Number, "protocol", vsync.Protocol, "port", port)
	return nil
}

// Routes lists what the daemon's socket answers and what each request needs.
func Routes() []ipc.Route { return (&daemon{}).handler().Routes() }

func (d *daemon) handler() *ipc.Mux {
	mux := ipc.NewMux(access.Told(d.dirs))
	mux.Handle(ipc.Anyone, "GET "+api.PathCPGStatus, func(w http.ResponseWriter, _ *http.Request) {
		status := d.server.Status()
		status.Version = version.Number
		ipc.Reply(w, status)
	})
	return mux
}

// watch ends the daemon when nothing depends on it. While a group has members on any node, it stays: the other nodes
// would fence this one.
func (d *daemon) watch(ctx context.Context, restart <-chan os.Signal) {
	for restartPending := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-restart:
			restartPending = true
			d.log.Info("scheduled a restart for when there are no clients", "clients", d.server.Status().Clients)
		case <-time.After(pollInterval):
		}
		d.server.PollTracks(ctx)
		status, hasLeft := d.server.Status(), d.views.State() != views.Connected
		switch {
		case !ondemand.IsWanted(d.dirs, ondemand.CPGDaemon) && (status.Members == 0 || hasLeft):
			d.stop(errNotWanted)
		case restartPending && status.Clients == 0:
			d.stop(ErrRestart)
		}
	}
}

func (d *daemon) accept(ctx context.Context, name service.Name, l *net.UnixListener) {
	context.AfterFunc(ctx, func() { l.Close() })
	for ctx.Err() == nil {
		if socket, err := l.AcceptUnix(); err == nil {
			d.tasks.Go(func() { d.serve(ctx, name, socket) })
		} else if ctx.Err() == nil {
			d.log.Error("cannot accept a client", "service", name, "err", err)
			time.Sleep(pollInterval)
		}
	}
}

func (d *daemon) serve(ctx context.Context, name service.Name, socket *net.UnixConn) {
	defer context.AfterFunc(ctx, func() { socket.Close() })()
	defer d.clients.Add(-1)
	crowded := d.clients.Add(1) > maxClients
	conn, err := qb.Accept(socket, "/dev/shm", func(peer *unix.Ucred) unix.Errno {
		switch {
		case !d.server.Admits(peer.Uid, peer.Gid):
			return unix.EACCES
		case crowded || len(d.server.Status().Nodes) == 0:
			return unix.EAGAIN
		}
		return 0
	})
	if err != nil {
		if !errors.Is(err, unix.EAGAIN) {
			d.log.Warn("refused a client", "service", name, "err", err)
		}
		return
	}
	session := d.server.Open(ctx, name, conn)
	defer session.Close()
	if err := conn.Serve(session.Handle); err != nil {
		d.log.Warn("disconnected a client", "service", name, "pid", conn.Peer.Pid, "err", err)
	}
}
