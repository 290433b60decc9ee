// Package fencer is crmd's connection to the fenced of its node. It asks for fences, hears of those that others asked for,
// and keeps fenced's devices those of the CIB.
package fencer

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// Fencer is the connection.
type Fencer struct {
	// Node is the node for which PushConfig evaluates rules. Set it before that call.
	Node string
	// Shutdowns, if set, gives PushConfig the present api.FenceConfig.LeftActive.
	Shutdowns interface{ ListLeftActive() []string }

	client *ipc.Client
	log    *slog.Logger
	wake   chan struct{} // capacity 1: fenced may need its configuration

	mu     sync.Mutex
	broken string // why fenced cannot be used, "" when it can
}

// New makes a connection to the fenced behind a socket.
func New(socket string, log *slog.Logger) *Fencer {
	return &Fencer{client: ipc.NewClient(socket), log: log, wake: make(chan struct{}, 1)}
}

// Close ends the connection.
func (f *Fencer) Close() { f.client.Close() }

// State is "ok", or why fenced cannot be used.
func (f *Fencer) State() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.broken != "" {
		return f.broken
	}
	return "ok"
}

func (f *Fencer) set(broken string) (changed bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	changed = f.broken != broken
	f.broken = broken
	return changed
}

const (
	// callTimeout bounds a call that fenced answers at once.
	callTimeout = 5 * time.Second
	// retryPause is the pause between two attempts to reach fenced.
	retryPause = 100 * time.Millisecond
	// restartTime is how long a request waits for a fenced that is restarting.
	restartTime = 10 * time.Second
)

// Fence has a node fenced and returns the result. If fenced is not there, or dies before it answers, it is asked again
// for a while. After that the node counts as not fenced.
func (f *Fencer) Fence(ctx context.Context, req api.FenceRequest) api.FenceResult {
	result, _ := f.TryFence(ctx, req)
	return result
}

// TryFence is Fence, and also reports whether fenced has answered.
func (f *Fencer) TryFence(ctx context.Context, req api.FenceRequest) (result api.FenceResult, isAnswered bool) {
	give := time.Now().Add(restartTime)
	for {
		err := f.client.Call(ctx, http.MethodPost, api.PathFence, req, &result)
		if err == nil {
			return result, true
		}
		refused := (*ipc.Error)(nil)
		isRefused := errors.As(err, &refused) && refused.Code != api.CodeNotConnected
		if ctx.Err() != nil || time.Now().After(give) || isRefused {
			return api.FenceResult{Status: int(lrm.NotConnected), RC: int(lrm.RCError), Reason: err.Error(),
				Action: req.Action}, isRefused
		}
		f.log.Warn("fenced does not answer; retrying", "target", req.Target, "err", err)
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
		}
	}
}

// Check runs an operation on a fence device.
func (f *Fencer) Check(ctx context.Context, check api.FenceCheck) (api.FenceResult, error) {
	var r api.FenceResult
	err := f.client.Call(ctx, http.MethodPost, api.PathFenceTest, check, &r)
	return r, err
}

// AskPower returns the evidence that a remote node is down. It is "" if there is none, or fenced does not answer.
func (f *Fencer) AskPower(ctx context.Context, in api.RemotePower) string {
	var down api.DownNode
	if f.client.Call(ctx, http.MethodPost, api.PathRemotePower, in, &down) != nil {
		return ""
	}
	return down.Reason
}

// BrokenPaths are the fence devices that do not work from this node, as fenced has found by probing them.
func (f *Fencer) BrokenPaths(ctx context.Context) []api.FencePath {
	var health api.FenceHealth
	if err := f.client.Call(ctx, http.MethodGet, api.PathFenceHealth, nil, &health); err != nil {
		return []api.FencePath{{ID: "fenced", Error: err.Error()}}
	}
	var out []api.FencePath
	for _, way := range health.Paths {
		if way.Problem != "" {
			out = append(out, api.FencePath{ID: way.Device, Error: way.Problem, Since: way.Since, Checked: way.Checked, Failures: way.Failures, Probes: way.Probes})
		}
	}
	for _, m := range health.Mappings {
		if m.Survived {
			out = slices.DeleteFunc(out, func(p api.FencePath) bool { return p.ID == m.Device })
			out = append(out, api.FencePath{ID: m.Device, Error: m.Detail, Survived: true})
		}
	}
	return out
}
