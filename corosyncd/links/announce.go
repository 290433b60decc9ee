package links

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/mdlayher/packet"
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

func sendGratuitousARP(nic *net.Interface, addr netip.Addr) error {
	conn, err := packet.Listen(nic, packet.Datagram, unix.ETH_P_ARP, nil)
	if err != nil {
		return err
	}
	defer conn.Close()
	header := []byte{0, 1, 8, 0, 6, 4, 0, 1} // Ethernet, IPv4, their address lengths, request
	request := slices.Concat(header, nic.HardwareAddr, addr.AsSlice(), make([]byte, len(broadcast)), addr.AsSlice())
	_, err = conn.WriteTo(request, &packet.Addr{HardwareAddr: broadcast})
	return err
}
