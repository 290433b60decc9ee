// Package supervision watches the processes of the resources that are active on this node. It kills what hangs, and has the
// resource fail over or restart.
package supervision

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/watch"
	"github.com/holdfast-ha/holdfast/crmd/supervision/processes"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/internal/ocfexec"
	"github.com/holdfast-ha/holdfast/vitals"
	"github.com/holdfast-ha/holdfast/vitals/detect"
	"github.com/holdfast-ha/holdfast/vitals/supervise"
)

// Config says what a supervisor works with.
type Config struct {
	Node string
	// ReportDir is where agents report the processes of their services.
	ReportDir string
	// Settings are those of the cluster file.
	Settings func() *watch.Settings
	// Worker reads the worker's state in the goroutine that owns it. It fails only when the daemon ends.
	Worker func(ctx context.Context, read func(w *worker.Worker)) error
	// Doc is the present CIB, nil when there is none.
	Doc func() *cibxml.Element
	// Preview says what the cluster would do with a CIB now.
	Preview func(doc *cibxml.Element) Verdict
	// View is the one in force, nil before the first.
	//
	// Deprecated: the supervisor asks Preview which nodes are available.
	View func() *api.View
	// Hang describes the moment at which something was found not to answer.
	Hang func(reason string, processes []api.HungProcess) *api.Hang
	// Fail makes the monitor of a resource fail.
	Fail func(worker.Hang)
	// Unwatch, if set, is called before the processes of a resource are killed, so that their exit triggers no
	// monitor. Its result would count as a second failure, and replace the hang in the history.
	Unwatch func(resource string)
	// Next is closed when there is a new sample of the vitals, which Last returns then; nil before the first.
	Next     func() <-chan struct{}
	Last     func() *api.Vitals
	Programs *ocfexec.Runner
	// Spawn runs a task until it ends; its context ends with the daemon.
	Spawn func(task func(ctx context.Context))
	Log   *slog.Logger
}

// Verdict is what the cluster would do now. A function that is nil says no.
type Verdict struct {
	// Managed tells whether the cluster acts on a resource that is active on a node.
	Managed func(resource, node string) bool
	// Banned tells whether constraints keep a resource away from a node.
	//
	// Deprecated: the supervisor uses Instances.
	Banned func(resource, node string) bool
	// Instances counts the instances of a resource that will be active, and how many of them will be promoted.
	Instances func(resource string) (active, promoted int)
}

// Supervisor watches while Run runs.
type Supervisor struct {
	cfg    Config
	finder *processes.Finder

	mu       sync.Mutex
	machine  *supervise.Machine
	active   []processes.Resource
	degraded []api.DegradedResource
	probes   map[string]*probe // by resource
}

// New makes a supervisor.
func New(cfg Config) *Supervisor {
	return &Supervisor{cfg: cfg, finder: processes.New(), probes: make(map[string]*probe), machine: supervise.New(cfg.Settings().Supervise)}
}

// Run looks for hung processes in every new sample until ctx ends.
func (s *Supervisor) Run(ctx context.Context) {
	var finder sync.WaitGroup
	finder.Go(func() { _ = s.finder.Run(ctx) }) // it ends with ctx, without an error
	defer finder.Wait()
	for {
		select {
		case <-s.cfg.Next():
		case <-ctx.Done():
			return
		}
		active, degraded, err := s.resources(ctx)
		if err != nil {
			return
		}
		s.finder.Watch(active)
		s.mu.Lock()
		s.active, s.degraded = active, degraded
		s.mu.Unlock()
		s.tendProbes(ctx, active)
		if v := s.cfg.Last(); v != nil {
			s.look(ctx, active, v)
		}
	}
}

// Degraded lists the resources that run here in a degraded state, as of the last sample. It does not wait.
func (s *Supervisor) Degraded() []api.DegradedResource {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.degraded
}

// resources are those that are active here, and those of them that are degraded.
func (s *Supervisor) resources(ctx context.Context) ([]processes.Resource, []api.DegradedResource, error) {
	var out []processes.Resource
	var degraded []api.DegradedResource
	settings := s.cfg.Settings().Supervise
	err := s.cfg.Worker(ctx, func(w *worker.Worker) {
		degraded = w.Degraded()
		for _, r := range w.Running() {
			if r.Class == "stonith" {
				continue
			}
			p := processes.Resource{ID: r.ID, Class: r.Class, Type: r.Type, PIDFile: settings.Of(r.ID).PIDFile}
			if p.PIDFile == "" { // the administrator's setting overrides the agent's report
				p.ReportDir = s.cfg.ReportDir
			}
			params := w.Parameters(r.ID)
			for _, name := range []string{"pidfile", "pid_file", "pid"} {
				if v := params[name]; p.PIDFile == "" && strings.HasPrefix(v, "/") {
					p.PIDFile = v
				}
			}
			out = append(out, p)
		}
	})
	if err != nil {
		return nil, nil, err
	}
	return out, degraded, nil
}

// Watches are the processes to sample. It does not wait.
func (s *Supervisor) Watches() []vitals.Watch {
	found := s.finder.Found()
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []vitals.Watch
	for _, p := range found {
		w := vitals.Watch{Resource: p.Resource, PID: p.PID, Start: p.Start, Comm: p.Comm, Main: p.Main}
		if x := s.probes[p.Resource]; x != nil && p.Main {
			w.Probe, w.Failures = x.result, x.failures
		}
		out = append(out, w)
	}
	return out
}

func (s *Supervisor) step(in supervise.Input) []supervise.Output {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.machine.Step(time.Now(), supervise.Configured{Settings: s.cfg.Settings().Supervise})
	return s.machine.Step(time.Now(), in)
}

// limits are the thresholds of the detector process.hung.
func (s *Supervisor) limits() map[string]float64 {
	if set, ok := s.cfg.Settings().Detect["process.hung"]; ok {
		return set.Limits
	}
	set, _ := detect.Default("process.hung")
	return set.Limits
}

// fact is what the worker knows of a resource that is active here.
type fact struct {
	resource                      string
	monitored, unheeded, promoted bool
}

func factOf(w *worker.Worker, rsc string) fact {
	return fact{rsc, w.Monitored(rsc), w.Unheeded(rsc), w.Promoted(rsc)}
}

// preview is what the cluster would do now. Nothing is managed while no configuration is known.
func (s *Supervisor) preview() Verdict {
	doc := s.cfg.Doc()
	if doc == nil {
		return Verdict{}
	}
	return s.cfg.Preview(doc)
}

// spared says why the cluster would not bring a resource back that fails here, "" when it would.
func (s *Supervisor) spared(v *Verdict, f fact) string {
	switch {
	case v.Managed == nil || !v.Managed(f.resource, s.cfg.Node):
		return "it is currently unmanaged"
	case !f.monitored:
		return "it has no recurring monitor"
	case f.unheeded:
		return "its monitor's on-fail setting triggers no recovery"
	}
	return ""
}
