package vip

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"unsafe"

	"github.com/mdlayher/packet"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"
)

// infinibandLen is the length of a hardware address on InfiniBand: a queue pair and a port.
const infinibandLen = 20

// broadcastOf reads the address that all neighbours on an interface listen to. On InfiniBand each partition has its own.
func broadcastOf(name string) (net.HardwareAddr, error) {
	text, err := os.ReadFile(filepath.Join("/sys/class/net", name, "broadcast"))
	if err != nil {
		return nil, fmt.Errorf("cannot get the broadcast address of %s: %w", name, err)
	}
	all, err := net.ParseMAC(strings.TrimSpace(string(text)))
	if err != nil {
		return nil, fmt.Errorf("cannot get the broadcast address of %s: %w", name, err)
	}
	return all, nil
}

// openDatagram opens a wire on which the kernel writes the headers.
func openDatagram(ifi *net.Interface, everybody func() (net.HardwareAddr, error)) (*wire, error) {
	conn, err := packet.Listen(ifi, packet.Datagram, etherARP, nil)
	if err != nil {
		return nil, fmt.Errorf("cannot open a packet socket on %s: %w", ifi.Name, err)
	}
	return &wire{conn: conn, mac: ifi.HardwareAddr, ifi: ifi, everybody: everybody}, nil
}

// tellAll announces an address to everybody on the network.
func (w *wire) tellAll(ip netip.Addr) error {
	if ip.Is6() {
		return w.advertise(ip)
	}
	all, err := w.everybody()
	if err != nil {
		return err
	}
	for _, m := range [][]byte{
		arpMessage(arpRequest, w.mac, ip, make(net.HardwareAddr, len(w.mac)), ip),
		arpMessage(arpReply, w.mac, ip, all, ip),
	} {
		if err := w.sendDatagram(m, all); err != nil {
			return fmt.Errorf("cannot send on %s: %w", w.ifi.Name, err)
		}
	}
	return nil
}

// sendDatagram sends an ARP message. The packages for such sockets have room for 8 bytes of an address.
func (w *wire) sendDatagram(m []byte, addr net.HardwareAddr) error {
	to := make([]byte, 0, unix.SizeofSockaddrLinklayer+len(addr))
	to = binary.NativeEndian.AppendUint16(to, unix.AF_PACKET)
	to = binary.BigEndian.AppendUint16(to, etherARP)
	to = binary.NativeEndian.AppendUint32(to, uint32(w.ifi.Index))
	to = append(to, 0, 0, 0, byte(len(addr))) // no kind of hardware, no kind of packet
	to = append(to, addr...)
	to = to[:max(len(to), unix.SizeofSockaddrLinklayer)]
	raw, err := w.conn.SyscallConn()
	if err != nil {
		return err
	}
	var errno unix.Errno
	err = raw.Write(func(fd uintptr) bool {
		_, _, errno = unix.Syscall6(unix.SYS_SENDTO, fd, uintptr(unsafe.Pointer(&m[0])), uintptr(len(m)), 0, uintptr(unsafe.Pointer(&to[0])), uintptr(len(to)))
		return errno != unix.EAGAIN
	})
	if err == nil && errno != 0 {
		err = errno
	}
	return err
}

// advertise sends a neighbour advertisement by the kernel's own IPv6, which knows where a group is on this network.
func (w *wire) advertise(ip netip.Addr) error {
	conn, err := net.ListenPacket("ip6:ipv6-icmp", ip.String())
	if err != nil {
		return fmt.Errorf("announce %s: %w", ip, err)
	}
	defer conn.Close()
	p := ipv6.NewPacketConn(conn)
	if err := p.SetMulticastHopLimit(255); err != nil { // neighbours ignore any other
		return fmt.Errorf("announce %s: %w", ip, err)
	}
	to := &net.IPAddr{IP: allNodes.AsSlice(), Zone: w.ifi.Name}
	if _, err := p.WriteTo(advertisement(w.mac, ip), &ipv6.ControlMessage{IfIndex: w.ifi.Index}, to); err != nil {
		return fmt.Errorf("cannot announce %s on %s: %w", ip, w.ifi.Name, err)
	}
	return nil
}
