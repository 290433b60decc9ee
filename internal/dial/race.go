// Package dial connects to hosts despite dead addresses and failed name servers.
package dial

import (
	"context"
	"errors"
	"net"
	"time"
)

// FallbackDelay is how long Race waits for an address before it also tries the next one. A dead link must not delay a
// failover, and a host that is only busy still gets its connection.
const FallbackDelay = 300 * time.Millisecond

// Race tries one or more addresses in order, each when the previous one has failed or is slow, and returns the first
// connection.
func Race(ctx context.Context, addrs []string, dial func(context.Context, string) (net.Conn, error)) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type result struct {
		conn net.Conn
		err  error
	}
	results, begun := make(chan result), 0
	begin := func() {
		if begun == len(addrs) {
			return
		}
		addr := addrs[begun]
		begun++
		go func() {
			c, err := dial(ctx, addr)
			select {
			case results <- result{c, err}:
			case <-ctx.Done(): // another one was first, or the time is up
				if err == nil {
					c.Close()
				}
			}
		}()
	}
	begin()
	slow := time.NewTicker(FallbackDelay)
	defer slow.Stop()
	var errs []error
	for {
		select {
		case r := <-results:
			if r.err == nil {
				return r.conn, nil
			}
			if errs = append(errs, r.err); len(errs) == len(addrs) {
				return nil, errors.Join(errs...)
			}
			begin()
		case <-slow.C:
			begin()
		case <-ctx.Done():
			return nil, errors.Join(append(errs, ctx.Err())...)
		}
	}
}
