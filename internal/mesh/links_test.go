package mesh

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"testing"
	"time"
)

// pair is two nodes with two links on loopback: 127.0.N.1 dials 127.0.N.2.
type pair struct {
	t              *testing.T
	client, server Links
	dialer         *Dialer
	addrs          []string
}

func newPair(t *testing.T) *pair {
	p, ca := &pair{t: t}, authority(t, "shop")
	for k := range 2 {
		l, err := Listen(fmt.Sprintf("127.0.%d.2:0", k), identity(t, ca, "n2"), &p.server,
			slog.New(slog.DiscardHandler), HTTP)
		if err != nil {
			t.Fatal(err)
		}
		done := make(chan error)
		go func() { done <- l.Run(t.Context()) }()
		t.Cleanup(func() { <-done })
		p.addrs = append(p.addrs, l.Addr().String())
	}
	p.dialer = NewDialer(identity(t, ca, "n1"), func(string) []string { return p.addrs }, &p.client)
	return p
}

// links returns both links as the client sees them, up and heard at the same time.
func links(change func(l []Link)) []Link {
	list := make([]Link, 2)
	for k := range list {
		list[k] = Link{Node: 2, Up: true, LastHeard: time.Unix(100, 0),
			Local: netip.AddrFrom4([4]byte{127, 0, byte(k), 1}), Remote: netip.AddrFrom4([4]byte{127, 0, byte(k), 2})}
	}
	change(list)
	return list
}

func (p *pair) dial() net.Conn {
	p.t.Helper()
	c, err := p.dialer.Dial(p.t.Context(), "n2", HTTP)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { c.Close() })
	return c
}

func isReset(c net.Conn) bool {
	_, err := c.Write([]byte{0})
	return errors.Is(err, net.ErrClosed)
}

func TestLinks_OrderAddressesByStateAndPriority(t *testing.T) {
	addrs := []string{"127.0.0.2:1", "127.0.1.2:1"}
	for name, c := range map[string]struct {
		change func(l []Link)
		first  int
	}{
		"both up":            {func([]Link) {}, 0},
		"link 0 down":        {func(l []Link) { l[0].Up = false }, 1},
		"both down":          {func(l []Link) { l[0].Up, l[1].Up = false, false }, 0},
		"link 1 preferred":   {func(l []Link) { l[1].Priority = 5 }, 1},
		"preferred but down": {func(l []Link) { l[1].Priority, l[1].Up = 5, false }, 0},
	} {
		var table Links
		table.Update(links(c.change))
		if got := table.order(addrs); !slices.Equal(got, []string{addrs[c.first], addrs[1-c.first]}) {
			t.Errorf("%s: %v", name, got)
		}
	}
}

func TestLinks_ResetConnectionsOfAFailedLinkButNotOfAStalledNode(t *testing.T) {
	p := newPair(t)
	p.addrs = p.addrs[:1] // on a slow machine the second address could win
	p.client.Update(links(func(l []Link) { l[0].Local = netip.MustParseAddr("127.0.0.7") }))
	c := p.dial()
	link := p.client.lookUp(c.RemoteAddr().String())
	if got := c.LocalAddr().(*net.TCPAddr).AddrPort().Addr().Unmap(); got != link.Local {
		t.Errorf("the connection comes from %s, not from the link address %s", got, link.Local)
	}
	p.client.Update(links(func(l []Link) { l[0].Up = false }))
	p.client.Update(links(func(l []Link) { l[0].Up, l[1].Up = false, false }))
	if isReset(c) {
		t.Fatal("the connection to a node that stalls was reset")
	}
	p.client.Update(links(func(l []Link) { l[0].Up, l[1].LastHeard = false, time.Unix(101, 0) }))
	if !isReset(c) {
		t.Error("the connection on the failed link is still open")
	}
	if n := len(p.client.conns); n != 0 {
		t.Errorf("%d closed connections are still tracked", n)
	}
}

func TestLinks_KeepConnectionsWithinThePathMTU(t *testing.T) {
	narrow := links(func(l []Link) { l[0].MTU, l[1].MTU = 1200, 1200 })
	mss := func(c net.Conn) int { return segmentSize(c.(*tls.Conn).NetConn().(*trackedConn).tcp) }
	p := newPair(t)
	wide := p.dial()
	p.client.Update(narrow)
	if !isReset(wide) {
		t.Error("a connection with too large packets is still open")
	}
	c := p.dial()
	p.client.Update(narrow)
	if size := mss(c); isReset(c) || size > 1160 || size < 1100 {
		t.Errorf("a new connection has an MSS of %d", size)
	}

	// The path may be narrow in one direction only, which the accepting node alone has measured.
	p.client.Update(nil)
	p.server.Update(narrow)
	if size := mss(p.dial()); size > 1160 {
		t.Errorf("an accepted connection has an MSS of %d", size)
	}
	p.server.Update(nil)
	if size := mss(p.dial()); size <= 1160 {
		t.Errorf("the MSS stays at %d on a repaired path", size)
	}
}

// A clone of a member must not take part in raft under the member's name.
func TestLinks_DisabledOnesCarryNoConnections(t *testing.T) {
	p := newPair(t)
	established := p.dial()
	disabled := links(func(l []Link) { l[0].Disabled, l[1].Disabled = true, true })
	p.client.Update(disabled)
	if _, err := p.dialer.Dial(t.Context(), "n2", HTTP); err == nil || !isReset(established) {
		t.Errorf("the client still connects: %v", err)
	}
	p.client.Update(links(func([]Link) {}))
	p.dial()
	p.server.Update([]Link{{Remote: disabled[0].Local, Disabled: true}, {Remote: disabled[1].Local, Disabled: true}})
	if _, err := p.dialer.Dial(t.Context(), "n2", HTTP); err == nil {
		t.Error("the server still accepts")
	}
}

func TestDial_UsesTheConfiguredAddressBeforeLinksAreKnown(t *testing.T) {
	p := newPair(t)
	addrs := map[string][]string{"n1": {"127.0.0.7:1"}, "n2": p.addrs[:1]}
	p.dialer.resolve = func(node string) []string { return addrs[node] }
	if got := p.dial().LocalAddr().(*net.TCPAddr).IP.String(); got != "127.0.0.7" {
		t.Errorf("the connection comes from %s", got)
	}
}

// A listener with a full backlog drops SYNs. A loaded machine can only make the attempts longer.
func TestDial_WaitsLongerOnALinkThatIsUpButSlow(t *testing.T) {
	t.Parallel()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	raw, _ := l.SyscallConn()
	_ = raw.Control(func(fd uintptr) { err = syscall.Listen(int(fd), 0) })
	p, addr := newPair(t), l.Addr().String()
	p.client.Update(links(func([]Link) {}))
	for err == nil {
		var c net.Conn
		if c, err = p.dialer.dialTCP(t.Context(), "n2", addr); err == nil {
			defer c.Close()
		}
	}
	began := time.Now()
	if _, err := p.dialer.dialTCP(t.Context(), "n2", addr); time.Since(began) < slowConnectTimeout {
		t.Errorf("the attempt after a timeout ended after %v: %v", time.Since(began), err)
	}
}
