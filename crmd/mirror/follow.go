// Package mirror copies the status section of the CIB from the DC to the other nodes. The DC sends it whole once, then the
// differences. It is never on disk.
package mirror

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// Path is where the DC sends its status section: a stream of api.Mirror.
const Path = "/peer/v1/mirror"

// State is what a node publishes of itself.
type State struct {
	Doc     *cibxml.Element // the whole CIB
	Log     api.LogPosition // how far the configuration log is committed
	Tickets int64           // revision of the tickets
	Obeys   string          // the DC that has enlisted this node
	Leads   bool            // this node is the DC
	Acting  bool            // it leads without a raft majority
	Next    <-chan struct{} // closed when there is a newer state
}

// Follower keeps this node's copy of the status section that of the DC which it obeys.
type Follower struct {
	Node, Session string // this one's
	Now           func() State
	// Client reaches the crmd of another node.
	Client func(node string) *ipc.Client
	// Take is given every new copy of the status section, with what the DC has said beside it.
	Take func(dc string, status *cibxml.Element, said api.Mirror) error
	// Stale, if set, is told why the copy has not been updated for staleAfter, and "" when that is over.
	Stale func(reason string)
	Log   *slog.Logger

	failingSince time.Time // zero while updates arrive
	stale        bool
}

// staleAfter is how long updates may fail before the copy counts as stale. A change of DC takes less.
const staleAfter = 3 * time.Second

// noteResult takes the error with which a mirror has ended, or nil when an update has arrived or none is expected.
func (f *Follower) noteResult(dc string, err error) {
	if err == nil {
		f.failingSince = time.Time{}
	} else if f.failingSince.IsZero() {
		f.failingSince = time.Now()
	}
	stale := err != nil && time.Since(f.failingSince) >= staleAfter
	if stale == f.stale {
		return
	}
	reason := ""
	if f.stale = stale; stale {
		reason = fmt.Sprintf("cannot follow the status of the DC %s: %v", dc, err)
		f.Log.Warn("the status on this node is stale", "dc", dc, "err", err)
	}
	if f.Stale != nil {
		f.Stale(reason)
	}
}

// retryPause is the pause between two connections to a DC.
const retryPause = 100 * time.Millisecond

// Run follows the DC, whichever it is, until ctx ends.
func (f *Follower) Run(ctx context.Context) {
	for ctx.Err() == nil {
		s := f.Now()
		if s.Obeys == "" || s.Obeys == f.Node {
			f.noteResult("", nil)
			select {
			case <-s.Next:
			case <-ctx.Done():
			}
			continue
		}
		if err := f.follow(ctx, s.Obeys); ctx.Err() == nil {
			f.noteResult(s.Obeys, err)
		}
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
		}
	}
}

// errOtherDC ends a mirror because this node takes orders from another DC now.
var errOtherDC = errors.New("another node is the DC")

func (f *Follower) follow(ctx context.Context, dc string) error {
	ctx, cancel := context.WithCancel(ctx)
	watching := make(chan struct{})
	go func() { defer close(watching); f.whileObeying(ctx, dc); cancel() }()
	defer func() { cancel(); <-watching }()
	path := fmt.Sprintf("%s?node=%s&session=%s", Path, url.QueryEscape(f.Node), url.QueryEscape(f.Session))
	var doc *cibxml.Element
	return watch(ctx, f.Client(dc), path, func(m api.Mirror) error {
		next, err := applied(doc, m)
		if err != nil {
			return err
		}
		doc = next
		if f.Now().Obeys != dc {
			return errOtherDC
		}
		f.noteResult(dc, nil)
		return f.Take(dc, doc.Child("status"), m)
	})
}

// whileObeying returns when this node takes orders from another DC, or when ctx ends. The end of the mirror tells the old
// DC, which may still lead: a node that was alone for a moment obeys itself since then.
func (f *Follower) whileObeying(ctx context.Context, dc string) {
	for s := f.Now(); s.Obeys == dc; s = f.Now() {
		select {
		case <-s.Next:
		case <-ctx.Done():
			return
		}
	}
}

// firstTimeout is how long the DC may take to send its first value.
const firstTimeout = 5 * time.Second

// watch reads the DC's stream until it ends, or is silent for too long: a DC that lost its power ends no connection, and may
// lead again before anybody has noticed.
func watch(ctx context.Context, dc *ipc.Client, path string, fn func(api.Mirror) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	patience := firstTimeout
	silent := time.AfterFunc(patience, func() { cancel(errSilent) })
	defer silent.Stop()
	heard := func() {
		if patience > 0 {
			silent.Reset(patience)
		}
	}
	err := ipc.WatchAlive(ctx, dc, path, heard, func(m api.Mirror) error {
		if patience = mirrorPatience * time.Duration(m.Every) * time.Millisecond; patience == 0 {
			silent.Stop()
		}
		heard()
		return fn(m)
	})
	if errors.Is(context.Cause(ctx), errSilent) {
		return errSilent
	}
	return err
}

var errSilent = errors.New("the DC does not respond")

// applied applies a step of the mirror to a document that holds nothing but the status section.
func applied(doc *cibxml.Element, m api.Mirror) (*cibxml.Element, error) {
	text := m.Full
	if text == "" {
		text = m.Patch
	}
	if text == "" {
		return doc, nil // only the counters changed
	}
	e, err := cibxml.Parse(text)
	if err != nil {
		return nil, fmt.Errorf("cannot mirror the DC's status: %w", err)
	}
	if m.Full != "" {
		return cibxml.New("cib").Append(e), nil
	}
	if doc == nil {
		return nil, errors.New("cannot mirror the DC's status: received a diff before the first snapshot")
	}
	return cib.ApplyPatch(doc, e, false)
}
