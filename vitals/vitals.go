// Package vitals measures the node once a second: processors, memory, pressure, cgroups, the kernel's log,
// disks, watched processes, its own lateness.
//
// Every source has a goroutine of its own, because reading a disk, an NFS mount or a file in /proc can hang. The other
// sources then go on, and the sample says which source is stale.
package vitals

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/crashlog"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// Config says what is measured. Empty paths are the real ones; functions that are nil measure nothing.
type Config struct {
	Proc string // /proc
	Sys  string // /sys
	Kmsg string // /dev/kmsg
	// Period is the time between two samples: one second.
	Period time.Duration
	// Disks are the file systems that are probed, until Watch names others.
	Disks []Disk
	// Processes are the processes that are watched; it is asked every period and must not wait.
	Processes func() []Watch
	// Heartbeat asks corosyncd, Fencing asks fenced. They may wait.
	Heartbeat func(context.Context) api.HeartbeatVitals
	Fencing   func(context.Context) []api.FencePath
	// Shortage is what crmd has lacked lately for running agents. It is asked every period and must not wait.
	Shortage func() error
	// AgentsDelayed reports whether agents are waiting for its end. It must not wait either.
	AgentsDelayed func() bool
	// RunDir is where the daemons record their crashes; with "" none are read.
	RunDir string
	// Degraded lists the resources that run in a degraded state. It is asked every period and must not wait.
	Degraded func() []api.DegradedResource
	// Store lists the problems of the stored configuration. It is asked every period and must not wait.
	Store func() []api.StoreProblem
	// Risks lists why a failover would not work. It is asked every period and must not wait.
	Risks func() []api.Finding
	// Certificates are those that end. It is asked every period and must not wait.
	Certificates func() []api.CertificateVitals
	// Complete adds what the owner knows: peers, throttle, timeouts. It must not wait.
	Complete func(*api.Vitals)
	// Host is told the facts of the node before the first Report, which gets every sample. A sample is
	// immutable afterwards, except for the trend of memory.
	Host   func(api.Host)
	Report func(*api.Vitals)
	Log    *slog.Logger
}

func (c *Config) setDefaults() {
	for _, d := range []struct {
		path  *string
		value string
	}{{&c.Proc, "/proc"}, {&c.Sys, "/sys"}, {&c.Kmsg, "/dev/kmsg"}} {
		if *d.path == "" {
			*d.path = d.value
		}
	}
	if c.Period <= 0 {
		c.Period = time.Second
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
}

const (
	// patience is how long a sample waits for sources that are read every period.
	patience = 200 * time.Millisecond
	// ticksPerPeriod is how often the sampler of a busy host looks at its own lateness within a period. On another one it does so once: each time
	// costs as much as many messages.
	ticksPerPeriod = 5
	// busyShare is the percentage of CPU time, and busyLate the lateness, from which on a host is busy.
	busyShare, busyLate = 50, 20 * time.Millisecond
	// farewell is how long Run waits for sources at its end. One that is stuck in the kernel cannot be
	// joined; it ends with the process.
	farewell = time.Second
)

// Sampler measures while Run runs.
type Sampler struct {
	cfg     Config
	host    api.Host
	sources []*source
	kmsg    *kernelLog
	poke    chan struct{} // capacity 1: a sample out of turn is wanted
	last    time.Time     // of the last sample
	disks   disks
}

// New makes a sampler, reads the facts of the host and starts nothing.
func New(cfg Config) (*Sampler, error) {
	cfg.setDefaults()
	if cfg.Report == nil {
		return nil, errors.New("vitals: Report is nil")
	}
	s := &Sampler{cfg: cfg, poke: make(chan struct{}, 1)}
	p := &procReader{root: cfg.Proc}
	g := &cgroupReader{proc: cfg.Proc, sys: cfg.Sys}
	s.host = p.host(g)
	s.kmsg = &kernelLog{path: cfg.Kmsg, bootMs: p.bootMs(), log: cfg.Log}
	s.add("proc", cfg.Period, p.read)
	s.add("cgroup", cfg.Period, g.read)
	s.add("cgroups", cgroupCountEvery, g.count)
	s.add("zoneinfo", zoneEvery, zoneReader{cfg.Proc}.read)
	if cfg.Processes != nil {
		s.add("processes", cfg.Period, (&processReader{root: cfg.Proc, watches: cfg.Processes}).read)
	}
	if cfg.Heartbeat != nil {
		s.add("heartbeat", cfg.Period, s.readHeartbeat)
	}
	if cfg.Fencing != nil {
		s.add("fencing", fencingEvery, s.readFencing)
	}
	if cfg.RunDir != "" {
		s.add("crashes", crashesEvery, s.readCrashes)
	}
	s.Watch(cfg.Disks)
	s.followDisks(func(*source) {})
	return s, nil
}

// Intervals of what changes slowly or costs more.
const (
	cgroupCountEvery = time.Minute
	zoneEvery        = 30 * time.Second
	fencingEvery     = 10 * time.Second
	crashesEvery     = 3 * time.Second
	callTimeout      = 900 * time.Millisecond
)

func (s *Sampler) add(name string, every time.Duration, read reader) {
	s.sources = append(s.sources, newSource(name, every, read))
}

// Run samples until ctx ends.
func (s *Sampler) Run(ctx context.Context) error {
	if s.cfg.Host != nil {
		s.cfg.Host(s.host)
	}
	var all sync.WaitGroup
	start := func(src *source) { all.Go(func() { src.run(ctx) }) }
	for _, src := range s.sources {
		start(src)
	}
	all.Go(func() { s.kmsg.run(ctx) })
	s.Poke() // the first sample comes at once
	s.loop(ctx, start)
	done := make(chan struct{})
	go func() { all.Wait(); close(done) }()
	select {
	case <-done:
	case <-time.After(farewell):
		for _, src := range s.sources {
			if begun := src.busySince(); !begun.IsZero() {
				s.cfg.Log.Warn("abandoned a vitals source that is stuck in the kernel",
					"source", src.name, "for", time.Since(begun).Round(time.Second))
			}
		}
	}
	return nil
}

// loop takes a sample every period and measures by how much it comes late.
func (s *Sampler) loop(ctx context.Context, start func(*source)) {
	ticks := ticksPerPeriod
	step := func() time.Duration { return s.cfg.Period / time.Duration(ticks) }
	due := time.Now().Add(step())
	worst := time.Duration(0)
	timer := time.NewTimer(step())
	defer timer.Stop()
	for tick := 1; ; tick++ {
		select {
		case <-timer.C:
		case <-s.poke:
			s.followDisks(start)
			s.cfg.Report(s.sample(ctx, time.Now(), true))
			tick--
			continue
		case <-ctx.Done():
			return
		}
		now := time.Now()
		worst = max(worst, now.Sub(due))
		if tick >= ticks {
			v := s.sample(ctx, now, false)
			v.Late = worst.Milliseconds()
			tick, ticks = 0, 1
			if worst >= busyLate || v.CPU.Busy >= busyShare {
				ticks = ticksPerPeriod
			}
			worst = 0
			s.cfg.Report(v)
			due = deadline.NextTick(due.Add(-s.cfg.Period/8), s.cfg.Period) // in step with the other nodes and timers
		}
		due = due.Add(step())
		if now = time.Now(); due.Before(now) { // after a stall there is no burst of samples
			due = now.Add(step())
		}
		timer.Reset(time.Until(due))
	}
}

// Poke has a sample taken at once, out of turn: something has happened that deserves one. It never waits.
func (s *Sampler) Poke() {
	select {
	case s.poke <- struct{}{}:
	default:
	}
}

// sample asks the sources that are due, waits a moment for the fast ones, and puts together what is known. out
// of turn, those that are read every period are due unless they are being read.
func (s *Sampler) sample(ctx context.Context, now time.Time, outOfTurn bool) *api.Vitals {
	limit := time.NewTimer(patience)
	defer limit.Stop()
	var asked []*source
	for _, src := range s.sources {
		if src.ask(now, outOfTurn && src.every <= s.cfg.Period) {
			asked = append(asked, src)
		}
	}
	for _, src := range asked {
		if src.every > s.cfg.Period {
			continue
		}
		select {
		case <-src.answered:
		case <-limit.C:
			limit.Reset(0) // no patience for the others either
		case <-ctx.Done():
		}
	}
	return s.assemble(now)
}

func (s *Sampler) assemble(now time.Time) *api.Vitals {
	v := &api.Vitals{At: now.UnixMilli(), Memory: api.MemoryVitals{Exhausted: -1}, Kernel: s.kmsg.take()}
	for _, src := range s.sources {
		src.fill(now, v)
	}
	if !s.last.IsZero() {
		// The wall clock's step against the monotonic clock's.
		v.Clock.Jump = (now.Round(0).Sub(s.last.Round(0)) - now.Sub(s.last)).Milliseconds()
	}
	s.last = now
	v.AgentsDelayed = s.cfg.AgentsDelayed != nil && s.cfg.AgentsDelayed()
	if v.Shortage = ""; s.cfg.Shortage != nil {
		if err := s.cfg.Shortage(); err != nil {
			v.Shortage = err.Error()
		}
	}
	if s.cfg.Degraded != nil {
		v.Degraded = s.cfg.Degraded()
	}
	if s.cfg.Store != nil {
		v.Store = s.cfg.Store()
	}
	if s.cfg.Risks != nil {
		v.Risks = s.cfg.Risks()
	}
	if s.cfg.Certificates != nil {
		v.Certificates = s.cfg.Certificates()
	}
	if s.cfg.Complete != nil {
		s.cfg.Complete(v)
	}
	return v
}

// Once reads every source that is due in the caller's goroutine and returns a sample as of now. It is for
// recorded inputs; Run must not run.
func (s *Sampler) Once(now time.Time) *api.Vitals {
	for _, src := range s.sources {
		if src.due(now) {
			src.begin(now)
			src.end(src.read(now))
		}
	}
	s.kmsg.readRecorded()
	v := s.assemble(now)
	v.Clock.Jump = 0
	return v
}

// Host are the facts of the node.
func (s *Sampler) Host() api.Host { return s.host }

func (s *Sampler) readHeartbeat(time.Time) filler {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	h := s.cfg.Heartbeat(ctx)
	return func(v *api.Vitals, fresh bool) {
		v.Heartbeat = h
		if !fresh {
			v.Heartbeat.Late = 0
			v.Heartbeat.Links = quiet(h.Links)
		}
	}
}

// quiet is links without what was counted.
func quiet(in []api.LinkVitals) []api.LinkVitals {
	out := append([]api.LinkVitals(nil), in...)
	for i := range out {
		out[i].Received, out[i].Lost, out[i].Flaps = 0, 0, 0
	}
	return out
}

func (s *Sampler) readFencing(time.Time) filler {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	paths := s.cfg.Fencing(ctx)
	return func(v *api.Vitals, _ bool) { v.Fencing = paths }
}

func (s *Sampler) readCrashes(time.Time) filler {
	var list []api.DaemonCrashes
	for _, d := range crashlog.Read(s.cfg.RunDir) {
		list = append(list, api.DaemonCrashes{Daemon: d.Name, At: d.Crashes})
	}
	return func(v *api.Vitals, _ bool) { v.Crashes = list }
}
