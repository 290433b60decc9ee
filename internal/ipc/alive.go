package ipc

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"time"
)

// codeTimeout is Pacemaker's exit code for a request without an answer.
const codeTimeout = 124

// aliveTries is how many questions in a row a daemon that stands still has not answered. They are counted, because the client may have
// stood still itself.
const aliveTries = 6

// How long clients wait for a daemon that stands still.
const (
	// PersonWaits is for hcs.
	PersonWaits = 30 * time.Second
	// AgentWaits is for the commands that agents call. Their operations should not fail sooner on a node that is merely slow.
	AgentWaits = 2 * time.Minute
)

// NewImpatientClient is like NewClient. A request may take any time while the daemon runs. If the daemon stands still for as long as the
// client waits, the request ends with an *Error with code 124.
func NewImpatientClient(socket string, waits time.Duration) *Client {
	c := NewClient(socket)
	c.http.Transport = &impatient{Transport: c.http.Transport.(*http.Transport), who: c.who, timeout: waits / aliveTries}
	return c
}

// impatient asks a daemon whether it runs while its answer has not begun.
type impatient struct {
	*http.Transport
	who     string
	timeout time.Duration
}

func (t *impatient) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx, end := context.WithCancelCause(req.Context())
	waiting, answered := context.WithCancel(ctx)
	defer answered()
	still := Errorf(codeTimeout, "%s has not answered for %s: it is stopped or hangs. It may still carry out this "+
		"request when it resumes; use another node in the meantime", t.who, aliveTries*t.timeout)
	go func() {
		if t.standsStill(waiting) {
			end(still)
		}
	}()
	resp, err := t.Transport.RoundTrip(req.WithContext(ctx))
	if err != nil {
		if end(nil); context.Cause(ctx) == error(still) {
			err = still
		}
		return nil, err
	}
	resp.Body = &ending{resp.Body, end}
	return resp, nil
}

// standsStill returns true when the daemon does, and false when ctx ends before.
func (t *impatient) standsStill(ctx context.Context) bool {
	for silent := 1; silent < aliveTries; { // the request itself is the first question
		select {
		case <-ctx.Done():
			return false
		case <-time.After(t.timeout):
		}
		for silent = 1; silent < aliveTries && !t.answers(ctx); silent++ {
		}
	}
	return ctx.Err() == nil
}

// answers sends "OPTIONS *", which the HTTP server of every version answers without a route or a right.
func (t *impatient) answers(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	req := &http.Request{Method: http.MethodOptions, URL: &url.URL{Scheme: "http", Host: "node", Opaque: "*"}, Header: http.Header{}}
	resp, err := t.Transport.RoundTrip(req.WithContext(ctx))
	if err != nil {
		return ctx.Err() == nil // a daemon that is stopping takes no new connection, and ends its requests by itself
	}
	resp.Body.Close()
	return true
}

// ending is a body that releases the context of its request.
type ending struct {
	io.ReadCloser
	end context.CancelCauseFunc
}

func (e *ending) Close() error {
	defer e.end(nil)
	return e.ReadCloser.Close()
}
