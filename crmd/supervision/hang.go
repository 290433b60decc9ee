package supervision

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/supervision/processes"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/vitals/detect"
	"github.com/holdfast-ha/holdfast/vitals/supervise"
)

// look acts on main processes that hang in a sample, by the thresholds of the detector process.hung.
func (s *Supervisor) look(ctx context.Context, active []processes.Resource, v *api.Vitals) {
	limits := s.limits()
	for _, r := range active {
		reason := ""
		var all []supervise.Process
		for i := range v.Processes {
			p := &v.Processes[i]
			if p.Resource != r.ID || p.State == "-" {
				continue
			}
			all = append(all, supervise.Process{PID: p.PID, Start: p.Start})
			if why := hangs(limits, p); p.Main && why != "" && !s.leftToAgent(limits, p) {
				reason = why
			}
		}
		if reason == "" {
			s.step(supervise.Recovered{Resource: r.ID})
			continue
		}
		var f fact
		if s.cfg.Worker(ctx, func(w *worker.Worker) { f = factOf(w, r.ID) }) != nil {
			return
		}
		verdict := s.preview()
		in := supervise.Hung{Resource: r.ID, Reason: reason, Processes: all, Spared: s.spared(&verdict, f) != ""}
		if !in.Spared {
			in.Elsewhere = s.canFailOver(&verdict, f)
			s.step(readFailures(s.cfg.Doc(), s.cfg.Node, r.ID))
		}
		if todo := s.step(in); len(todo) > 0 {
			state := hungProcesses(r.ID, v) // before they are killed
			for _, o := range todo {
				s.perform(ctx, o, in.Reason, state, f.promoted)
			}
		}
	}
}

// hangs says why a process hangs, "" when it does not.
func hangs(limits map[string]float64, p *api.ProcessVitals) string {
	if limit, _ := detect.Hung(limits, p.State); limit > 0 && p.For >= (limit-detect.Tolerance).Milliseconds() {
		return detect.HungText(p)
	}
	if n := limits["probes"]; n > 0 && float64(p.Failures) >= n {
		return fmt.Sprintf("the probe of %s failed %d times in a row: %s", p.Resource, p.Failures, p.Probe)
	}
	return ""
}

// leftToAgent reports whether a process only waits for a disk, and its agent decides what follows from that.
func (s *Supervisor) leftToAgent(limits map[string]float64, p *api.ProcessVitals) bool {
	awake := *p
	awake.State = "S"
	return p.State == "D" && hangs(limits, &awake) == "" && s.checksDisk(p.Resource)
}

func (s *Supervisor) checksDisk(rsc string) bool {
	return slices.ContainsFunc(s.finder.Found(), func(p processes.Process) bool {
		return p.Resource == rsc && p.ChecksDisk
	})
}

// perform does what follows a hang. state is what the processes of the resource were doing.
func (s *Supervisor) perform(ctx context.Context, o supervise.Output, reason string, state []api.HungProcess, promoted bool) {
	switch o := o.(type) {
	case supervise.Kill:
		if s.cfg.Unwatch != nil {
			s.cfg.Unwatch(o.Resource)
		}
		for _, p := range o.Processes {
			if proc.Alive(p.PID, p.Start) {
				s.cfg.Log.Warn("killing a hung process", "rsc", o.Resource, "pid", p.PID, "because", reason)
				_ = syscall.Kill(p.PID, syscall.SIGKILL) // ESRCH: it has ended meanwhile
			}
		}
	case supervise.Fail:
		if ctx.Err() != nil {
			return
		}
		fencing := effective.New(s.cfg.Doc(), time.Now()).Options().FencingEnabled
		limit := s.cfg.Settings().Supervise.Of(o.Resource).StopLimit(promoted, fencing)
		s.cfg.Fail(worker.Hang{Resource: o.Resource, Fatal: o.Leave, Hang: s.cfg.Hang(reason, state), StopLimit: limit.Milliseconds()})
	}
}

// maxHungProcesses bounds the processes that an incident shows.
const maxHungProcesses = 8

// hungProcesses says what the processes of a resource were doing in a sample.
func hungProcesses(rsc string, v *api.Vitals) []api.HungProcess {
	var list []api.HungProcess
	for _, p := range v.Processes {
		if p.Resource == rsc && len(list) < maxHungProcesses {
			x := api.HungProcess{PID: p.PID, Comm: p.Comm, State: p.State, WChan: p.WChan, Stack: proc.Stack("/proc", p.PID)}
			if now, err := proc.Read(p.PID); err == nil {
				x.PPID = now.PPID
			}
			list = append(list, x)
		}
	}
	return list
}
