package crmd

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"time"
	"uuid"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/archive"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/confirm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/executor"
	"github.com/holdfast-ha/holdfast/crmd/fencer"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/internal/contacts"
	"github.com/holdfast-ha/holdfast/crmd/internal/revstore"
	"github.com/holdfast-ha/holdfast/crmd/metrics"
	"github.com/holdfast-ha/holdfast/crmd/mirror"
	"github.com/holdfast-ha/holdfast/crmd/neighbours"
	"github.com/holdfast-ha/holdfast/crmd/notify"
	"github.com/holdfast-ha/holdfast/crmd/orders"
	"github.com/holdfast-ha/holdfast/crmd/peer"
	"github.com/holdfast-ha/holdfast/crmd/planner"
	"github.com/holdfast-ha/holdfast/crmd/started"
	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/crmd/supervision"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/daemon/node"
	"github.com/holdfast-ha/holdfast/daemon/views"
	"github.com/holdfast-ha/holdfast/internal/inventory"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/ocfexec"
	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/statefile"
	"github.com/holdfast-ha/holdfast/internal/sysrq"
	"github.com/holdfast-ha/holdfast/internal/version"
	"github.com/holdfast-ha/holdfast/vitals"
	"github.com/holdfast-ha/holdfast/vitals/observer"
)

// New prepares a daemon: it reads the cluster file and the node's identity, opens the store, and puts the parts together.
func New(cfg Config) (*Daemon, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Reset == nil {
		cfg.Reset = func() { sysrq.End(sysrq.Restart) }
	}
	if cfg.Inventory == nil {
		cfg.Inventory = inventory.Read
	}
	if cfg.Times == (controller.Times{}) {
		cfg.Times = controller.DefaultTimes()
	}
	file := &config{}
	read, err := node.ReadFileOrLastGood(cfg.Dirs, cfg.Log, file.read)
	if err != nil {
		return nil, err
	}
	file.File = read.Load()
	node.SetLevel(cfg.Level, file.File)
	identity, self, err := node.Certified(cfg.Dirs, file.File)
	if err != nil {
		return nil, err
	}
	identity.Clock = cfg.Clock
	d := &Daemon{cfg: cfg, log: cfg.Log, identity: pki.Keep(cfg.Dirs.PKI(), identity), node: self.Name, id: self.ID,
		session: uuid.New().String()}
	d.wireLoop(file)
	if err := d.open(file); err != nil {
		if d.listener != nil {
			d.listener.Close()
		}
		return nil, err
	}
	d.wireConfiguration(file)
	d.wireHost(file)
	d.wireCluster()
	return d, nil
}

// wireLoop makes the loop with its machines, and the connections to the other daemons of this node.
func (d *Daemon) wireLoop(file *config) {
	dirs := d.cfg.Dirs
	d.calls = loop.New(maxCalls, errStopping)
	d.links.Log = d.log
	d.snaps.ended = d.calls.Ended()
	d.corosync = ipc.NewClient(dirs.Socket("corosyncd"))
	d.fencer = fencer.New(dirs.Socket("fenced"), d.log)
	d.fencer.Node, d.fencer.Shutdowns = d.node, &d.snaps
	d.views = views.New(views.Config{Corosync: d.corosync, Hold: true, Token: file.Totem.Effective(), Queue: d.calls, Adopt: d.adopt,
		Links: &d.links, Pause: "nothing is started", Log: d.log})
	schedule := d.cfg.Schedule
	if schedule == nil {
		schedule = planner.Schedule
	}
	d.planner = planner.New(dirs.State("crmd")+"/pengine", func(doc *cibxml.Element, now time.Time) planner.Plan {
		defer d.cfg.Cores.Work()()
		return schedule(doc, now)
	}, d.log)
	d.worker = worker.New(d.node, d.session, runtime.NumCPU())
	d.causality = causality{control: &d.control, snaps: &d.snaps}
	d.control = control{calls: d.calls, perform: d.perform, decided: d.decided, tickets: make(map[int]chan controller.Answer),
		machine: controller.New(controller.Config{Node: d.node, ID: d.id, UUID: uuid.New().String(),
			Version: version.Number, FeatureSet: cib.FeatureSet,
			Watchdog: guarded(guardPid), Throttle: file.throttles(), Times: d.cfg.Times, MaxGroup: maxGroup})}
	d.timeline = timeline{node: d.node, log: d.log}
	d.attributes = attributes{node: d.node, path: filepath.Join(dirs.Run, "crmd", "attributes.json"),
		machine: d.control.machine, log: d.log}
}

// open opens what holds files and sockets. The parts that it tells of events are wired afterwards, before anything runs.
func (d *Daemon) open(file *config) (err error) {
	dirs := d.cfg.Dirs
	d.listener, err = ipc.ListenAdmins(dirs.Socket("crmd"), d.log)
	if err != nil {
		return err
	}
	d.peers, err = peer.New(peer.Config{Identity: d.identity, Addr: mesh.HostPort(d.cfg.ListenHost, file.Cluster.CRMPort),
		Resolve: func(node string) []string { return addresses(node, d.file.load(), d.views.Load()) },
		Member:  func(node string) bool { return d.file.load().Node(node) != nil }, Links: &d.links, Log: d.log})
	if err != nil {
		return err
	}
	d.certificates = certificates{node: d.node, dir: dirs.PKI(), keeper: d.identity, view: d.views.Load, client: d.peers.Client, log: d.log}
	d.revisions = revstore.New(revstore.Config{Dir: dirs.State("crmd") + "/history", Private: d.privateParams, Log: d.log})
	d.store, err = store.Open(store.Config{
		Dir: dirs.State("crmd") + "/raft", Node: d.node, Cluster: file.Cluster.Name + " " + pki.Hash(d.identity.Identity().CA), Network: d.peers.RaftLayer(),
		FallbackDir: filepath.Join(dirs.Run, "crmd", "raft"), NodeID: uint16(d.id),
		OnCommit: d.recordCommit, OnRepair: func(text string) { d.configAlarms.record("repaired", text) },
		Heartbeat: raftHeartbeat(file), Patch: content.ApplyPatch, OnApply: d.raft.applied, OnStatus: func(store.Status) { d.raft.changed() }, Log: d.log})
	if err != nil {
		return err
	}
	if d.archive, err = archive.Open(archive.Config{Dir: dirs.State("crmd") + "/incidents", Log: d.log}); err != nil {
		return err
	}
	if d.programs, err = ocfexec.New(ocfexec.Options{Ledger: filepath.Join(dirs.Run, "crmd", "programs"), Log: d.log}); err != nil {
		return err
	}
	d.wireRemoteNodes()
	if err := d.openExecutor(); err != nil {
		return err
	}
	d.neighbours = neighbours.New(neighbours.Config{Node: d.node, ID: d.id, Client: d.peers.Client, Corosync: d.corosync, Name: d.file.name, View: d.views.Load,
		Alarms: d.neighbourAlarms, Heard: func(ev incident.Heard) { d.incidents.report(ev) }, Spawn: d.tasks.spawn})
	v := d.cfg.Vitals
	v.Store = d.listStoreProblems
	v.Heartbeat, v.Fencing, v.Processes = d.neighbours.Heartbeats, d.fencer.BrokenPaths, func() []vitals.Watch { return d.supervisor.Watches() }
	v.Certificates, v.Shortage, v.Risks = d.certificates.vitals, d.exec.Shortage, d.readiness.risks
	v.AgentsDelayed = d.exec.IsDelayingAgents
	v.RunDir, v.Degraded = dirs.Run, func() []api.DegradedResource { return d.supervisor.Degraded() }
	d.observer, err = observer.New(observer.Config{Node: d.node, Vitals: v, Settings: observed(file, dirs.State("crmd"), d.control.machine.ThrottleOf(d.node)),
		Alarm: d.host.alarmed, Mode: d.host.loaded, Used: d.host.used, Log: d.log})
	return err
}

// raftHeartbeat is twice the token: corosyncd says that a leader is gone long before, and a starved one is
// not deposed. The leader of a large cluster gets longer, in steps, because a change restarts raft.
func raftHeartbeat(f *config) time.Duration {
	const nodesPerStep = 16
	return max(time.Second, 2*f.Totem.Effective(), time.Duration(len(f.Nodes)/nodesPerStep)*2500*time.Millisecond)
}

// openExecutor makes what runs agents, and recalls with what the resources of this node were started.
func (d *Daemon) openExecutor() (err error) {
	dirs, e := d.cfg.Dirs, d.cfg.Executor
	e.Dirs, e.Report, e.Stonith, e.Log, e.Stopped = dirs, d.operations.ended, d.deviceCall, d.log, d.views.Stopped
	e.Connect, e.Prepare = d.remotes.host.Perform, d.remotes.containers.Prepare
	e.Supervise = d.remotes.containers.Supervise
	if e.Systemd.Before == nil {
		// Not crmd's own unit: its restart would wait for a slow start, and the node would be fenced for its silence.
		e.Systemd.Before = []string{"holdfast.service"}
	}
	if d.exec, err = executor.New(e); err != nil {
		return err
	}
	d.started = started.Files{Dir: filepath.Join(dirs.Run, "crmd", "started"), Log: d.log}
	resources, err := d.started.Load()
	if err != nil {
		return err
	}
	d.worker.Recall(resources)
	arrivals, err := d.started.Arrivals().Load()
	if err != nil {
		return err
	}
	d.worker.RecallArrivals(arrivals)
	d.attributes.recall(time.Now())
	if err := os.Remove(dirs.Left()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// wireConfiguration connects what keeps and changes the CIB and the cluster file.
func (d *Daemon) wireConfiguration(file *config) {
	d.files = statefile.New(d.cfg.Dirs.State("crmd"), 0o600, d.log)
	d.records = remoteRecords{control: &d.control, files: d.files, log: d.log}
	d.records.load(time.Now())
	d.clusterAttrs = clusterAttrs{machine: d.control.machine, files: d.files}
	d.clusterAttrs.load(time.Now(), d.log)
	d.file = clusterFile{path: d.cfg.Dirs.ClusterFile(), conf: d.cfg.Dirs.CorosyncConf(), node: d.node, store: d.store, control: &d.control, corosync: d.corosync,
		news: make(chan struct{}, 1), log: d.log, level: d.cfg.Level}
	d.file.now.Store(file)
	d.raft = raft{node: d.node, id: d.id, store: d.store, control: &d.control, tasks: &d.tasks, snaps: &d.snaps, view: d.views.Load, client: d.peers.Client,
		timeline: &d.timeline, keep: d.planner.Keep, file: d.file.poke, log: d.log,
		replaced: make(chan *content.Content, maxReplaced)}
	d.configAlarms.timeline = &d.timeline
	d.fenceRepairs = fenceRepairs{files: d.files, raft: &d.raft, lag: &d.lag, alarms: &d.configAlarms, log: d.log,
		changed: make(chan struct{}, 1)}
	d.fenceRepairs.load()
	d.once = once{log: d.store, open: make(map[string]chan struct{})}
	d.reconfiguration = reconfiguration{node: d.node, store: d.store, control: &d.control, snaps: &d.snaps, abilities: &d.abilities, log: d.log}
	d.abilities = abilities{files: d.files, node: d.node, view: d.views.Load, client: d.peers.Client, tasks: &d.tasks}
	if err := d.abilities.load(); err != nil {
		d.log.Warn("cannot read the saved versions of the other nodes; querying them again",
			"file", d.files.Path(abilitiesFile), "err", err)
	}
}

// wireHost connects what runs and watches things on this machine.
func (d *Daemon) wireHost(file *config) {
	told := notify.Config{Node: d.node, Programs: d.programs, Spawn: d.tasks.spawn, Log: d.log}
	d.agents = notify.NewAgents(told, func() { d.counts.change(func(m *metrics.Counts) { m.AlertsDropped++ }) })
	d.actions = notify.NewActions(told, d.setAttribute)
	d.reports = reports{node: d.node, session: d.session, control: &d.control, worker: d.worker, client: d.peers.Client, wake: make(chan struct{}, 1)}
	late := confirm.New(file.watch.Monitor)
	d.host = host{node: d.node, cores: d.cfg.Cores, id: d.id, stateDir: d.cfg.Dirs.State("crmd"), control: &d.control, worker: d.worker, confirm: late,
		reports: &d.reports, file: &d.file, observer: d.observer, agents: d.agents, actions: d.actions, incidents: &d.incidents,
		timeline: &d.timeline, counts: &d.counts, severities: make(map[string]string)}
	d.operations = operations{node: d.node, calls: d.calls, tasks: &d.tasks, worker: d.worker, confirm: late, exec: d.exec, started: d.started,
		reports: &d.reports, host: &d.host, agents: d.agents, counts: &d.counts, incidents: &d.incidents, timeline: &d.timeline,
		view: d.views.Load, leave: d.departure.inOrder, log: d.log}
	d.arrivals = arrivals{node: d.node, inventory: d.cfg.Inventory, control: &d.control, worker: d.worker,
		act: d.operations.act, reports: &d.reports}
	d.departure = departure{marker: d.cfg.Dirs.Left(), joined: d.cfg.Dirs.Joined(), client: d.peers.Client,
		worker: d.worker, snaps: &d.snaps, mirrors: &d.mirrors, raft: &d.raft, corosync: d.corosync,
		agents: d.agents, tasks: &d.tasks, reset: d.cfg.Reset, dropAddresses: d.operations.dropAddresses, log: d.log, left: make(chan struct{})}
	d.supervisor = supervision.New(supervision.Config{Node: d.node, Settings: d.file.settings, Doc: d.snaps.doc,
		ReportDir: d.exec.StateDir(), Unwatch: d.exec.Unwatch,
		Worker: func(ctx context.Context, read func(*worker.Worker)) error {
			return d.calls.Do(ctx, func(time.Time) { read(d.worker) })
		},
		Preview: func(doc *cibxml.Element) supervision.Verdict {
			p := d.planner.Preview(doc)
			return supervision.Verdict{Managed: p.Managed, Instances: p.Instances}
		},
		Hang: func(reason string, processes []api.HungProcess) *api.Hang { return d.host.hang(reason, "", processes) },
		Fail: d.operations.hung, Next: d.observer.Next, Last: d.observer.Last, Programs: d.programs, Spawn: d.tasks.spawn, Log: d.log})
}

// wireCluster connects this node with the other ones.
func (d *Daemon) wireCluster() {
	d.contacts, d.newContacts = contacts.New(d.node), make(chan []string, 1)
	d.neighbours.Use(d.observer)
	d.enlistment = enlistment{node: d.node, control: &d.control, tasks: &d.tasks, worker: d.worker, reports: &d.reports, raft: &d.raft, mirrors: &d.mirrors,
		lag: &d.lag, view: d.views.Load, client: d.peers.Client, noteJoin: d.neighbours.NoteJoin}
	d.couriers = orders.New(orders.Config{Node: d.node, Client: d.peers.Client, Gone: d.crmGone, Spawn: d.tasks.spawn, Log: d.log,
		Attrs: func(ctx context.Context) ([]attrs.Entry, error) {
			return loop.Ask(ctx, d.calls, d.control.machine.AllAttrs)
		}})
	d.mirrors = mirror.Server{Now: d.snaps.mirrored, Gone: d.crmGone}
	d.exchange = archive.NewExchange(archive.ExchangeConfig{Archive: d.archive, Node: d.node, Client: d.peers.Client, Spawn: d.tasks.spawn,
		Received: func(in api.Incident) error {
			return d.calls.Post(func(now time.Time) { d.incidents.step(now, incident.Stored{Incident: in}) })
		}})
	d.incidents = incidents{calls: d.calls, tasks: &d.tasks, machine: incident.New(d.node), archive: d.archive, exchange: d.exchange, planner: d.planner,
		observer: d.observer, counts: &d.counts, control: &d.control, kept: make(map[string]bool), log: d.log}
	d.exporter = exporter{node: d.node, dirs: d.cfg.Dirs, control: &d.control, snaps: &d.snaps, file: &d.file,
		observer: d.observer, archive: d.archive, counts: &d.counts, markSilent: d.neighbours.MarkSilent}
	d.health = healthChecks{node: d.node, control: &d.control, operations: &d.operations, views: d.views, snaps: &d.snaps,
		file: &d.file}
	d.health.wire()
	d.wireReadiness()
	d.exporter.dc = toDC{node: d.node, snaps: &d.snaps, client: d.peers.Client}
	d.exporter.readiness = d.readiness.latest.Load
	d.policy = policy{dirs: d.cfg.Dirs, snaps: &d.snaps, log: d.log}
}

// neighbourAlarms takes the alarms of another node.
func (d *Daemon) neighbourAlarms(raised, cleared []api.Alarm) {
	d.actions.Elsewhere(raised, cleared)
	d.incidents.alarms(raised, cleared)
}

// setAttribute changes an attribute of this node, or deletes it when the value is empty. It does not wait.
func (d *Daemon) setAttribute(name, value string) {
	u := api.AttrUpdate{Op: "update", Name: name, Node: d.node, Value: value, Dampen: -1}
	if value == "" {
		u.Op = "delete"
	}
	d.calls.Enqueue(func(now time.Time) { d.control.step(now, controller.AttrRequest{Update: u}) })
}
