package cluster

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// checkOwnAddresses refuses to start a node that has none of its link addresses, because no other node could reach it.
// It only warns if one link works or the node does not start yet: the interface may come up later.
func checkOwnAddresses(s *session.Session, node string, links []netip.Addr, starting bool) error {
	local, err := listLocalAddresses()
	if err != nil {
		s.Warn("cannot check the addresses of %s: %v", node, err)
		return nil
	}
	var missing []string
	for _, link := range links {
		if !link.IsLoopback() && !slices.Contains(local, link.Unmap().WithZone("")) {
			missing = append(missing, link.String())
		}
	}
	switch {
	case len(missing) == 0:
	case starting && len(missing) == len(links):
		return session.Fail(api.CodeConfig, "invalid address %s for node %s: no interface of this machine has it. "+
			"See the addresses with: ip -brief address\nNothing was written.", strings.Join(missing, ", "), node)
	default:
		s.Warn("no interface of this machine has the address %s of node %s", strings.Join(missing, ", "), node)
	}
	return nil
}

func listLocalAddresses() (list []netip.Addr, err error) {
	addresses, err := net.InterfaceAddrs()
	for _, address := range addresses {
		if prefix, err := netip.ParsePrefix(address.String()); err == nil {
			list = append(list, prefix.Addr().Unmap())
		}
	}
	return list, err
}

// parseAddresses leaves out what is not an IP address; the cluster refuses that with its own message.
func parseAddresses(texts []string) (list []netip.Addr) {
	for _, text := range texts {
		if address, err := netip.ParseAddr(text); err == nil {
			list = append(list, address)
		}
	}
	return list
}
