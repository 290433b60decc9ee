package clusterfile

import (
	"fmt"
	"net/netip"
)

// Metrics is section [metrics]. It says where each daemon answers Prometheus over TCP. A daemon always answers on its unix
// socket too.
type Metrics struct {
	// Listen is the address, which is the same on every node, or "node" for the node's own address on link 0. With "", the
	// daemons do not listen.
	Listen string
	// Ports of the daemons, 0 for one that does not listen. The port of crmd also has the metrics of ha_cluster_exporter.
	Crmd, Corosyncd, Fenced int
}

func readMetrics(root *Section, c Cluster) Metrics {
	s := root.Table("metrics")
	m := Metrics{Listen: s.Str("listen", ""), Crmd: s.Int("crmd_port", 9664, 1, 65535),
		Corosyncd: s.Int("corosyncd_port", 9665, 1, 65535), Fenced: s.Int("fenced_port", 9666, 1, 65535)}
	if m.Listen != "" && m.Listen != "node" {
		if _, err := netip.ParseAddr(m.Listen); err != nil {
			s.Problem("listen", "is %q, must be an address such as \"0.0.0.0\" or \"127.0.0.1\", or \"node\" for "+
				"each node's address on its first link", m.Listen)
		}
	}
	if m.Crmd == m.Corosyncd || m.Crmd == m.Fenced || m.Corosyncd == m.Fenced {
		s.Problem("", "each daemon needs its own port, but they are %d, %d and %d", m.Crmd, m.Corosyncd, m.Fenced)
	}
	for _, x := range []struct {
		key  string
		port *int
	}{{"crmd_port", &m.Crmd}, {"corosyncd_port", &m.Corosyncd}, {"fenced_port", &m.Fenced}} {
		if m.Listen != "" && (*x.port == c.Port || *x.port == c.CRMPort || *x.port == c.FencedPort) {
			s.Ignore(x.key, fmt.Sprintf("the daemons use port %d to talk to each other; choose another one", *x.port))
			*x.port = 0
		}
	}
	s.Done()
	return m
}

// Address returns where a daemon listens on the node with those link addresses, or "" when it does not.
func (m Metrics) Address(port int, links []netip.Addr) string {
	a, err := netip.ParseAddr(m.Listen)
	if m.Listen == "node" && len(links) > 0 {
		a, err = links[0], nil
	}
	if err != nil || port == 0 {
		return ""
	}
	return netip.AddrPortFrom(a, uint16(port)).String()
}
