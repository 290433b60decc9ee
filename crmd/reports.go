package crmd

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// reports brings what the worker of this node has to tell to the DC, and takes what other workers tell when this node is the DC.
type reports struct {
	node, session string
	control       *control
	worker        *worker.Worker
	client        func(node string) *ipc.Client
	wake          chan struct{} // capacity 1: there may be something to report
}

// reportRequest is the body of pathUpdates.
type reportRequest struct {
	api.Updates
	// Attributes were set through the sender since its previous report. The DC needs them before it acts on a result.
	Attributes []attrs.Entry `json:"attributes,omitempty" older:"omit"`
}

// poke has the DC told when it is another node. Any goroutine may call it.
func (r *reports) poke() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// now has the DC told, whichever node it is. Only the loop calls it.
func (r *reports) now(now time.Time) {
	r.poke()
	r.toSelf(now)
}

// toSelf gives the worker's reports to the controller when this node is the DC. Only the loop calls it.
func (r *reports) toSelf(now time.Time) {
	controller.DeliverOwnReports(r.control.machine, r.worker, r.session,
		func(in controller.NodeReported) { r.control.decide(now, in) })
}

// retryPause is the pause before another node is asked again.
const retryPause = 100 * time.Millisecond

// run sends the worker's reports to the DC, as long as that is another node.
func (r *reports) run(ctx context.Context) {
	for {
		select {
		case <-r.wake:
		case <-ctx.Done():
			return
		}
		for r.send(ctx) != nil {
			select {
			case <-time.After(retryPause):
			case <-ctx.Done():
				return
			}
		}
	}
}

// send sends what there is. After an error it is tried again: a DC that is gone is replaced, and the new one
// enlists this node, which empties the list.
func (r *reports) send(ctx context.Context) error {
	var dc string
	var up api.Updates
	var changes []attrs.Entry
	err := r.control.calls.Do(ctx, func(time.Time) {
		dc, up = r.worker.DC(), r.worker.Unsent()
		changes = controller.TakeAttrChanges(r.control.machine, attrs.Channel{Peer: dc})
	})
	if err != nil || dc == "" || dc == r.node {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if err := r.client(dc).Call(ctx, "POST", pathUpdates, reportRequest{up, changes}, nil); err != nil {
		return err
	}
	if n := len(up.Updates); n > 0 {
		return r.control.calls.Post(func(time.Time) { r.worker.Sent(up.Updates[n-1].Seq) })
	}
	return nil
}

// take gives the report of another node to the controller. The node may forget it when this returns nil. While the node
// is being enlisted (again) it has to keep what it reports.
func (r *reports) take(ctx context.Context, in reportRequest) error {
	ok, err := loop.Ask(ctx, r.control.calls, func() bool {
		takes := r.control.machine.Takes(in.Node, in.Session)
		if takes && len(in.Attributes) > 0 {
			r.control.step(time.Now(), controller.AttrReceived{Entries: in.Attributes})
		}
		r.control.step(time.Now(), controller.NodeReported{Updates: in.Updates}) // another session tells of a restart
		return takes
	})
	if err == nil && !ok {
		err = ipc.Errorf(api.CodeError, "%s is not the DC, or %s has not joined it", r.node, in.Node)
	}
	return err
}
