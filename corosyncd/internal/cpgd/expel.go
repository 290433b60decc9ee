package cpgd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/internal/vsync"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// fenceBackoff is the time between two fence requests for one node.
const fenceBackoff = 10 * time.Second

func (d *daemon) receive(in vsync.Input) {
	if r, ok := in.(vsync.Received); ok {
		if kill, ok := r.Message.(vsync.Kill); ok {
			d.stop(fmt.Errorf("node %d has expelled this node: %s", r.From, kill.Reason))
			return
		}
	}
	d.server.Step(in)
}

// expel stops a member's cpgd and has the node fenced. Stopping its corosyncd would not do: that restarts within the
// token, unnoticed.
func (d *daemon) expel(ctx context.Context, id api.NodeID, reason string) {
	view := d.views.Load()
	target := view.Member(id)
	if target == nil {
		return
	}
	if _, inFlight := d.expelling.LoadOrStore(id, true); inFlight {
		return
	}
	d.log.Warn("expelled a node", "node", target.Name, "reason", reason)
	d.peers.Send(id, vsync.Kill{Reason: reason})
	d.tasks.Go(func() {
		defer d.expelling.Delete(id)
		if err := d.fence(ctx, view.Member(d.self).Name, target, reason); err != nil {
			d.log.Error("cannot fence an expelled node", "node", target.Name, "err", err)
		}
		if id == d.self {
			d.stop(fmt.Errorf("this node was expelled: %s", reason))
		}
		select {
		case <-time.After(fenceBackoff):
		case <-ctx.Done():
		}
	})
}

func (d *daemon) fence(ctx context.Context, origin string, target *api.Member, reason string) error {
	fencer := ipc.NewClient(d.dirs.Socket("fenced"))
	defer fencer.Close()
	var config api.FenceConfig
	if err := fencer.Call(ctx, http.MethodGet, api.PathFenceConfig, nil, &config); err != nil {
		return err
	}
	if !config.Enabled {
		return errors.New("stonith-enabled is false")
	}
	request := api.FenceRequest{ID: fmt.Sprintf("cpgd-%d-%d", d.self, time.Now().UnixNano()), Target: target.Name,
		Action: cmp.Or(config.Action, "reboot"), Incarnation: target.Incarnation, Client: "cpgd", Origin: origin,
		Reason: reason}
	var result api.FenceResult
	if err := fencer.Call(ctx, http.MethodPost, api.PathFence, request, &result); err != nil || result.Proven() {
		return err
	}
	return errors.New(result.Reason)
}
