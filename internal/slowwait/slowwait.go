// Package slowwait tells a command which of its waits take long, so that it can say so.
package slowwait

import (
	"context"
	"time"
)

// interval is the time until a wait is reported, and between its reports.
const interval = 2 * time.Second

// Wait is something that a command waits for.
type Wait struct {
	// For completes "waiting for".
	For string
	// Request is the body of an unanswered request, if it has one.
	Request any
}

// Reporter is called while a wait lasts. Its context ends with the wait, and has no Reporter.
type Reporter func(context.Context, Wait)

type reporterKey struct{}

// WithReporter returns a context whose slow waits go to report, or nowhere if that is nil.
func WithReporter(ctx context.Context, report Reporter) context.Context {
	return context.WithValue(ctx, reporterKey{}, report)
}

// Begin starts a wait. Nothing is reported after end has returned.
func Begin(ctx context.Context, w Wait) (end func()) {
	report, _ := ctx.Value(reporterKey{}).(Reporter)
	if report == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(WithReporter(ctx, nil))
	done := make(chan struct{})
	timer := time.AfterFunc(interval, func() {
		defer close(done)
		for ctx.Err() == nil {
			report(ctx, w)
			select {
			case <-time.After(interval):
			case <-ctx.Done():
			}
		}
	})
	return func() {
		if cancel(); !timer.Stop() {
			<-done
		}
	}
}
