package supervision

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/supervision/processes"
	"github.com/holdfast-ha/holdfast/internal/ocfexec"
	"github.com/holdfast-ha/holdfast/vitals/supervise"
)

// probe is the last result of a resource's own probe.
type probe struct {
	stop     context.CancelFunc
	cfg      string // what it was started with
	result   string
	failures int
}

// tendProbes runs a goroutine for each active resource that has a probe of its own.
func (s *Supervisor) tendProbes(ctx context.Context, active []processes.Resource) {
	settings := s.cfg.Settings().Supervise
	s.mu.Lock()
	defer s.mu.Unlock()
	for rsc, p := range s.probes {
		here := slices.ContainsFunc(active, func(r processes.Resource) bool { return r.ID == rsc })
		if !here || p.cfg != fmt.Sprint(settings.Of(rsc)) {
			p.stop()
			delete(s.probes, rsc)
		}
	}
	for _, r := range active {
		c := settings.Of(r.ID)
		if len(c.Probe) == 0 || s.probes[r.ID] != nil {
			continue
		}
		one, stop := context.WithCancel(ctx)
		p := &probe{stop: stop, cfg: fmt.Sprint(c)}
		s.probes[r.ID] = p
		s.cfg.Spawn(func(context.Context) { s.probe(one, r.ID, c, p) })
	}
}

// searchPath is where a probe finds its programs.
const searchPath = "/usr/sbin:/usr/bin:/sbin:/bin"

// probe runs the probe of a resource again and again, until the resource stops.
func (s *Supervisor) probe(ctx context.Context, rsc string, c supervise.Config, p *probe) {
	shortage := ocfexec.ShortagePolicy{MaxDelay: ocfexec.MaxShortageDelay,
		MayRetry: func(x ocfexec.Exit) bool { return x.Code != 0 }}
	for {
		select {
		case <-time.After(c.ProbeInterval):
		case <-ctx.Done():
			return
		}
		exit, err := s.cfg.Programs.Exec(ctx, ocfexec.Command{Path: c.Probe[0], Args: c.Probe[1:], Env: []string{"PATH=" + searchPath, "OCF_RESOURCE_INSTANCE=" + rsc},
			Timeout: c.ProbeTimeout, Label: "probe of " + rsc, Shortage: &shortage})
		if ctx.Err() != nil {
			return
		}
		s.mu.Lock()
		switch {
		case err != nil:
			p.result = err.Error()
			p.failures++
		case exit.TimedOut:
			p.result = "timeout"
			p.failures++
		case exit.Code != 0:
			p.result = fmt.Sprintf("exit %d", exit.Code)
			p.failures++
		default:
			p.result, p.failures = "ok", 0
		}
		s.mu.Unlock()
	}
}
