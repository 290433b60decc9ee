package crmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/internal/revision"
	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// toDC has requests answered by the DC.
type toDC struct {
	node      string
	snaps     *snapshots
	client    func(node string) *ipc.Client
	once      *once
	forwarded bool     // the request comes from another node, and is not passed on
	user      string   // for whom a change is made, if not for the caller
	request   *request // of a change, so that it is not made twice; nil for what may be repeated
}

// dcWait is how long a command waits for a DC while one is being elected.
const dcWait = 10 * time.Second

// fenceWait is how long a write waits for a fence if its client has no timeout.
const fenceWait = time.Minute

// limitFenceWait returns how long a blocked write waits: so long that the client still gets the refusal. An agent's
// waits only as long as it asks, because its operation would time out, and a running service would count as failed.
func (t toDC) limitFenceWait(r *http.Request) time.Duration {
	limit := fenceWait
	if timeout, ok := ipc.ReadTimeout(r); ok {
		limit = timeout - time.Second
	}
	if requested, ok := readRequestedWait(r); ok {
		return min(limit, requested)
	}
	if t.named() {
		if o, _ := revision.ParseOrigin(t.request.name); o.Agent != "" {
			return 0
		}
	}
	return limit
}

func readRequestedWait(r *http.Request) (time.Duration, bool) {
	ms, err := strconv.ParseUint(r.URL.Query().Get(api.CIBParamWait), 10, 32)
	return time.Duration(ms) * time.Millisecond, err == nil
}

// noReply is the reply of a request that has none.
type noReply struct{}

// runOnDC calls here if this node is the DC, and otherwise forwards the request. It retries while the DC changes, so
// what is not idempotent needs writeOnDC.
func runOnDC[T any](t toDC, r *http.Request, body any, here func(context.Context) (T, error)) (T, error) {
	var zero T
	give, blockedUntil := time.Now().Add(dcWait), time.Now().Add(t.limitFenceWait(r))
	if timeout, ok := ipc.ReadTimeout(r); ok { // a forwarded request passes it on
		ctx, cancel := context.WithTimeout(r.Context(), timeout)
		defer cancel()
		r = r.WithContext(ctx)
	}
	_, hasOwnLimit := readRequestedWait(r)
	timeLeft := func() time.Duration {
		if hasOwnLimit {
			return max(time.Until(give), time.Until(blockedUntil))
		}
		return time.Until(give)
	}
	var doubt error // of the first try that may have been carried out
	for isFirst := true; ; isFirst = false {
		s, err := t.snaps.await(r.Context(), timeLeft(), func(s *snapshot) bool { return s.dc != "" })
		if err != nil {
			return zero, cmp.Or(unanswered(doubt), explainMissingDC(err))
		}
		began := time.Now()
		v, end, err := tryOnDC(t, r, s, body, here)
		if isFirst { // a DC that was paused refuses late, and only then does the election begin
			give = give.Add(time.Since(began))
		}
		switch {
		case errors.As(err, new(controller.Blocked)) && time.Now().Before(blockedUntil):
			give = time.Now().Add(dcWait)
		case end == settled:
			return v, err
		case t.forwarded && end == unknown:
			return zero, ipc.Errorf(api.CodeIndeterminate, "%v", err)
		case t.forwarded && end == undone:
			return zero, ipc.Errorf(api.CodeNotConnected, "%v", err)
		case end == unknown && doubt == nil:
			doubt, give, t.request.repeated = err, time.Now().Add(dcWait), true // only the next DC can tell
		}
		if timeLeft() < 0 || r.Context().Err() != nil {
			if doubt != nil {
				err = unanswered(doubt)
			}
			return zero, err
		}
		select { // the DC is changing
		case <-time.After(retryPause):
		case <-r.Context().Done():
		}
	}
}

func explainMissingDC(err error) *ipc.Error {
	if !errors.Is(err, context.DeadlineExceeded) {
		return ipc.Errorf(api.CodeNotConnected, "this cluster has no DC at the moment (%v)", err)
	}
	return ipc.Errorf(api.CodeNotConnected, "this cluster has no DC at the moment: see `hcs status`. If nodes are "+
		"missing and will stay off, run `hcs node give-up NODE...`")
}

// unanswered says what is known of a change when nobody could be asked what became of it; nil when there is no doubt.
func unanswered(doubt error) *ipc.Error {
	if doubt == nil {
		return nil
	}
	return ipc.Errorf(api.CodeTimeout, "the DC was lost before it answered, and the outcome is unknown. The change "+
		"may have been made: check before you retry (%v)", doubt)
}

// ending is how a try has ended.
type ending int

const (
	settled ending = iota // with an answer
	undone                // nothing was done, and another node has to be asked
	early                 // nothing was done, and the same node can do it in a moment
	unknown               // nobody knows whether the change was made
)

func tryOnDC[T any](t toDC, r *http.Request, s *snapshot, body any,
	here func(context.Context) (T, error)) (v T, end ending, err error) {
	var zero T
	named := t.named()
	if s.leads {
		v, err = here(r.Context())
		switch {
		case named && (errors.Is(err, store.ErrUncertain) || errors.Is(err, store.ErrDisk) ||
			errors.Is(err, errStopping)):
			return zero, unknown, err
		case errors.As(err, new(controller.Temporary)):
			return zero, early, err
		case !s.acting && isNotLeader(err):
			return zero, undone, err
		case errors.As(err, new(*store.NotLeader)): // a change of the cluster file
			err = fmt.Errorf("%w; %s", err, s.status.ReadOnly)
		}
		return v, settled, err
	}
	if t.forwarded {
		return zero, undone, fmt.Errorf("%s is no longer the DC", t.node)
	}
	ctx, cancel := t.snaps.whileDC(r.Context(), s.dc)
	defer cancel()
	var out any = &v
	if _, none := out.(*noReply); none {
		out = nil
	}
	err = t.client(s.dc).Call(ctx, r.Method, pathClient+t.uri(r.URL), body, out)
	if err != nil && named {
		err = t.request.abbreviate(err)
	}
	refused := (*ipc.Error)(nil)
	switch said := errors.As(err, &refused); {
	case said && refused.Code == api.CodeNotConnected, err != nil && !said && !named:
		return zero, undone, err
	case said && refused.Code == api.CodeIndeterminate && named, err != nil && !said:
		return zero, unknown, err
	}
	return v, settled, err
}

func (t toDC) named() bool { return t.request != nil && t.request.name != "" }

func (t toDC) uri(u *url.URL) string {
	if !t.named() {
		return u.RequestURI()
	}
	named, q := *u, u.Query()
	t.request.encode(q)
	named.RawQuery = q.Encode()
	return named.RequestURI()
}

// writeOnDC is runOnDC for a change, which is made once even if the request is retried.
func writeOnDC[T any](t toDC, r *http.Request, body any, w write[T]) (T, error) {
	if t.forwarded {
		t.request = decodeRequest(r.URL.Query())
	} else {
		t.request = &request{name: revision.RequestName(rand.Text(), t.author(r)), sent: t.once.log.Point()}
	}
	return runOnDC(t, r, body, func(ctx context.Context) (T, error) { return w.commitOnce(ctx, t.once, *t.request) })
}

// commitOnDC is writeOnDC for a request without a body or a reply.
func commitOnDC(t toDC, r *http.Request, commit func(ctx context.Context, request string) error) error {
	_, err := writeOnDC(t, r, nil, write[noReply]{commit: func(ctx context.Context, request string) (noReply, error) {
		return noReply{}, commit(ctx, request)
	}})
	return err
}

// from asks another node for what this request asks for, and reports whether the request names one.
func (t toDC) from(r *http.Request, path string, out any) (elsewhere bool, err error) {
	node := r.URL.Query().Get("node")
	if node == "" || node == t.node {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), callTimeout)
	defer cancel()
	return true, t.client(node).Call(ctx, http.MethodGet, pathClient+path, nil, out)
}
