package crmd

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/acl"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/cib/upgrade"
	"github.com/holdfast-ha/holdfast/crmd/archive"
	"github.com/holdfast-ha/holdfast/crmd/executor"
	"github.com/holdfast-ha/holdfast/crmd/metrics"
	"github.com/holdfast-ha/holdfast/crmd/rights"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/dbstatus"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/exposition"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/scrape"
	"github.com/holdfast-ha/holdfast/internal/verdict"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/vitals/detect"
	"github.com/holdfast-ha/holdfast/vitals/observer"
)

// counts are what has happened since crmd started.
type counts struct {
	mu sync.Mutex
	metrics.Counts
}

func (c *counts) alarm(out detect.Output) {
	if r, ok := out.(detect.Raised); ok {
		c.change(func(m *metrics.Counts) { m.Alarms[r.Alarm.Name]++ })
	}
}

func (c *counts) result(r executor.Result) {
	outcome := "ok"
	switch {
	case r.Status == lrm.Cancelled:
		outcome = "cancelled"
	case r.Status == lrm.Timeout:
		outcome = "timeout"
	case r.Status != lrm.Done:
		outcome = "error"
	case r.RC == lrm.RCNotRunning:
		outcome = "not-running"
	case r.RC != lrm.RCOK && r.RC != lrm.RCPromoted:
		outcome = "failed"
	}
	c.change(func(m *metrics.Counts) { m.Operations[metrics.Operation{Task: r.Op.Task, Outcome: outcome}]++ })
}

// incident counts a record that has come to its end here.
func (c *counts) incident(in api.Incident) {
	c.change(func(m *metrics.Counts) { m.Incidents[metrics.Incident{Kind: in.Kind, Severity: in.Severity}]++ })
}

func (c *counts) change(do func(m *metrics.Counts)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.Alarms == nil {
		c.Alarms, c.Operations, c.Incidents = make(map[string]uint64), make(map[metrics.Operation]uint64), make(map[metrics.Incident]uint64)
	}
	do(&c.Counts)
}

// copy is what the counts are now.
func (c *counts) copy() (out metrics.Counts) {
	c.change(func(m *metrics.Counts) {
		out = *m
		out.Alarms, out.Operations, out.Incidents = maps.Clone(m.Alarms), maps.Clone(m.Operations), maps.Clone(m.Incidents)
	})
	return out
}

// neighbourTimeout bounds the question to another daemon of this node for its part of the metrics.
const neighbourTimeout = 2 * time.Second

// exporterPrefix is that of the metrics that ha_cluster_exporter has.
const exporterPrefix = "ha_cluster_"

// exporter makes the page of this daemon for Prometheus.
type exporter struct {
	dc       toDC
	node     string
	dirs     paths.Dirs
	control  *control
	snaps    *snapshots
	file     *clusterFile
	observer *observer.Observer
	archive  *archive.Archive
	counts   *counts
	// markSilent adds to a status the crmds that have stopped reporting.
	markSilent func(api.CRMStatus) api.CRMStatus
	// readiness returns the last readiness check, nil unless this node is the DC.
	readiness func() *api.Readiness
}

// address is where this daemon answers Prometheus.
func (e *exporter) address() string {
	f := e.file.load()
	self := f.Node(e.node)
	if self == nil {
		return "" // it is being removed
	}
	return f.Metrics.Address(f.Metrics.Crmd, self.Links)
}

// pageFor is the page for a client of the socket. A client who may not read the whole CIB gets only what the part that is not hidden
// says.
func (e *exporter) pageFor(ctx context.Context) string {
	s := e.snaps.load()
	who, doc := ipc.Who(ctx), s.doc
	if sight, err := rights.Of(doc, who); err == nil && sight.All() {
		return e.page(ctx)
	}
	var p exposition.Page
	ok := false
	if doc != nil {
		if view, _, err := acl.Guard(doc, who.User, who.Groups); err == nil {
			status := e.markSilent(s.status)
			ok = addCIBMetrics(&p, cib.Completed(view, cib.VersionOf(doc)), verdict.Input{
				Daemons: &verdict.Daemons{CRM: &status}, Hidden: verdict.HidesServices(doc, view)})
		}
	}
	p.Gauge("ha_cluster_scrape_success", "Whether a collector succeeded.").Set(ok, "collector", "pacemaker")
	return p.Text()
}

// page has the metrics of this daemon, and those that ha_cluster_exporter has of corosync and sbd, so that it takes the
// exporter's place.
func (e *exporter) page(ctx context.Context) string {
	began := time.Now()
	var p exposition.Page
	s := *e.snaps.load()
	s.status = e.markSilent(s.status)
	host := e.observer.Host()
	f := metrics.Facts{Status: &s.status, Host: &host, Vitals: e.observer.Last(), Counts: e.counts.copy(),
		Nodes: e.dc.completeAlarms(ctx, e.observer.Nodes()), Incidents: e.dc.completeIncidents(ctx, e.archive.List())}
	if s.leads {
		f.Readiness = e.readiness()
		if t, err := loop.Ask(ctx, e.control.calls, func() api.ThrottleStatus { return e.control.machine.Throttle(time.Now()) }); err == nil {
			f.Throttle = &t
		}
	}
	metrics.Own(&p, &f)
	metrics.AddTickets(&p, s.doc, began)
	ok := addCIBMetrics(&p, s.doc, e.observeServices(ctx, &s, f.Nodes))
	success := p.Gauge("ha_cluster_scrape_success", "Whether a collector succeeded.")
	took := p.Gauge("ha_cluster_scrape_duration_seconds", "Duration of a collector scrape.")
	success.Set(ok, "collector", "pacemaker")
	took.Add(time.Since(began).Seconds(), "collector", "pacemaker")
	more := ""
	for _, x := range []struct{ daemon, collector string }{{"corosyncd", "corosync"}, {"fenced", "sbd"}} {
		began = time.Now()
		text, err := e.neighbour(ctx, x.daemon)
		success.Set(err == nil, "collector", x.collector)
		took.Add(time.Since(began).Seconds(), "collector", x.collector)
		more += exposition.Only(text, exporterPrefix)
	}
	scrape.Process(&p)
	return p.Text() + more
}

// observeServices returns what the verdict needs besides the CIB.
func (e *exporter) observeServices(ctx context.Context, s *snapshot, nodes []api.NodeAlarms) verdict.Input {
	in := verdict.Input{Daemons: &verdict.Daemons{CRM: &s.status}}
	for _, n := range nodes {
		in.Daemons.Alarms = append(in.Daemons.Alarms, n.Alarms...)
	}
	if s.doc != nil {
		ctx, cancel := context.WithTimeout(ctx, neighbourTimeout)
		defer cancel()
		dbstatus.AddToVerdict(&in, dbstatus.Read(effective.New(s.doc, time.Now()),
			func(name string) []api.AttrValue { return e.control.queryAttribute(ctx, name) }))
	}
	return in
}

func (e *exporter) neighbour(ctx context.Context, daemon string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, neighbourTimeout)
	defer cancel()
	return scrape.Read(ctx, e.dirs.Socket(daemon))
}

// addCIBMetrics reads the CIB as the scheduler does. One that breaks it makes the collector fail, not crmd.
func addCIBMetrics(p *exposition.Page, doc *cibxml.Element, in verdict.Input) (ok bool) {
	in.Now = time.Now()
	defer func() { metrics.AddVerdict(p, verdict.Judge(in)) }()
	if doc == nil {
		return false
	}
	defer func() {
		if recover() != nil {
			ok = false
		}
	}()
	current, err := upgrade.ToCurrent(doc)
	if err != nil {
		return false
	}
	in.Model = sched.Parse(sched.Input{Doc: current, Now: in.Now.Unix(), Zone: time.Local})
	metrics.Pacemaker(p, in.Model)
	return true
}
