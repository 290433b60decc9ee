package fencer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// Listener hears of fences. An error of it means that the daemon ends.
type Listener struct {
	// Happened takes an event of a fence, whoever asked for it.
	Happened func(api.FenceEvent) error
	// Missed takes the fencing history after a time in which nobody listened: this node may have been fenced.
	Missed func([]api.FenceEvent) error
}

// Listen follows what fenced does until ctx ends, and notices when fenced restarts.
func (f *Fencer) Listen(ctx context.Context, l Listener) {
	for ctx.Err() == nil {
		err := ipc.Watch(ctx, f.client, api.PathFenceEvents, func(ev api.FenceEvent) error {
			if f.set("") {
				f.log.Info("connected to fenced")
			}
			if ev.ID == "" { // the greeting of a stream
				f.poke()
				return f.catchUp(ctx, l)
			}
			return l.Happened(ev)
		})
		if ctx.Err() != nil {
			return
		}
		if errors.Is(err, io.EOF) {
			err = errors.New("fenced closed the connection")
		}
		if f.set(err.Error()) {
			f.log.Warn("no connection to fenced", "err", err)
		}
		f.poke()
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
		}
	}
}

func (f *Fencer) catchUp(ctx context.Context, l Listener) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	var events []api.FenceEvent
	if err := f.client.Call(ctx, http.MethodGet, api.PathFenceHistory, nil, &events); err != nil {
		return fmt.Errorf("cannot get the fencing history: %w", err)
	}
	return l.Missed(events)
}

// poke has fenced's devices sent again.
func (f *Fencer) poke() {
	select {
	case f.wake <- struct{}{}:
	default:
	}
}
