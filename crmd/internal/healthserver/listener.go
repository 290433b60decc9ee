package healthserver

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	// acceptInterval limits the listener to 500 connections a second, after a burst of acceptBurst. Others wait in the
	// kernel's backlog, where they cost crmd nothing.
	acceptInterval = 2 * time.Millisecond
	acceptBurst    = 50
	// maxConnections bounds the memory and the file descriptors that clients can occupy.
	maxConnections = 128
)

// limitedListener bounds the rate and the number of connections. At the limit it closes the oldest connection of the
// host that has the most, so that idle clients cannot lock a load balancer out.
type limitedListener struct {
	net.Listener
	next time.Time // when the next connection is due; only Accept uses it

	mu   sync.Mutex
	open []*connection // oldest first
}

type connection struct {
	net.Conn
	host     netip.Addr
	listener *limitedListener
}

// Accept waits until the next connection is due.
func (l *limitedListener) Accept() (net.Conn, error) {
	time.Sleep(time.Until(l.next))
	accepted, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	if earliest := time.Now().Add(-acceptBurst * acceptInterval); l.next.Before(earliest) {
		l.next = earliest
	}
	l.next = l.next.Add(acceptInterval)
	c := &connection{Conn: accepted, listener: l}
	if remote, ok := accepted.RemoteAddr().(*net.TCPAddr); ok {
		c.host = remote.AddrPort().Addr()
	}
	if evicted := l.add(c); evicted != nil {
		evicted.Close()
	}
	return c, nil
}

// add records a connection, and returns the one to close if there are too many.
func (l *limitedListener) add(c *connection) (evicted *connection) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open = append(l.open, c); len(l.open) <= maxConnections {
		return nil
	}
	count := map[netip.Addr]int{}
	for _, o := range l.open {
		count[o.host]++
	}
	for _, o := range l.open {
		if evicted == nil || count[o.host] > count[evicted.host] {
			evicted = o
		}
	}
	return evicted
}

// Close frees the connection's place.
func (c *connection) Close() error {
	c.listener.mu.Lock()
	c.listener.open = slices.DeleteFunc(c.listener.open, func(o *connection) bool { return o == c })
	c.listener.mu.Unlock()
	return c.Conn.Close()
}
