package executor

import (
	"cmp"
	"context"
	"net/netip"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/executor/internal/trigger"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
	"github.com/holdfast-ha/holdfast/crmd/executor/systemd"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// watchResource subscribes to the failure events of a resource that a recurring monitor has found running. The watch
// ends when the resource's last recurring monitor is cancelled.
func (e *Executor) watchResource(ctx context.Context, op Op, out Outcome) {
	rc := out.RC.Effective()
	if !op.IsRecurringMonitor() || out.Status != lrm.Done || rc != lrm.RCOK && rc != lrm.RCPromoted {
		return
	}
	source, ok := e.findEventSource(ctx, op)
	if !ok {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.queue.HasMonitor(op.Rsc) {
		e.triggers.Watch(ctx, op.Rsc, source)
	}
}

// Unwatch ignores the failure events of a resource until its next successful monitor. It is for a caller that kills
// the resource's processes and reports the failure itself.
func (e *Executor) Unwatch(rsc string) { e.triggers.Forget(rsc) }

func (e *Executor) triggerMonitor(rsc string) { e.step(opqueue.Trigger{Rsc: rsc}) }

// findEventSource returns the process, unit or address whose disappearance suggests that a resource has failed.
func (e *Executor) findEventSource(ctx context.Context, op Op) (trigger.Source, bool) {
	switch {
	case op.Class == "systemd", op.Class == "service" && e.serviceIsUnit(ctx, op.Type):
		return trigger.Source{ID: "unit " + op.Type, Watch: func(ctx context.Context, notify func()) error {
			err := e.systemd.Watch(ctx, op.Type, notify)
			if systemd.IsBusError(err) {
				notify() // systemd has re-executed; the monitor renews the watch
			}
			return err
		}}, true
	case op.Class != "ocf" || op.Provider != "holdfast":
	case op.Type == "script" && op.Params["pidfile"] != "":
		return trigger.PIDFile(op.Params["pidfile"])
	case op.Type == "script":
		service, ok := proc.ReadService(e.cfg.RscTmp, cmp.Or(op.Instance, op.Rsc))
		return trigger.Process(service.PID, service.Start), ok
	case op.Type == "postgres":
		service, ok := proc.ReadService(e.cfg.RscTmp, cmp.Or(op.Instance, op.Rsc))
		return trigger.Crash(service.PID, service.Start, op.Params["pgdata"]+"/postmaster.pid"), ok
	case op.Type == "vip":
		text, _, _ := strings.Cut(op.Params["ip"], "/")
		ip, err := netip.ParseAddr(text)
		return e.addresses.Source(ip), err == nil
	}
	return trigger.Source{}, false
}
