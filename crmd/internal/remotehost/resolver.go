package remotehost

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"
)

const (
	// lookupTimeout leaves the resolver time to try several name servers.
	lookupTimeout = 30 * time.Second
	// freshAnswerWait is how long a look-up may take before the previous answer is used.
	freshAnswerWait = 20 * time.Millisecond
)

// errLookupPending is the error of a name whose first look-up has not ended.
var errLookupPending = errors.New("the name look-up has not ended")

// resolver keeps name servers out of the timeouts of probes and heartbeats. Look-ups run in the background, and a name
// keeps its last addresses while they are slow or fail.
type resolver struct {
	lookUp func(ctx context.Context, network, host string) ([]netip.Addr, error)
	spawn  func(func(context.Context))

	mu    sync.Mutex
	names map[string]*hostName
}

type hostName struct {
	addrs    []netip.Addr
	err      error         // of the last look-up
	inFlight chan struct{} // closed when the look-up ends, nil if there is none
}

// resolve returns the IP addresses of the host in host:port.
func (r *resolver) resolve(ctx context.Context, address string) ([]netip.Addr, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip}, nil
	}
	name, ended, isAnswered := r.startLookup(host)
	var giveUp <-chan time.Time
	if isAnswered {
		giveUp = time.After(freshAnswerWait)
	}
	select {
	case <-ended:
	case <-giveUp:
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(name.addrs) == 0 {
		return nil, fmt.Errorf("cannot resolve %s: %w", host, name.err)
	}
	return name.addrs, nil
}

// startLookup joins a look-up that is in flight. isAnswered reports whether an earlier one has ended.
func (r *resolver) startLookup(host string) (name *hostName, ended <-chan struct{}, isAnswered bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.names[host] == nil {
		r.names[host] = &hostName{err: errLookupPending}
	}
	if name = r.names[host]; name.inFlight == nil {
		name.inFlight = make(chan struct{})
		r.spawn(func(ctx context.Context) {
			ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
			defer cancel()
			addrs, err := r.lookUp(ctx, "ip", host)
			r.mu.Lock()
			defer r.mu.Unlock()
			if name.err = err; err == nil {
				name.addrs = addrs
			}
			close(name.inFlight)
			name.inFlight = nil
		})
	}
	return name, name.inFlight, name.err != errLookupPending
}
