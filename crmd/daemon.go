// Package crmd is the cluster resource manager of a node. Its subpackages decide and act; this package puts them together.
//
// DESIGN.md beside this file follows a failover through the files, and lists the goroutines.
package crmd

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/archive"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/executor"
	"github.com/holdfast-ha/holdfast/crmd/fencer"
	"github.com/holdfast-ha/holdfast/crmd/internal/contacts"
	"github.com/holdfast-ha/holdfast/crmd/internal/revstore"
	"github.com/holdfast-ha/holdfast/crmd/mirror"
	"github.com/holdfast-ha/holdfast/crmd/neighbours"
	"github.com/holdfast-ha/holdfast/crmd/notify"
	"github.com/holdfast-ha/holdfast/crmd/orders"
	"github.com/holdfast-ha/holdfast/crmd/peer"
	"github.com/holdfast-ha/holdfast/crmd/planner"
	"github.com/holdfast-ha/holdfast/crmd/started"
	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/crmd/supervision"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/daemon/views"
	"github.com/holdfast-ha/holdfast/internal/cores"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/ocfexec"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/scrape"
	"github.com/holdfast-ha/holdfast/internal/sdnotify"
	"github.com/holdfast-ha/holdfast/internal/statefile"
	"github.com/holdfast-ha/holdfast/internal/version"
	"github.com/holdfast-ha/holdfast/vitals"
	"github.com/holdfast-ha/holdfast/vitals/observer"
)

// Config is what a daemon is made with. Only Dirs is needed.
type Config struct {
	Dirs paths.Dirs
	Log  *slog.Logger
	// Level, when set, is that of Log and follows the cluster file's [logging] level.
	Level *slog.LevelVar
	// Vitals is passed on; its disks, functions and log are filled in.
	Vitals vitals.Config
	// Executor is passed on; Dirs, Report, Stonith and Log are filled in.
	Executor executor.Config
	Times    controller.Times
	// Schedule is the scheduler, package sched unless a test has its own.
	Schedule func(doc *cibxml.Element, now time.Time) planner.Plan
	// Reset resets the machine at once, by the kernel unless a test has its own.
	Reset func()
	// Inventory is what resources may need of this node: its interfaces, mounts and disks unless a test has its own.
	Inventory func() map[string]bool
	// Clock is by what certificates end, the machine's clock unless a test has its own.
	Clock func() time.Time
	// Cores gives the scheduler all processors; nil leaves the number alone.
	Cores *cores.Cores
	// ListenHost is the address for the peers, "" for every one.
	ListenHost string
}

// Daemon is one node's crmd. Each of its parts has what it needs of the others; wire.go says what.
type Daemon struct {
	cfg      Config
	log      *slog.Logger
	identity *pki.Keeper
	node     string
	id       api.NodeID
	session  string // tells this start of crmd from the next
	listener net.Listener

	// The loop executes calls one after the other. It alone touches the machines.
	calls *loop.Queue
	tasks tasks
	snaps snapshots

	// What the cluster looks like, and what follows from that.
	corosync *ipc.Client
	views    *views.Follower
	control  control
	planner  *planner.Planner
	fencer   *fencer.Fencer

	// The configuration.
	store           *store.Store
	raft            raft
	once            once
	file            clusterFile
	reconfiguration reconfiguration
	abilities       abilities
	revisions       *revstore.Store
	fenceRepairs    fenceRepairs
	configAlarms    configAlarms
	files           *statefile.Writer

	// The other nodes.
	links        mesh.Links
	peers        *peer.Peer
	enlistment   enlistment
	couriers     *orders.Couriers
	mirrors      mirror.Server
	lag          lag
	causality    causality
	staleStatus  string            // see api.CRMStatus; the loop owns it
	contacts     *contacts.Machine // only the loop touches it
	newContacts  chan []string     // capacity 1: the latest recipients, for fetchRevisions
	neighbours   *neighbours.Neighbours
	certificates certificates
	remotes      remoteNodes
	// clockProblems is that of api.CRMStatus. The loop owns it.
	clockProblems map[string]string

	clusterAttrs clusterAttrs

	// This node.
	worker     *worker.Worker
	exec       *executor.Executor
	started    started.Files
	attributes attributes
	records    remoteRecords
	operations operations
	reports    reports
	arrivals   arrivals
	departure  departure
	observer   *observer.Observer
	host       host
	supervisor *supervision.Supervisor
	// precheckEnd is when the last prechecks of addresses will have ended. The loop owns it.
	precheckEnd time.Time

	// Who is told, and who may ask.
	timeline  timeline
	archive   *archive.Archive
	exchange  *archive.Exchange
	incidents incidents
	programs  *ocfexec.Runner
	agents    *notify.Agents
	actions   *notify.Actions
	counts    counts
	exporter  exporter
	health    healthChecks
	readiness readinessChecks
	policy    policy
}

// Run takes part in the cluster until ctx ends (the resources go on running), the node leaves in order, or
// something that crmd cannot do without fails.
func (d *Daemon) Run(ctx context.Context) error {
	if err := os.WriteFile(d.cfg.Dirs.Joined(), nil, 0o644); err != nil {
		d.log.Warn("cannot record that this node may run resources; do not stop corosyncd while crmd is down", "err", err)
	}
	ctx, cancel := d.delayExit(ctx)
	defer cancel()
	g, ctx := errgroup.WithContext(ctx)
	d.tasks.ctx = ctx
	d.peers.Handle(d.peerHandler())
	d.peers.HandleJoin(joinHandler(d.cfg.Dirs, &d.raft))
	d.publish()
	d.incidents.resume(time.Now())
	d.incidents.trackBoot(time.Now(), d.cfg.Dirs)
	d.raft.applied(store.Applied{Content: d.store.Content()})
	d.remotes.host.Resume()
	left := errors.New("this node has left the cluster")
	g.Go(func() error {
		select {
		case <-d.Left():
			return left
		case <-ctx.Done():
			return nil
		}
	})
	for _, run := range []func(context.Context) error{
		d.peers.Run, d.store.Run, d.exec.Run, d.programs.Run, d.observer.Run,
		func(ctx context.Context) error { return d.archive.RunYielding(ctx, d.yieldToRecovery) },
		func(ctx context.Context) error { return d.raft.bootstrap(ctx, d.cfg.Dirs) },
		func(ctx context.Context) error { return scrape.Serve(ctx, d.exporter.address, d.exporter.page, d.log) },
		d.serveClients,
	} {
		g.Go(func() error { return run(ctx) })
	}
	followed := mirror.Follower{Node: d.node, Session: d.session, Now: d.snaps.mirrored, Client: d.peers.Client, Take: d.enlistment.mirrored, Log: d.log,
		Stale: func(reason string) { d.calls.Enqueue(func(time.Time) { d.staleStatus = reason }) }}
	for _, run := range []func(context.Context){
		d.loop, d.views.Run, d.planner.Run, d.reports.run, d.file.run, d.reconfiguration.run, d.arrivals.run, d.supervisor.Run, d.policy.tell, followed.Run, d.certificates.run,
		d.requestCPGForDLM,
		d.health.server.Run, d.revisions.Run, d.fetchRevisions, d.readiness.run, d.remotes.host.Run, d.files.Run,
		d.watchClocks, d.fenceRepairs.run,
		func(ctx context.Context) {
			d.fencer.Listen(ctx, fencer.Listener{Happened: d.fenceHappened, Missed: d.fencesMissed})
		},
		func(ctx context.Context) { d.fencer.PushConfig(ctx, d.snaps.cib, d.findBans) },
		func(ctx context.Context) { sdnotify.Report(ctx, d.calls.Alive) },
	} {
		g.Go(func() error { run(ctx); return nil })
	}
	d.log.Info("crmd started",
		"version", version.Number, "node", d.node, "id", d.id, "cluster", d.file.load().Cluster.Name)
	err := g.Wait()
	d.tasks.all.Wait()
	d.corosync.Close()
	d.fencer.Close()
	d.readiness.inspector.Fencer.Close()
	if errors.Is(err, left) {
		d.attributes.drop()
		return d.remotes.host.Drop()
	}
	return err
}

// Left is closed when the node has left the cluster, in order or because it was fenced.
func (d *Daemon) Left() <-chan struct{} { return d.departure.left }
