package supervision

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/vitals/detect"
	"github.com/holdfast-ha/holdfast/vitals/supervise"
)

// Report says how the processes of each resource are watched on this node, and how long it takes at most from a
// hang to the service elsewhere.
func (s *Supervisor) Report(ctx context.Context) ([]api.Supervision, error) {
	out := []api.Supervision{}
	settings, limits, doc := s.cfg.Settings().Supervise, s.limits(), s.cfg.Doc()
	facts := make(map[string]fact)
	err := s.cfg.Worker(ctx, func(w *worker.Worker) {
		for _, r := range w.Running() {
			facts[r.ID] = factOf(w, r.ID)
		}
	})
	if err != nil {
		return nil, err
	}
	verdict := s.preview()
	s.mu.Lock()
	active := s.active
	s.mu.Unlock()
	config, sampled := effective.New(doc, time.Now()), make(map[string][]api.ProcessVitals)
	if v := s.cfg.Last(); v != nil {
		for _, p := range v.Processes {
			sampled[p.Resource] = append(sampled[p.Resource], p)
		}
	}
	for _, r := range active {
		c := settings.Of(r.ID)
		x := api.Supervision{Resource: r.ID, Processes: []api.ProcessVitals{}, OnHang: string(c.OnHang), Monitored: facts[r.ID].monitored,
			Spared: s.spared(&verdict, facts[r.ID])}
		x.Processes = append(x.Processes, sampled[r.ID]...)
		id, _, _ := strings.Cut(r.ID, ":") // an instance of a unique clone has a number
		p := config.Resource(id)
		t := supervise.Timeouts{Demote: p.Timeout("demote"), Stop: p.Timeout("stop"), Start: p.Timeout("start"),
			Promote: p.Timeout("promote"), Promoted: facts[r.ID].promoted, Fencing: config.Options().FencingEnabled}
		t.Noticed, t.How = noticed(limits, c)
		for _, b := range c.Budget(t) {
			x.Budget = append(x.Budget, api.BudgetStage{Name: b.Name, Max: b.Max.Milliseconds()})
		}
		if d, _ := detect.Hung(limits, "D"); !s.checksDisk(r.ID) {
			x.Uninterruptible = d.Milliseconds()
		}
		out = append(out, x)
	}
	return out, nil
}

// noticed is the longest that a process stands still, or the resource's own probe fails, before that counts as a
// hang. Samples come once a second.
func noticed(limits map[string]float64, c supervise.Config) (time.Duration, string) {
	longest, how := time.Duration(0), "never"
	for state, word := range map[string]string{"T": "stopped (state T)", "Z": "a zombie (state Z)"} {
		if limit, _ := detect.Hung(limits, state); limit > longest || limit == longest && state == "T" && limit > 0 {
			longest, how = (limit + time.Second - 1).Truncate(time.Second), word+" for "+limit.String()
		}
	}
	if n := limits["probes"]; len(c.Probe) > 0 && n > 0 {
		if limit := time.Duration(n) * (c.ProbeInterval + c.ProbeTimeout); limit > longest {
			longest, how = limit, fmt.Sprintf("its probe fails %.0f times in a row", n)
		}
	}
	return longest, how
}
