package tasks

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// fencedTimeout lets the devices be shown and corrected while fenced hangs.
const fencedTimeout = 5 * time.Second

// readFenceHistory returns the newest entry first.
func (h *helper) readFenceHistory(ctx context.Context) ([]api.FenceEvent, error) {
	history, err := get[[]api.FenceEvent](ctx, h.s.Fencer(), api.PathFenceHistory)
	slices.SortStableFunc(history, func(a, b api.FenceEvent) int { return cmp.Compare(b.At, a.At) })
	return history, err
}

// findDeviceFault says what was observed against a device, or returns "". Probes can be rare, and switch nothing, so
// the last fence counts too.
func findDeviceFault(id string, health api.FenceHealth, history []api.FenceEvent) string {
	if slices.ContainsFunc(health.Paths, func(w api.FenceWay) bool { return w.Device == id && w.Problem != "" }) {
		return id + " does not work from " + health.Node
	}
	last := slices.IndexFunc(history, func(e api.FenceEvent) bool {
		return !e.Pending() && slices.Contains(strings.Split(e.Result.Device, ","), id)
	})
	if last >= 0 && history[last].State == api.FenceFailed {
		return "the last fence with " + id + " failed"
	}
	return ""
}

func addDeviceFault(route api.FenceRoute, health api.FenceHealth, history []api.FenceEvent) api.FenceRoute {
	for _, step := range route.Steps {
		route.Problem = cmp.Or(route.Problem, findDeviceFault(step.Device, health, history))
	}
	return route
}

func (h *helper) readFencing(ctx context.Context) protocol.Fencing {
	ctx, cancel := context.WithTimeout(ctx, fencedTimeout)
	defer cancel()
	f := protocol.Fencing{Devices: []protocol.FenceDevice{}}
	health, healthErr := get[api.FenceHealth](ctx, h.s.Fencer(), api.PathFenceHealth)
	history, historyErr := h.readFenceHistory(ctx)
	if err := cmp.Or(healthErr, historyErr); err != nil {
		f.Problem = err.Error()
	}
	f.History = append([]api.FenceEvent{}, history...)
	config := effective.New(h.secrets.Hide(h.secrets.doc), h.s.Now())
	for _, r := range config.FenceDevices() {
		d := protocol.FenceDevice{ID: r.ID, Agent: r.Agent.Type, Disabled: r.IsDisabled(),
			Fault: findDeviceFault(r.ID, health, history), Params: []protocol.Setting{}, Mappings: []api.FenceMapping{}}
		for _, p := range r.Params(config.DefaultNode()).Sorted() {
			d.Params = append(d.Params, protocol.Setting{Key: p.Name, Value: p.Value})
		}
		if i := slices.IndexFunc(health.Paths, func(w api.FenceWay) bool { return w.Device == r.ID }); i >= 0 {
			d.Probe = &health.Paths[i]
		}
		for _, m := range health.Mappings {
			if m.Device == r.ID {
				d.Mappings = append(d.Mappings, m)
			}
		}
		f.Devices = append(f.Devices, d)
	}
	return f
}
