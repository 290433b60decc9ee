package clusterfile

import "net/netip"

// DefaultHealthCheckPort is the port that Patroni uses, so that the configuration of a load balancer can stay.
const DefaultHealthCheckPort = 8008

// HealthCheck is section [health_check]. It says where crmd answers the HTTP health checks of load balancers.
type HealthCheck struct {
	// Configured is set if the file has the section, which older versions cannot read.
	Configured bool
	// Listen is an address, or "node" for each node's own address on link 0. It is "" when health checks are off.
	Listen string
	Port   int
	// Resource is what paths without /resource/ID refer to. With "" it is the only promotable clone.
	Resource string
}

func readHealthCheck(root *Section, c Cluster, m Metrics) HealthCheck {
	s := root.Table("health_check")
	h := HealthCheck{Listen: s.Str("listen", ""), Port: s.Int("port", DefaultHealthCheckPort, 1, 65535),
		Resource: s.Str("resource", ""), Configured: root.IsTable("health_check")}
	if _, err := netip.ParseAddr(h.Listen); err != nil && h.Listen != "" && h.Listen != "node" {
		s.Problem("listen", `is %q, must be an address such as "0.0.0.0", or "node" for each node's own address`,
			h.Listen)
	}
	if h.Listen == "" && len(s.Keys()) > 0 {
		s.Ignore(s.Keys()[0], `health checks are off without an address in listen, such as "node"`)
	}
	switch {
	case h.Listen == "":
	case h.Port == c.CRMPort || h.Port == c.FencedPort:
		s.Problem("port", "the daemons use port %d to talk to each other; choose another one", h.Port)
	case m.Listen != "" && (h.Port == m.Crmd || h.Port == m.Corosyncd || h.Port == m.Fenced):
		s.Problem("port", "[metrics] uses port %d; choose another one", h.Port)
	}
	s.Done()
	return h
}

// Address returns where the node with those link addresses listens, or "" when health checks are off.
func (h HealthCheck) Address(links []netip.Addr) string {
	return Metrics{Listen: h.Listen}.Address(h.Port, links)
}
