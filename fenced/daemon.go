// Package fenced is the fencing daemon of a node: it wires the plan to the drivers, to the other nodes, to
// corosyncd's views and to its clients.
//
// DESIGN.md beside this file lists its goroutines and what each of them owns.
package fenced

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/daemon/node"
	"github.com/holdfast-ha/holdfast/daemon/views"
	"github.com/holdfast-ha/holdfast/fenced/driver"
	"github.com/holdfast-ha/holdfast/fenced/driver/scsi"
	"github.com/holdfast-ha/holdfast/fenced/internal/mapping"
	"github.com/holdfast-ha/holdfast/fenced/pathhealth"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/cibsecret"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/scrape"
	"github.com/holdfast-ha/holdfast/internal/sdnotify"
	"github.com/holdfast-ha/holdfast/internal/statefile"
	"github.com/holdfast-ha/holdfast/sbd/sbdhost"
)

// Config is what a daemon is made with. Only Dirs is needed.
type Config struct {
	Dirs paths.Dirs
	Log  *slog.Logger
	// AgentDirs are searched for fence agents, by default /usr/sbin. SecretsDir holds the parameters that are
	// lrm:// in the CIB.
	AgentDirs  []string
	SecretsDir string
	// Listen and Resolve replace the port of the cluster file and the addresses of the view: for several nodes
	// on one machine.
	Listen  string
	Resolve mesh.Resolve
	// SBD is where this machine has what its guard needs.
	SBD sbdhost.Host
	// DMIDir has the machine's SMBIOS identifiers, by default /sys/class/dmi/id. SCSI replaces the disks in tests.
	DMIDir string
	SCSI   scsi.Config
	// Level, when set, is that of Log and follows the cluster file's [logging] level.
	Level *slog.LevelVar
}

// defaultAgentDir is where distributions install fence agents.
const defaultAgentDir = "/usr/sbin"

// Daemon is one node's fenced.
type Daemon struct {
	cfg      Config
	log      *slog.Logger
	file     *node.File
	identity *pki.Keeper
	node     string
	port     int
	machine  api.MachineID

	socket   net.Listener
	links    mesh.Links
	mesh     *mesh.Listener
	dialer   *mesh.Dialer
	pool     *mesh.Pool
	drivers  *driver.Set
	learning chan struct{} // a slot for each question for metadata

	// calls are executed one after the other by the loop, which alone touches state.
	calls *loop.Queue
	state state
	files *statefile.Writer

	addrs    atomic.Pointer[map[string][]string] // of the nodes, for the dialer
	corosync *ipc.Client
	view     *views.Follower

	conflicts   atomic.Pointer[string] // between timeouts, as last said
	budgetCheck sync.Mutex
	remoteCheck sync.Mutex

	disks disks // that the metrics look at

	ctx   context.Context // of Run, for tasks that an output starts
	tasks sync.WaitGroup
}

// New prepares a daemon: it reads the cluster file, the node's identity and what an earlier fenced has left, and
// opens the sockets.
func New(cfg Config) (*Daemon, error) {
	cfg = withDefaults(cfg)
	read, err := node.ReadFileOrLastGood(cfg.Dirs, cfg.Log)
	if err != nil {
		return nil, err
	}
	file := read.Load()
	id, self, err := node.Certified(cfg.Dirs, file)
	if err != nil {
		return nil, err
	}
	d := &Daemon{cfg: cfg, log: cfg.Log, file: read, identity: pki.Keep(cfg.Dirs.PKI(), id), node: self.Name, port: file.Cluster.FencedPort,
		calls: loop.New(maxCalls, errStopping), learning: make(chan struct{}, maxLearning),
		corosync: ipc.NewClient(cfg.Dirs.Socket("corosyncd"))}
	d.files = statefile.New(cfg.Dirs.State("fenced"), 0o600, cfg.Log)
	d.view = views.New(views.Config{Corosync: d.corosync, Token: file.Totem.Effective(), Queue: d.calls, Adopt: d.adopt,
		Links: &d.links, Pause: "nothing is fenced", Log: cfg.Log})
	d.links.Log = cfg.Log
	d.addrs.Store(&map[string][]string{})
	resolve := cfg.Resolve
	if resolve == nil {
		resolve = d.resolve
	}
	d.dialer = mesh.NewDialer(d.identity, resolve, &d.links)
	d.machine = readMachineID(cfg.DMIDir)
	d.state = newState(d.node, seed())
	if err := d.open(); err != nil {
		return d, err
	}
	d.useFile(file)
	return d, nil
}

func withDefaults(cfg Config) Config {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.AgentDirs == nil {
		cfg.AgentDirs = []string{defaultAgentDir}
	}
	if cfg.SBD.Files == nil {
		cfg.SBD = sbdhost.This()
	}
	if cfg.DMIDir == "" {
		cfg.DMIDir = "/sys/class/dmi/id"
	}
	if cfg.SecretsDir == "" {
		cfg.SecretsDir = cibsecret.Dir
	}
	return cfg
}

// seed is for the random part of delays.
func seed() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails, see crypto/rand
	return binary.NativeEndian.Uint64(b[:])
}

// open opens what holds sockets.
func (d *Daemon) open() (err error) {
	d.drivers, err = driver.New(driver.Config{Node: d.node, AgentDirs: d.cfg.AgentDirs, SBDDevices: sbdDevices, Cluster: d.keySource, Member: d.isMember, Alarm: d.alarm,
		Preempted: d.preempted, SCSI: d.cfg.SCSI,
		Cache: filepath.Join(d.cfg.Dirs.Run, "fence-agents.json"), SecretsDir: d.cfg.SecretsDir, Log: d.log})
	if err != nil {
		return err
	}
	addr := d.cfg.Listen
	if addr == "" {
		addr = fmt.Sprintf(":%d", d.port)
	}
	d.mesh, err = mesh.Listen(addr, d.identity, &d.links, d.log, mesh.HTTP)
	if err != nil {
		return err
	}
	d.pool = mesh.Share(d.mesh, d.dialer)
	d.socket, err = ipc.ListenAdmins(d.cfg.Dirs.Socket("fenced"), d.log)
	return err
}

// PeerAddr is where the other nodes' fenced reach this one.
func (d *Daemon) PeerAddr() string { return d.mesh.Addr().String() }

// Run fences until ctx ends or something that fenced cannot do without fails. Agents that run then are
// killed; their operations count as failed.
func (d *Daemon) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	d.ctx = ctx
	g.Go(func() error { return d.drivers.Run(ctx) })
	g.Go(func() error { d.restore(time.Now()); d.loop(ctx); return nil })
	g.Go(func() error { return d.mesh.Run(ctx) })
	g.Go(func() error {
		return ipc.ServeConn(ctx, d.mesh.Proto(mesh.HTTP), d.peerHandler(), d.log, mesh.ConnContext)
	})
	g.Go(func() error { return ipc.Serve(ctx, d.socket, d.socketHandler(), d.log) })
	g.Go(func() error { d.view.Run(ctx); return nil })
	g.Go(func() error { d.files.Run(ctx); return nil })
	g.Go(func() error { return scrape.Serve(ctx, d.metricsAddress, d.collect, d.log) })
	g.Go(func() error { d.probePaths(ctx); return nil })
	g.Go(func() error { d.watchMappings(ctx); return nil })
	g.Go(func() error { d.pollReports(ctx); return nil })
	g.Go(func() error { d.file.Follow(ctx, d.log, d.adoptFile); return nil })
	g.Go(func() error { d.identity.Follow(ctx, d.log); return nil })
	g.Go(func() error { sdnotify.Report(ctx, d.calls.Alive); return nil })
	err := g.Wait()
	d.tasks.Wait()
	d.pool.Close()
	d.corosync.Close()
	// The loop has ended, so that its state is nobody's.
	d.saveState()
	d.files.Flush()
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// spawn runs a task that an output asks for; Run joins it.
func (d *Daemon) spawn(task func(ctx context.Context)) {
	d.tasks.Go(func() { task(d.ctx) })
}

// state is what the loop owns.
type state struct {
	unsaved     bool   // see changed
	savedConfig []byte // without its version

	fencer *plan.Fencer
	exec   *device.Executor
	inputs []any // plan.Input and device.Input that are to be processed, in order

	replies    map[string][]chan api.FenceResult // by request
	finished   map[string]func(device.Result)    // by order or check
	offers     map[string]func(device.Offers)    // by query
	running    map[uint64]context.CancelFunc     // agents, by call
	steps      map[string]func()                 // by step: how to stop waiting for it
	orders     map[string]string                 // the node that gave an order, for those of other nodes
	listeners  map[chan api.FenceEvent]bool
	peers      map[string]*peer
	neighbours []string // the peers that are next to this node in the ring
	health     pathhealth.Book
	mappings   mappings
	remotes    map[string]*remoteSuspect
	alarms     map[string]string // what is wrong with disks, by disk
	left       map[string]string // devices that our drivers do not understand, and why

	config       api.FenceConfig
	configuredAt time.Time
	// configured is closed when another configuration comes.
	configured chan struct{}
	levels     []api.FenceLevel // registered by commands
	serial     uint64
}

func newState(node string, seed uint64) state {
	return state{
		fencer: plan.New(node), exec: device.New(node, seed),
		replies: map[string][]chan api.FenceResult{}, finished: map[string]func(device.Result){}, offers: map[string]func(device.Offers){},
		running: map[uint64]context.CancelFunc{}, steps: map[string]func(){}, orders: map[string]string{},
		listeners: map[chan api.FenceEvent]bool{}, peers: map[string]*peer{}, alarms: map[string]string{}, configured: make(chan struct{}),
		mappings: mappings{book: mapping.New(mapping.Saved{}), inspecting: map[string]bool{}},
		remotes:  map[string]*remoteSuspect{},
	}
}
