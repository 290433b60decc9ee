package mesh

import (
	"cmp"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Link is one network path to a node, as the heartbeats show it.
type Link struct {
	Node          uint32
	Local, Remote netip.Addr
	Up            bool
	Priority      int
	LastHeard     time.Time
	// MTU is the largest IP packet that arrives, if that is less than the interface allows; otherwise 0.
	MTU int
	// Disabled forbids connections: this machine is a clone of a member.
	Disabled bool
}

// Sizes of the IP and TCP headers without options.
const (
	tcp4Headers = 40
	tcp6Headers = 60
)

// segmentSize returns the TCP maximum segment size (MSS) for the link, 0 for no limit.
func (l Link) segmentSize() int {
	switch {
	case l.MTU == 0:
		return 0
	case l.Remote.Is4():
		return l.MTU - tcp4Headers
	}
	return l.MTU - tcp6Headers
}

// Links makes the TCP connections of a daemon follow the state of the cluster links. New connections prefer a link that
// is up, and keep to its path MTU. Established ones are reset when they cannot work any more: TCP would retransmit for
// minutes, whereas their users reconnect at once.
//
// The zero value knows no links and changes nothing. It is safe for concurrent use.
type Links struct {
	Log *slog.Logger // may be nil

	mu        sync.Mutex
	links     []Link
	conns     map[*trackedConn]struct{}
	listeners []syscall.Conn
}

// Update replaces what is known about the links.
func (t *Links) Update(links []Link) {
	for _, c := range t.replace(links) {
		_ = c.tcp.SetLinger(0) // drop what is unsent; this fails only for a closed connection
		c.Close()
	}
}

// replace stores the links, and returns the connections that they do not carry.
func (t *Links) replace(links []Link) (broken []*trackedConn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.links = links
	for _, l := range t.listeners {
		t.limitListener(l)
	}
	reported := map[netip.Addr]bool{}
	for c := range t.conns {
		remote := c.tcp.RemoteAddr().(*net.TCPAddr).AddrPort().Addr()
		link, known := t.find(remote)
		reason := ""
		switch limit := link.segmentSize(); {
		case !known:
			continue
		case link.Disabled:
			reason = "corosyncd has disabled the link"
		case t.hasFailed(link):
			reason = "the link is down"
		case limit > 0 && segmentSize(c.tcp) > limit:
			reason = "their packets exceed the path MTU"
		default:
			continue
		}
		if broken = append(broken, c); t.Log != nil && !reported[remote] {
			reported[remote] = true
			t.Log.Info("reset the connections to a node", "address", link.Remote, "reason", reason)
		}
	}
	return broken
}

// heardTogether is how far apart the copies of one heartbeat may arrive on different links.
const heardTogether = 20 * time.Millisecond

// hasFailed reports whether a link is down while the node is heard on another one. The links of a node that stalls go
// down one after the other, but they were all heard last at the same time, and its connections will work again.
func (t *Links) hasFailed(link Link) bool {
	return !link.Up && slices.ContainsFunc(t.links, func(other Link) bool {
		return other.Node == link.Node && other.Up && other.LastHeard.After(link.LastHeard.Add(heardTogether))
	})
}

// find returns the link to an address. The caller holds mu.
func (t *Links) find(remote netip.Addr) (Link, bool) {
	remote = remote.Unmap().WithZone("")
	for _, l := range t.links {
		if l.Remote.WithZone("") == remote {
			return l, true
		}
	}
	return Link{}, false
}

// lookUp returns the link to a host:port, or the zero Link.
func (t *Links) lookUp(addr string) Link {
	remote, _ := netip.ParseAddrPort(addr) // a host name belongs to no link
	t.mu.Lock()
	defer t.mu.Unlock()
	link, _ := t.find(remote.Addr())
	return link
}

// order sorts a node's addresses: links that are up come first, and among them the higher priority.
func (t *Links) order(addrs []string) []string {
	rank := make(map[string]int, len(addrs))
	for _, addr := range addrs {
		if link := t.lookUp(addr); link.Up {
			rank[addr] = 1 + link.Priority
		}
	}
	return slices.SortedStableFunc(slices.Values(addrs), func(a, b string) int { return cmp.Compare(rank[b], rank[a]) })
}

// dialer returns the settings for a connection to addr. It is bound to this node's address on that link, because the
// kernel might choose a floating address, which goes away. configured applies until corosyncd has reported the link.
func (t *Links) dialer(addr string, configured netip.Addr) *net.Dialer {
	d, link := &net.Dialer{Timeout: connectTimeout, KeepAliveConfig: keepAlive}, t.lookUp(addr)
	if local := cmp.Or(link.Local, configured); local.IsValid() {
		d.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(local, 0))
	}
	if size := link.segmentSize(); size > 0 {
		d.Control = func(_, _ string, c syscall.RawConn) error { return setTCPOption(c, unix.TCP_MAXSEG, size) }
	}
	return d
}

// ownAddress returns this node's configured address on the link to an address of a peer, or the zero Addr.
func (d *Dialer) ownAddress(peer, addr string) netip.Addr {
	ours, theirs := d.resolve(d.self.Identity().Name), d.resolve(peer)
	i := slices.Index(theirs, addr)
	if i < 0 || len(ours) != len(theirs) || ours[i] == addr { // the resolver of a command knows only the peer
		return netip.Addr{}
	}
	local, _ := netip.ParseAddrPort(ours[i]) // for a host name, the kernel chooses
	return local.Addr()
}

// addListener keeps the connections that a listener accepts within the path MTU.
func (t *Links) addListener(l syscall.Conn) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.listeners = append(t.listeners, l)
	t.limitListener(l)
}

// limitListener applies the smallest MSS of all links, because it is fixed before the client's address is known.
func (t *Links) limitListener(l syscall.Conn) {
	smallest := 0
	for _, link := range t.links {
		if size := link.segmentSize(); size > 0 && (smallest == 0 || size < smallest) {
			smallest = size
		}
	}
	if raw, err := l.SyscallConn(); err == nil {
		_ = setTCPOption(raw, unix.TCP_MAXSEG, smallest) // the listener may be closed
	}
}

func setTCPOption(c syscall.RawConn, option, value int) error {
	var err error
	control := c.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, option, value) })
	return errors.Join(control, err)
}

// segmentSize returns the MSS that the kernel uses for a connection, 0 if it is closed.
func segmentSize(c *net.TCPConn) (size int) {
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { size, _ = unix.GetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_MAXSEG) })
	}
	return size
}

// trackedConn is a connection that Links can reset.
type trackedConn struct {
	net.Conn
	tcp   *net.TCPConn
	links *Links
}

// track registers a connection until it is closed. wrapped reads and writes tcp.
func (t *Links) track(tcp *net.TCPConn, wrapped net.Conn) net.Conn {
	c := &trackedConn{Conn: wrapped, tcp: tcp, links: t}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.conns == nil {
		t.conns = map[*trackedConn]struct{}{}
	}
	t.conns[c] = struct{}{}
	if link, _ := t.find(tcp.RemoteAddr().(*net.TCPAddr).AddrPort().Addr()); link.Disabled {
		tcp.Close() // the handshake fails
	}
	return c
}

func (c *trackedConn) Close() error {
	c.links.mu.Lock()
	delete(c.links.conns, c)
	c.links.mu.Unlock()
	return c.Conn.Close()
}
