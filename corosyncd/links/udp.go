package links

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Host is the network of this host.
type Host struct{}

// receiveBuffer is the size that is asked for as a socket's buffer: a second of heartbeats of a large cluster
// while this process is held up.
const receiveBuffer = 1 << 20

// sendBuffer is only a limit. Packets to a node that is off count against it while the kernel waits for an ARP reply,
// for 3 s and up to 208 KiB a node. A full buffer would drop the heartbeats to the nodes that are alive.
const sendBuffer = 64 << 20

// setBuffers sets the socket's buffers. Without CAP_NET_ADMIN, net.core.rmem_max and wmem_max limit them.
func setBuffers(fd int) error {
	set := func(forced, limited, size int) error {
		if unix.SetsockoptInt(fd, unix.SOL_SOCKET, forced, size) == nil {
			return nil
		}
		return unix.SetsockoptInt(fd, unix.SOL_SOCKET, limited, size)
	}
	return errors.Join(set(unix.SO_RCVBUFFORCE, unix.SO_RCVBUF, receiveBuffer),
		set(unix.SO_SNDBUFFORCE, unix.SO_SNDBUF, sendBuffer))
}

// ListenPacket opens a UDP socket. The address need not be there yet: a link whose interface comes up later
// works from then on.
func (Host) ListenPacket(at netip.AddrPort) (PacketConn, error) {
	c, err := listenConfig().ListenPacket(context.Background(), family("udp", at), at.String())
	if err != nil {
		return nil, err
	}
	u := c.(*net.UDPConn)
	raw, err := u.SyscallConn()
	if err == nil {
		failed := raw.Control(func(fd uintptr) { err = setBuffers(int(fd)) })
		err = errors.Join(err, failed)
	}
	if err != nil {
		u.Close()
		return nil, fmt.Errorf("cannot set the socket buffers of %s: %w", at, err)
	}
	conn := &udpConn{UDPConn: u, raw: raw}
	conn.read = conn.receive
	return conn, nil
}

// ListenStream opens a TCP socket for the gossip library.
func (Host) ListenStream(at netip.AddrPort) (net.Listener, error) {
	return listenConfig().Listen(context.Background(), family("tcp", at), at.String())
}

// DialStream connects from one link address to another.
func (Host) DialStream(from netip.Addr, to netip.AddrPort, timeout time.Duration) (net.Conn, error) {
	d := net.Dialer{Timeout: timeout, LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0))}
	return d.Dial(family("tcp", to), to.String())
}

func family(proto string, a netip.AddrPort) string {
	if a.Addr().Is4() {
		return proto + "4"
	}
	return proto + "6"
}

func listenConfig() *net.ListenConfig {
	return &net.ListenConfig{KeepAlive: -1, Control: func(network, _ string, c syscall.RawConn) error {
		var err error
		cerr := c.Control(func(fd uintptr) {
			if network == "udp6" || network == "tcp6" {
				err = unix.SetsockoptInt(int(fd), unix.SOL_IPV6, unix.IPV6_FREEBIND, 1)
			} else {
				err = unix.SetsockoptInt(int(fd), unix.SOL_IP, unix.IP_FREEBIND, 1)
			}
		})
		if cerr != nil {
			return cerr
		}
		return err
	}}
}

// udpConn is a UDP socket. One goroutine reads from it.
type udpConn struct {
	*net.UDPConn
	raw  syscall.RawConn
	read func(fd uintptr) bool
	b    []byte
	n    int
	from address
	err  error
}

func (u *udpConn) receive(fd uintptr) bool {
	u.n, u.err = recvfrom(fd, u.b, &u.from)
	return u.err != unix.EAGAIN
}

func (u *udpConn) ReadFrom(b []byte) (int, netip.Addr, error) {
	u.b = b
	if err := u.raw.Read(u.read); err != nil {
		return 0, netip.Addr{}, err
	}
	return u.n, u.from.addr(), u.err
}

func (u *udpConn) Writer() Writer {
	local, _ := netip.ParseAddrPort(u.LocalAddr().String())
	w := &udpWriter{raw: u.raw, v6only: !local.Addr().Unmap().Is4()}
	w.call = func(fd uintptr) { w.err = sendto(fd, w.packet, &w.to) }
	return w
}

// udpWriter does not wait for room in the socket's buffer, as the standard library would, holding a lock meanwhile.
type udpWriter struct {
	raw    syscall.RawConn
	v6only bool
	call   func(fd uintptr)
	packet []byte
	to     address
	err    error
}

func (w *udpWriter) WriteTo(b []byte, to netip.AddrPort) error {
	w.to.set(to)
	w.packet = b
	if err := w.raw.Control(w.call); err != nil {
		return err
	}
	return w.err
}

// Whole concerns the socket, and so what others write meanwhile too: a packet of theirs that is too large is lost,
// which is rare and repaired.
func (w *udpWriter) Whole(on bool) {
	level, option, value := unix.SOL_IP, unix.IP_MTU_DISCOVER, unix.IP_PMTUDISC_WANT
	if on {
		value = unix.IP_PMTUDISC_PROBE
	}
	if w.v6only {
		level, option, value = unix.SOL_IPV6, unix.IPV6_MTU_DISCOVER, unix.IPV6_PMTUDISC_WANT
		if on {
			value = unix.IPV6_PMTUDISC_PROBE
		}
	}
	// Where it is refused probes are fragmented, and tell the interface's size.
	_ = w.raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), level, option, value) })
}
