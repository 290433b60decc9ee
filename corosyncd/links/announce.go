package links

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

// Announce sends a gratuitous ARP for a local IPv4 address on Ethernet, and does nothing for any other address. IPv6
// has duplicate address detection instead.
func (Host) Announce(addr netip.Addr) error {
	if !addr.Is4() || addr.IsLoopback() {
		return nil
	}
	interfaces, err := net.Interfaces()
	if err != nil {
		return fmt.Errorf("cannot list the interfaces: %w", err)
	}
	for _, nic := range interfaces {
		if len(nic.HardwareAddr) == len(broadcast) && hasAddress(&nic, addr) {
			return sendGratuitousARP(&nic, addr)
		}
	}
	return nil
}

var broadcast = net.HardwareAddr{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}

func hasAddress(nic *net.Interface, addr netip.Addr) bool {
	addrs, _ := nic.Addrs() // none if the interface is gone
	return slices.ContainsFunc(addrs, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(addr.AsSlice())
	})
}

// packetSocket only sends, and stays open. Closing one blocks for some 15 ms, during which the daemon's one thread for
// Go code would serve no heartbeats.
var packetSocket = sync.OnceValues(func() (int, error) {
	return unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
})

func sendGratuitousARP(nic *net.Interface, addr netip.Addr) error {
	fd, err := packetSocket()
	if err != nil {
		return err
	}
	header := []byte{0, 1, 8, 0, 6, 4, 0, 1} // Ethernet, IPv4, their address lengths, request
	request := slices.Concat(header, nic.HardwareAddr, addr.AsSlice(), make([]byte, len(broadcast)), addr.AsSlice())
	to := &unix.SockaddrLinklayer{Ifindex: nic.Index, Halen: uint8(len(broadcast)),
		Protocol: binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ARP))}
	copy(to.Addr[:], broadcast)
	return unix.Sendto(fd, request, 0, to)
}
