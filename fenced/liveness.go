package fenced

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
)

// listen asks corosyncd for a node's last heartbeat. Without an answer the plan waits for the view.
func (d *Daemon) listen(l plan.Listen) {
	d.spawn(func(ctx context.Context) {
		if silence, err := d.silenceOf(ctx, l.Node); err == nil {
			_ = d.post(func(now time.Time) { d.give(now, plan.Silence{Op: l.Op, For: silence}) })
		}
	})
}

func (d *Daemon) silenceOf(ctx context.Context, node string) (time.Duration, error) {
	if strings.EqualFold(node, d.node) {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	asked := time.Now() // before the answer, so that a slow one does not look like silence
	var links []api.LinkStatus
	if err := d.corosync.Call(ctx, http.MethodGet, api.PathLinks, nil, &links); err != nil {
		return 0, err
	}
	id := device.NodeIDs(d.view.Load().Nodes)[strings.ToLower(node)]
	silence := time.Duration(math.MaxInt64)
	for _, l := range links {
		if l.Node == id && l.LastHeard > 0 {
			silence = min(silence, asked.Sub(time.UnixMilli(l.LastHeard)))
		}
	}
	return silence, nil
}

// preempted takes the news that another node has removed this node's SCSI key. During a partition no other message
// says that this node was fenced, and it would keep its floating addresses. The event goes to this node's crmd only,
// because one disk proves nothing to the others. Any goroutine may call it.
func (d *Daemon) preempted(disk string) {
	_ = d.post(func(now time.Time) {
		v, book := d.view.Load(), d.state.mappings.book
		usesSCSI := func(dev api.FenceDevice) bool {
			x := book.Device(dev.ID)
			return x != nil && x.Kind.IsReservation()
		}
		if v == nil || !slices.ContainsFunc(d.state.config.Devices, usesSCSI) {
			return
		}
		i := slices.IndexFunc(v.Departed, d.mayHaveFenced)
		if i < 0 {
			return
		}
		by, incarnation := v.Departed[i].Name, d.incarnationOf(d.node)
		d.log.Error("this node was fenced from a disk during a partition", "disk", disk, "by", by)
		d.announce(plan.Announce{Event: api.FenceEvent{
			ID: fmt.Sprintf("preempted-%s-%d", d.node, incarnation), Target: d.node, Action: device.Off,
			Client: "fenced", Origin: d.node, State: api.FenceDone, Incarnation: incarnation, At: now.UnixMilli(),
			Reason: "its key was removed from " + disk,
			Result: api.FenceResult{Delegate: by, Action: device.Off, Started: now.UnixMilli(), Done: now.UnixMilli()},
		}})
	})
}

// mayHaveFenced reports whether a missing node may still be running. Only the loop calls it.
func (d *Daemon) mayHaveFenced(node api.Departed) bool {
	return node.How == api.DepartureLost &&
		!slices.ContainsFunc(d.state.fencer.History(node.Name), func(e api.FenceEvent) bool {
			return e.State == api.FenceDone && e.Action != device.On && e.Incarnation == node.Incarnation
		})
}
