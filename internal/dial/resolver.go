package dial

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"
)

// lookupTimeout leaves the resolver time to try several name servers.
const lookupTimeout = 30 * time.Second

// ErrLookupPending is the error of a name whose first lookup has not ended.
var ErrLookupPending = errors.New("the name server has not answered yet")

// Resolver keeps name servers out of a failover: they may run on the failed node. Lookups run in the background, and a
// name keeps its last addresses while they are slow or fail.
type Resolver struct {
	LookUp func(ctx context.Context, network, host string) ([]netip.Addr, error)
	Spawn  func(func(context.Context))
	// MaxWait is how long a lookup may take before the previous addresses are used.
	MaxWait time.Duration
	// KeepsDeleted also keeps the addresses of a name that no longer exists, which may be another machine's by now.
	KeepsDeleted bool

	mu    sync.Mutex
	names map[string]*hostName
}

// Default is the resolver of this process for fence devices and the quorum device.
var Default = &Resolver{LookUp: net.DefaultResolver.LookupNetIP, MaxWait: 500 * time.Millisecond,
	Spawn: func(lookup func(context.Context)) { go lookup(context.Background()) }}

type hostName struct {
	addrs    []netip.Addr
	err      error         // of the last lookup
	inFlight chan struct{} // closed when the lookup ends, nil if there is none
}

// Dial connects to host:port. A timeout of 0 leaves that to ctx.
func (r *Resolver) Dial(ctx context.Context, network, address string, timeout time.Duration) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	if timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	ips, err := r.Resolve(ctx, host)
	if err != nil {
		return nil, err
	}
	var addrs []string
	for _, ip := range ips {
		addrs = append(addrs, net.JoinHostPort(ip.Unmap().String(), port))
	}
	connect := func(ctx context.Context, addr string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, addr)
	}
	if len(addrs) == 1 { // its error names the address, also after a timeout
		return connect(ctx, addrs[0])
	}
	return Race(ctx, addrs, connect)
}

// Resolve returns at least one IP address of a host.
func (r *Resolver) Resolve(ctx context.Context, host string) ([]netip.Addr, error) {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip}, nil
	}
	name, ended, isAnswered := r.startLookup(host)
	var giveUp <-chan time.Time
	if isAnswered {
		giveUp = time.After(r.MaxWait)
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

// startLookup joins a lookup that is in flight. isAnswered reports whether an earlier one has ended.
func (r *Resolver) startLookup(host string) (name *hostName, ended <-chan struct{}, isAnswered bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.names == nil {
		r.names = map[string]*hostName{}
	}
	if r.names[host] == nil {
		r.names[host] = &hostName{err: &net.DNSError{Name: host, Err: ErrLookupPending.Error(),
			UnwrapErr: ErrLookupPending, IsTimeout: true}}
	}
	if name = r.names[host]; name.inFlight == nil {
		name.inFlight = make(chan struct{})
		r.Spawn(func(ctx context.Context) {
			ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
			defer cancel()
			addrs, err := r.LookUp(ctx, "ip", host)
			var failure *net.DNSError
			isDeleted := errors.As(err, &failure) && failure.IsNotFound
			r.mu.Lock()
			defer r.mu.Unlock()
			if name.err = err; err == nil || isDeleted && !r.KeepsDeleted {
				name.addrs = addrs
			}
			close(name.inFlight)
			name.inFlight = nil
		})
	}
	return name, name.inFlight, !errors.Is(name.err, ErrLookupPending)
}
