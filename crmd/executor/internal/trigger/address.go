package trigger

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/vishvananda/netlink"
)

// Addresses watches for the removal of IP addresses. All watches share one netlink socket, which is open only while
// there is a watch. The zero value is ready for use.
type Addresses struct {
	mu      sync.Mutex
	current *subscription
}

type subscription struct {
	stop, ended chan struct{}
	watchers    map[*addressWatcher]bool // guarded by Addresses.mu
}

type addressWatcher struct {
	ip     netip.Addr
	notify func()
}

// Source watches for the removal of an address from any interface.
func (a *Addresses) Source(ip netip.Addr) Source {
	return Source{ID: "address " + ip.String(), Watch: func(ctx context.Context, notify func()) error {
		w := &addressWatcher{ip: ip.Unmap(), notify: notify}
		sub, err := a.subscribe(w)
		if err != nil {
			return fmt.Errorf("cannot subscribe to netlink address events: %w", err)
		}
		defer a.unsubscribe(sub, w)
		w.notifyIfMissing()
		select {
		case <-ctx.Done():
			return nil
		case <-sub.ended:
			w.notifyIfMissing()
			return errors.New("netlink address events were lost")
		}
	}}
}

func (w *addressWatcher) matches(ip net.IP) bool {
	addr, _ := netip.AddrFromSlice(ip)
	return addr.Unmap() == w.ip
}

// notifyIfMissing covers the time without a subscription. If the addresses cannot be listed, the monitor finds out.
func (w *addressWatcher) notifyIfMissing() {
	addrs, _ := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if !slices.ContainsFunc(addrs, func(a netlink.Addr) bool { return w.matches(a.IP) }) {
		w.notify()
	}
}

func (a *Addresses) subscribe(w *addressWatcher) (*subscription, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.current == nil {
		sub := &subscription{stop: make(chan struct{}), ended: make(chan struct{}),
			watchers: map[*addressWatcher]bool{}}
		updates := make(chan netlink.AddrUpdate)
		if err := netlink.AddrSubscribe(updates, sub.stop); err != nil {
			return nil, err
		}
		a.current = sub
		go a.dispatchUpdates(sub, updates) // unsubscribe waits for it
	}
	a.current.watchers[w] = true
	return a.current, nil
}

func (a *Addresses) unsubscribe(sub *subscription, w *addressWatcher) {
	a.mu.Lock()
	delete(sub.watchers, w)
	last := len(sub.watchers) == 0
	if last && a.current == sub {
		a.current = nil
	}
	a.mu.Unlock()
	if last {
		close(sub.stop)
		<-sub.ended
	}
}

// dispatchUpdates runs until the socket is closed or overflows.
func (a *Addresses) dispatchUpdates(sub *subscription, updates <-chan netlink.AddrUpdate) {
	defer close(sub.ended)
	for u := range updates {
		a.mu.Lock()
		for w := range sub.watchers {
			if !u.NewAddr && w.matches(u.LinkAddress.IP) {
				w.notify()
			}
		}
		a.mu.Unlock()
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.current == sub {
		a.current = nil
	}
}
