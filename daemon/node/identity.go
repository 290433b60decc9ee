package node

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

// Certified is this machine's certificate and the node that it is for.
func Certified(dirs paths.Dirs, f *clusterfile.File) (*pki.Identity, *clusterfile.Node, error) {
	id, err := pki.Load(dirs.PKI())
	if err != nil {
		return nil, nil, fmt.Errorf("%w; `hcs cluster init` or `hcs cluster join` creates it", err)
	}
	n := f.Node(id.Name)
	if n == nil {
		return nil, nil, fmt.Errorf("this node's certificate is for %q, but %s lists only %s", id.Name, dirs.ClusterFile(), names(f))
	}
	return id, n, nil
}

// Find finds this node without needing a certificate: by the given name, else by the certificate if there is one, so that all
// daemons of a machine are the same node, else by the host's name, whole or up to the first dot, else by the addresses of the
// host.
func Find(dirs paths.Dirs, name string, f *clusterfile.File) (*clusterfile.Node, error) {
	if name != "" {
		if n := f.Node(name); n != nil {
			return n, nil
		}
		return nil, fmt.Errorf("node %q is not in %s, which lists %s", name, dirs.ClusterFile(), names(f))
	}
	if _, n, err := Certified(dirs, f); err == nil {
		return n, nil
	}
	host, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("cannot get the host name: %w", err)
	}
	short, _, _ := strings.Cut(host, ".")
	for _, n := range []string{host, short} {
		if node := f.Node(n); node != nil {
			return node, nil
		}
	}
	if node := byAddress(f); node != nil {
		return node, nil
	}
	return nil, fmt.Errorf("this host, %s, is not a node in %s, which lists %s: neither its name nor any of its "+
		"addresses matches; set HOLDFAST_NODE to the node's name",
		host, dirs.ClusterFile(), names(f))
}

func names(f *clusterfile.File) string {
	list := make([]string, len(f.Nodes))
	for i, n := range f.Nodes {
		list[i] = n.Name
	}
	return strings.Join(list, ", ")
}

// byAddress finds the one node that has an address of this host; none when two have.
func byAddress(f *clusterfile.File) *clusterfile.Node {
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return nil
	}
	var found *clusterfile.Node
	for i := range f.Nodes {
		n := &f.Nodes[i]
		if !slices.ContainsFunc(n.Links, func(a netip.Addr) bool { return hasAddr(addrs, a) }) {
			continue
		}
		if found != nil {
			return nil
		}
		found = n
	}
	return found
}

func hasAddr(addrs []net.Addr, a netip.Addr) bool {
	return slices.ContainsFunc(addrs, func(have net.Addr) bool {
		ip, ok := have.(*net.IPNet)
		if !ok {
			return false
		}
		h, ok := netip.AddrFromSlice(ip.IP)
		return ok && h.Unmap() == a
	})
}
