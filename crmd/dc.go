package crmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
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

// do does something on the DC: here when this node is it, else by passing the request on. While the DC changes, it tries
// again. What must not be done twice needs change.
func (t toDC) do(r *http.Request, body, out any, here func(ctx context.Context) (any, error)) (any, error) {
	give := time.Now().Add(dcWait)
	var doubt error // of the first try that may have been carried out
	for {
		s, err := t.snaps.await(r.Context(), time.Until(give), func(s *snapshot) bool { return s.dc != "" })
		if err != nil {
			return nil, cmp.Or(unanswered(doubt), ipc.Errorf(api.CodeNotConnected, "this cluster has no DC at the moment (%v)", err))
		}
		v, end, err := t.try(r, s, body, out, here)
		switch {
		case end == settled:
			return v, err
		case t.forwarded && end == unknown:
			return nil, ipc.Errorf(api.CodeIndeterminate, "%v", err)
		case t.forwarded && end == undone:
			return nil, ipc.Errorf(api.CodeNotConnected, "%v", err)
		case end == unknown && doubt == nil:
			doubt, give, t.request.repeated = err, time.Now().Add(dcWait), true // only the next DC can tell
		}
		if time.Now().After(give) || r.Context().Err() != nil {
			if doubt != nil {
				err = unanswered(doubt)
			}
			return nil, err
		}
		select { // the DC is changing
		case <-time.After(retryPause):
		case <-r.Context().Done():
		}
	}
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

func (t toDC) try(r *http.Request, s *snapshot, body, out any, here func(ctx context.Context) (any, error)) (v any, end ending, err error) {
	named := t.named()
	if s.leads {
		v, err = here(r.Context())
		switch {
		case named && (errors.Is(err, store.ErrUncertain) || errors.Is(err, errStopping)):
			return nil, unknown, err
		case errors.As(err, new(controller.Temporary)):
			return nil, early, err
		case !s.acting && isNotLeader(err):
			return nil, undone, err
		}
		return v, settled, err
	}
	if t.forwarded {
		return nil, undone, fmt.Errorf("%s is no longer the DC", t.node)
	}
	ctx, cancel := t.snaps.whileMember(r.Context(), s.dc)
	defer cancel()
	err = t.client(s.dc).Call(ctx, r.Method, pathClient+t.uri(r.URL), body, out)
	if err != nil && named {
		err = t.request.abbreviate(err)
	}
	refused := (*ipc.Error)(nil)
	switch said := errors.As(err, &refused); {
	case said && refused.Code == api.CodeNotConnected, err != nil && !said && !named:
		return nil, undone, err
	case said && refused.Code == api.CodeIndeterminate && named, err != nil && !said:
		return nil, unknown, err
	}
	return out, settled, err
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

// change is do for what is written to the configuration log. make gets the name of the request. If an earlier try has made the change already,
// made answers instead, and gets the version of the CIB that came of it.
func (t toDC) change(r *http.Request, body, out any, make func(ctx context.Context, request string) (any, error), made func(version string) any) (any, error) {
	if t.forwarded {
		t.request = decodeRequest(r.URL.Query())
	} else {
		t.request = &request{name: revision.RequestName(rand.Text(), t.author(r)), sent: t.once.log.Point()}
	}
	return t.do(r, body, out, func(ctx context.Context) (any, error) { return t.once.do(ctx, *t.request, make, made) })
}

// nothing is what a change without a value answers.
func nothing(string) any { return nil }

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
