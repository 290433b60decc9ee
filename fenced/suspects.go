package fenced

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/internal/mapping"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// remoteSuspect is a silent remote node. It stays one for as long as crmd repeats its question.
type remoteSuspect struct {
	api.DownNode
	isDown chan struct{} // closed when DownNode has a reason
	until  time.Time
}

// remoteLease is how long a remote node stays a suspect after crmd's last question has ended.
const remoteLease = time.Second

// watchSuspects gives the executor the suspects that this node has to ask about. Without fencing, nothing would
// correct a wrong reading before resources start elsewhere. Only the loop calls it.
func (d *Daemon) watchSuspects(now time.Time) {
	s := &d.state
	maps.DeleteFunc(s.remotes, func(_ string, r *remoteSuspect) bool { return !now.Before(r.until) })
	var watch device.Watch
	add := func(x api.Suspect) {
		watch.Suspects = append(watch.Suspects, device.Suspect{Suspect: x, Levels: s.fencer.ListLevels(x.Name)})
	}
	if v := d.view.Load(); v != nil && s.config.Enabled {
		for _, x := range v.Suspects {
			if plan.IsAsker(v, func(member string) bool { return s.mappings.book.CanAsk(member, x.Name) }) {
				add(x)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(s.remotes)) {
			add(s.remotes[name].Suspect)
		}
	}
	d.give(now, watch)
}

// reportDown passes evidence on to corosyncd, or to crmd. If that fails, the grace period runs out. Only the loop
// calls it.
func (d *Daemon) reportDown(down api.DownNode) {
	d.log.Warn("found evidence that a silent node is down", "node", down.Name, "evidence", down.Reason)
	if r := d.state.remotes[down.Name]; r == nil || r.Suspect != down.Suspect {
		d.spawn(func(ctx context.Context) { tellCorosyncd(ctx, d, api.PathDownNode, down) })
	} else if r.Reason == "" {
		r.Reason = down.Reason
		close(r.isDown)
	}
}

// reportFenced spares a fenced member the grace period. The DC would report it too, but may be that member. Only the
// loop calls it.
func (d *Daemon) reportFenced(e *api.FenceEvent) {
	v := d.view.Load()
	if v == nil || v.Grace == 0 || e.State != api.FenceDone || !e.Result.Proven() || e.Action == device.On {
		return
	}
	for _, m := range v.Members {
		if m.ID != v.Local && m.Name == e.Target && m.Incarnation == e.Incarnation {
			fenced := api.FencedNode{ID: m.ID, Incarnation: m.Incarnation}
			d.spawn(func(ctx context.Context) { tellCorosyncd(ctx, d, api.PathFencedNode, fenced) })
		}
	}
}

func tellCorosyncd[T api.DownNode | api.FencedNode](ctx context.Context, d *Daemon, path string, news T) {
	one, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	if err := d.corosync.Call(one, http.MethodPost, path, news, nil); err != nil && ctx.Err() == nil {
		d.log.Warn("cannot tell corosyncd that a node is down", "err", err)
	}
}

func (d *Daemon) serveRemotePower(w http.ResponseWriter, r *http.Request) {
	var in api.RemotePower
	err := ipc.Read(r, &in)
	if err == nil && (in.Node == "" || in.Wait < 0 || in.Wait > time.Hour.Milliseconds()) {
		err = ipc.Errorf(api.CodeInvalidParam, "invalid request: it needs a node, and a wait of at most an hour")
	}
	var down api.DownNode
	switch {
	case err != nil:
	case in.Wait == 0:
		d.spawn(func(ctx context.Context) { d.checkRemotePower(ctx, in.Node) })
	default:
		down, err = d.awaitRemoteDown(r.Context(), in.Node, time.Duration(in.Wait)*time.Millisecond)
	}
	d.reply(w, err, down)
}

// checkRemotePower lets the executor see which devices read on for a running node. One node is checked at a time,
// because all of them join a new DC at once.
func (d *Daemon) checkRemotePower(ctx context.Context, node string) {
	d.remoteCheck.Lock()
	defer d.remoteCheck.Unlock()
	devices, _ := query(ctx, d, func() []*mapping.Device { // none at shutdown
		return slices.DeleteFunc(d.state.mappings.book.ListPowerDevices(node), func(dev *mapping.Device) bool {
			return d.file.Load().Fencing.Probe == 0 || d.state.exec.HasReadOn(dev.ID, node)
		})
	})
	for _, dev := range devices {
		inspection{Daemon: d, device: dev}.ask(ctx, device.Status, node, device.Verification{Inspect: true})
	}
}

func (d *Daemon) awaitRemoteDown(ctx context.Context, node string, wait time.Duration) (api.DownNode, error) {
	suspect, err := query(ctx, d, func() *remoteSuspect {
		now := time.Now()
		if d.state.remotes[node] == nil {
			d.state.remotes[node] = &remoteSuspect{isDown: make(chan struct{}),
				DownNode: api.DownNode{Suspect: api.Suspect{Name: node, LastHeard: now.UnixMilli()}}}
		}
		r := d.state.remotes[node]
		r.until = now.Add(wait + remoteLease)
		d.watchSuspects(now)
		return r
	})
	if err != nil {
		return api.DownNode{}, err
	}
	time.AfterFunc(wait+remoteLease, func() { _ = d.post(d.watchSuspects) }) // fails only at shutdown
	select {
	case <-suspect.isDown:
		return suspect.DownNode, nil
	case <-time.After(wait):
	case <-ctx.Done():
	}
	return api.DownNode{}, nil
}
