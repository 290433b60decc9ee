// Package corosyncd is the heartbeat daemon: who is alive, which views there are, who may act.
//
// DESIGN.md beside this file lists the goroutines and what each owns.
package corosyncd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/corosyncd/engine"
	"github.com/holdfast-ha/holdfast/corosyncd/frame"
	"github.com/holdfast-ha/holdfast/corosyncd/gossip"
	"github.com/holdfast-ha/holdfast/corosyncd/host"
	"github.com/holdfast-ha/holdfast/corosyncd/keyring"
	"github.com/holdfast-ha/holdfast/corosyncd/links"
	"github.com/holdfast-ha/holdfast/corosyncd/qdevice"
	"github.com/holdfast-ha/holdfast/daemon/node"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/realtime"
	"github.com/holdfast-ha/holdfast/internal/scrape"
	"github.com/holdfast-ha/holdfast/internal/sdnotify"
	"github.com/holdfast-ha/holdfast/internal/version"
)

// Network is where the daemon's packets and streams go.
type Network interface {
	links.Network
	gossip.Streams
}

// Config is what a daemon is made from.
type Config struct {
	Dirs paths.Dirs
	// Node is this node's name; "" finds it out from the host's name and addresses.
	Node       string
	Network    Network // nil is the host's
	Protection realtime.Protection
	Log        *slog.Logger
	// API, when set, is where the API is served instead of the unix socket in Dirs.
	API net.Listener
	// Level, when set, is that of Log and follows the cluster file's [logging] level.
	Level *slog.LevelVar
}

// Daemon is a heartbeat daemon. Several can run in one process.
type Daemon struct {
	cfg    Config
	file   atomic.Pointer[clusterfile.File]
	self   clusterfile.Node
	store  *store
	links  *links.Links
	gossip *gossip.Gossip
	core   *core
	hub    *hub
	routes routes
	device *qdevice.Device
	seq    atomic.Uint64 // of commands to others
	stop   chan bool     // true: with a goodbye
	// interrupted tells that a signal has ended Run while resources may run here.
	interrupted atomic.Bool
	// holders counts the clients that say that resources run here.
	holders atomic.Int32
	keys    userKeys
	// clusterKeys are those that packets are sealed with.
	clusterKeys keys
}

// New reads the configuration. Errors name what is wrong with it, all at once.
func New(cfg Config) (*Daemon, error) {
	d := &Daemon{cfg: cfg, stop: make(chan bool, 4)}
	if cfg.Network == nil {
		d.cfg.Network = links.Host{}
	}
	read, err := node.ReadFileOrLastGood(cfg.Dirs, cfg.Log)
	if err != nil {
		return nil, err
	}
	file := read.Load()
	if d.clusterKeys.ring, err = keyring.Load(cfg.Dirs.GossipKey(), cfg.Log); err != nil {
		return nil, err
	}
	if d.clusterKeys.identity, err = keyring.NewIdentity(); err != nil {
		return nil, err
	}
	self, err := node.Find(cfg.Dirs, cfg.Node, file)
	if err != nil {
		return nil, err
	}
	d.self = *self
	d.use(file)
	d.store = openStore(cfg.Dirs.State("corosyncd"), cfg.Log)
	d.device, err = d.newDevice()
	return d, err
}

// use makes a file the one in force.
func (d *Daemon) use(f *clusterfile.File) {
	d.file.Store(f)
	node.SetLevel(d.cfg.Level, f)
	d.requestCPG()
}

// Run takes part in the cluster until ctx ends, the node is told to leave, or something breaks. When ctx ends
// it says goodbye first, unless a client holds resources here. It is called once.
func (d *Daemon) Run(ctx context.Context) error {
	config := d.engineConfig(d.file.Load())
	d.store.change(func(s *saved) { s.Incarnation = config.Incarnation })
	d.hub = newHub(d)
	listener, err := d.open(config.Nodes)
	if err != nil {
		return err
	}
	config.Boot = loadBootID(d.cfg.Dirs.Run)
	d.core = newCore(config, &d.routes)
	d.core.engine.Resume(d.loadCheckpoint())
	sdnotify.Status("in no view yet")
	inner, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	wire, unplug := context.WithCancel(inner)
	defer unplug()
	group, gctx := errgroup.WithContext(inner)
	group.Go(func() error { return d.links.Run(wire) })
	group.Go(func() error { return d.core.run(gctx, d.links) })
	group.Go(func() error { return d.hub.run(gctx) })
	group.Go(func() error { d.store.files.Run(gctx); return nil })
	group.Go(func() error { return d.commands(gctx) })
	group.Go(func() error { d.followKey(gctx); return nil })
	group.Go(func() error { d.answerKnocks(gctx); return nil })
	group.Go(func() error { return d.device.Run(gctx) })
	group.Go(func() error { return d.device.Use(gctx, d.deviceSettings(d.file.Load())) })
	group.Go(func() error {
		defer unplug() // gossip says goodbye over the links, so they end after it
		return d.gossip.Run(gctx)
	})
	group.Go(func() error { return scrape.Serve(gctx, d.metricsAddress, d.collect, d.cfg.Log) })
	group.Go(func() error { return ipc.Serve(gctx, listener, d.handler(), d.cfg.Log) })
	group.Go(func() error { sdnotify.Report(gctx, d.core.calls.Alive); return nil })
	group.Go(func() error {
		host.WatchPressure(gctx, d.cfg.Protection, func(yes bool) { d.core.give(gctx, engine.Starved{Yes: yes}) })
		return nil
	})
	group.Go(func() error {
		defer cancel()
		d.waitToStop(ctx, gctx)
		return nil
	})
	d.cfg.Log.Info("corosyncd started",
		"version", version.Number, "cluster", d.file.Load().Cluster.Name, "node", d.self.Name, "id", d.self.ID,
		"token", d.file.Load().Totem.Effective())
	for _, address := range d.listUnboundAddresses() {
		d.cfg.Log.Warn("no interface of this host has the address of a link yet", "addr", address)
	}
	for _, i := range d.file.Load().Ignored {
		d.cfg.Log.Info("a key of the cluster file has no effect", "key", i.Key, "line", i.Line, "why", i.Why)
	}
	err = group.Wait()
	if !d.mayRunResources() {
		d.saveCheckpoint(nil)
	}
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// open opens the sockets.
func (d *Daemon) open(nodes []engine.Node) (net.Listener, error) {
	file := d.file.Load()
	var err error
	d.links, err = links.Open(links.Config{
		Self: d.self.ID, Addrs: d.self.Links, Port: file.Cluster.Port, Keys: d.clusterKeys.ring.Keys(), Network: d.cfg.Network,
		Gossip: func(from netip.Addr, payload []byte) bool { return d.gossip.Deliver(from, payload) }})
	if err != nil {
		return nil, fmt.Errorf("node %s: %w", d.self.Name, err)
	}
	d.gossip, err = gossip.New(gossip.Config{
		Self: d.self.Name, Cluster: file.Cluster.Name, Nodes: gossipNodes(nodes), Port: file.Cluster.Port,
		Keys: gossipKeys(d.clusterKeys.ring), MTU: frame.MaxGossip, Sender: d.links, Links: d.linksTo, Streams: d.cfg.Network,
		Meta: gossip.Meta{ID: d.self.ID, Version: version.Number, Format: frame.Version, Public: d.clusterKeys.identity.Public()}, Log: d.cfg.Log,
		Token: file.Totem.Effective(), Reached: d.noteReached,
	})
	if err != nil {
		d.links.Close()
		return nil, err
	}
	if d.cfg.API != nil {
		return d.cfg.API, nil
	}
	l, err := ipc.ListenAdmins(d.cfg.Dirs.Socket("corosyncd"), d.cfg.Log)
	if err != nil {
		d.gossip.Close()
		d.links.Close()
	}
	return l, err
}

// Interrupted reports whether Run was ended although the node is still in the cluster.
func (d *Daemon) Interrupted() bool { return d.interrupted.Load() }

// mayRunResources reports whether crmd has run on this node and has not left the cluster, even if it is dead now. The
// other nodes take a leave message for evidence that it has.
func (d *Daemon) mayRunResources() bool {
	_, err := os.Stat(d.cfg.Dirs.Joined())
	return err == nil
}

// waitToStop returns when the daemon should end, after the goodbye.
func (d *Daemon) waitToStop(ctx, inner context.Context) {
	goodbye := false
	select {
	case <-inner.Done():
		return
	case goodbye = <-d.stop:
		if goodbye && d.mayRunResources() {
			goodbye = false
			d.cfg.Log.Warn("stopping without a leave message, because resources may be running here; the other " +
				"nodes will fence this node")
		}
	case <-ctx.Done():
		if d.holders.Load() > 0 || d.mayRunResources() {
			d.interrupted.Store(true)
			d.cfg.Log.Warn("stopping without a leave message, because resources may be running here; the other " +
				"nodes wait token + stall_grace for a restart")
		} else {
			goodbye = true
		}
	}
	sdnotify.Notify(sdnotify.Stopping)
	if d.interrupted.Load() {
		d.core.give(inner, engine.Restarting{})
		select { // so that every node has been told, also when a packet is lost
		case <-time.After(2 * d.file.Load().Totem.Interval()):
		case <-inner.Done():
		}
	}
	if !goodbye {
		return
	}
	d.core.give(inner, engine.Leave{})
	select {
	case <-d.hub.gone:
	case <-inner.Done():
	case <-time.After(d.file.Load().Totem.Effective() + time.Second):
	}
	d.releaseCPG()
	d.cfg.Log.Info("left the cluster")
}

// end makes Run return.
func (d *Daemon) end(goodbye bool) {
	select {
	case d.stop <- goodbye:
	default: // it is ending already
	}
}
