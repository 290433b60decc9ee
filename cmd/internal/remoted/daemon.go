// Package remoted is holdfast-remote: crmd's worker and executor on a machine that is not a member of the cluster.
//
// One loop owns the worker. Each link from a cluster node has goroutines of its own, one more sends the reports,
// and one retries failures.
package remoted

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-ha/holdfast/crmd/executor"
	"github.com/holdfast-ha/holdfast/crmd/started"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/remotelink"
	"github.com/holdfast-ha/holdfast/internal/sdnotify"
	"github.com/holdfast-ha/holdfast/internal/version"
)

// Config is what a daemon is made with.
type Config struct {
	Dirs paths.Dirs
	// Listen is the address for the cluster nodes, as host:port.
	Listen string
	// Executor is passed on; Dirs, Report and Log are filled in.
	Executor executor.Config
	// Reset resets the machine at once.
	Reset func()
	Log   *slog.Logger
}

// Daemon is one remote node.
type Daemon struct {
	cfg      Config
	log      *slog.Logger
	node     string
	identity *pki.Keeper
	port     net.Listener
	socket   net.Listener

	calls   *loop.Queue
	worker  *worker.Worker
	exec    *executor.Executor
	started started.Files
	links   links
	leases  leases
	// unsent has capacity 1, and says that there may be something to report.
	unsent chan struct{}
	// submitted has capacity 1, and says that an operation has begun.
	submitted chan struct{}

	running  context.Context
	leave    context.CancelFunc
	draining atomic.Bool
	nextKey  atomic.Pointer[[]byte] // of the last certificate request
}

// maxCalls bounds what waits for the loop.
const maxCalls = 256

// ErrNotJoined means that the machine has no certificate.
var ErrNotJoined = errors.New("this machine has not joined a cluster. On a cluster node, run " +
	"`hcs cluster token --remote NAME`, and then here the command that it prints")

// New reads the node's certificate, and opens its port and its socket.
func New(cfg Config) (*Daemon, error) {
	identity, err := pki.Load(cfg.Dirs.RemotePKI())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrNotJoined
	} else if err != nil {
		return nil, err
	}
	d := &Daemon{cfg: cfg, log: cfg.Log, node: pki.RemoteName(identity.Cert.Leaf), unsent: make(chan struct{}, 1),
		identity: pki.Keep(cfg.Dirs.RemotePKI(), identity), links: links{changed: make(chan struct{})},
		submitted: make(chan struct{}, 1),
		calls:     loop.New(maxCalls, errors.New("holdfast-remote is stopping")),
		started:   started.Files{Dir: filepath.Join(cfg.Dirs.Run, "remote", "started"), Log: cfg.Log}}
	if d.node == "" {
		return nil, fmt.Errorf("invalid certificate in %s: it is not that of a remote node", cfg.Dirs.RemotePKI())
	}
	d.running, d.leave = context.WithCancel(context.Background())
	// Only root: the cluster cannot check the users of a remote node against its ACLs. The socket also keeps a second
	// daemon, or crmd, from killing this one's agents.
	if d.socket, err = ipc.Listen(cfg.Dirs.Socket("crmd"), 0o600); err != nil {
		return nil, err
	}
	if err = d.openExecutor(); err == nil {
		d.port, err = net.Listen("tcp", cfg.Listen)
	}
	if err != nil {
		d.socket.Close()
		return nil, err
	}
	d.leases.path = filepath.Join(cfg.Dirs.Run, "remote", "leases.json")
	d.loadLeases()
	return d, nil
}

func (d *Daemon) openExecutor() error {
	cfg := d.cfg.Executor
	cfg.Dirs, cfg.Report, cfg.Log, cfg.Prepare = d.cfg.Dirs, d.takeResult, d.log, refuseNestedReplica
	if cfg.Systemd.Before == nil {
		cfg.Systemd.Before = []string{"holdfast-remote.service"}
	}
	if _, err := os.Stat(remotelink.ContainerOCF); err == nil && cfg.OCFRoot == "" {
		// In a bundle, the image's agents come first, and its shell library if it has one.
		cfg.OCFPath = []string{"/usr/lib/ocf/resource.d", remotelink.ContainerOCF + "/resource.d"}
		if _, err := os.Stat("/usr/lib/ocf/lib/heartbeat"); err != nil {
			cfg.OCFRoot = remotelink.ContainerOCF
		}
	}
	var err error
	if d.exec, err = executor.New(cfg); err != nil {
		return err
	}
	resources, err := d.started.Load()
	d.worker = worker.New(d.node, rand.Text(), runtime.NumCPU())
	d.worker.Recall(resources)
	if err != nil {
		return err
	}
	arrivals, err := d.started.Arrivals().Load()
	d.worker.RecallArrivals(arrivals)
	return err
}

func refuseNestedReplica(op executor.Op) (executor.Op, error) {
	if op.Task == "start" && remotelink.IsReplica(op.Provider, op.Params) {
		return op, errors.New("a bundle with a resource inside cannot run on a remote node")
	}
	return op, nil
}

// Addr is where the daemon listens for cluster nodes.
func (d *Daemon) Addr() net.Addr { return d.port.Addr() }

// Run serves the cluster until ctx ends, which leaves the resources running, or until Drain has finished.
func (d *Daemon) Run(ctx context.Context) error {
	defer context.AfterFunc(ctx, d.leave)()
	g, ctx := errgroup.WithContext(d.running)
	g.Go(func() error { return d.exec.Run(ctx) })
	g.Go(func() error { return d.acceptLinks(ctx) })
	g.Go(func() error { return ipc.Serve(ctx, d.socket, d.commandHandler(), d.log) })
	g.Go(func() error { d.calls.Run(ctx, loop.Owner{}); return nil })
	g.Go(func() error { d.sendReports(ctx); return nil })
	g.Go(func() error { d.retryFailures(ctx); return nil })
	g.Go(func() error { sdnotify.Report(ctx, d.calls.Alive); return nil })
	_ = os.WriteFile(d.cfg.Dirs.Joined(), nil, 0o644) // without it, commands do not wait for a restart
	d.log.Info("holdfast-remote started", "version", version.Number, "node", d.node,
		"cluster", d.identity.Identity().Cluster, "listen", d.Addr())
	err := g.Wait()
	if d.draining.Load() {
		_ = os.Remove(d.cfg.Dirs.Joined()) // if it stays, commands only fail later
	}
	return err
}
