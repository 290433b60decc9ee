package clusterfile

import (
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// DefaultWebPort is the HTTPS port of the web interface.
const DefaultWebPort = 5443

// Web is section [web]. It says where the nodes serve the web interface, and with which certificate.
type Web struct {
	// Configured is set if the file has the section, which older versions cannot read.
	Configured bool
	// Listen is an address, or "node" for each node's own address on link 0. It is "" when the interface is off.
	Listen string
	Port   int
	// Certificate and Key are PEM files on each node. Without them the cluster's CA issues a certificate.
	Certificate, Key string
	// Name is an additional DNS name or address in the issued certificate, such as that of a floating address.
	Name string
}

func readWeb(root *Section, f *File) Web {
	s := root.Table("web")
	w := Web{Configured: root.IsTable("web"), Listen: s.Str("listen", ""),
		Port: s.Int("port", DefaultWebPort, 1, 65535), Certificate: s.Str("certificate", ""), Key: s.Str("key", ""),
		Name: s.Str("name", "")}
	if _, err := netip.ParseAddr(w.Listen); err != nil && w.Listen != "" && w.Listen != "node" {
		s.Problem("listen", `is %q, must be an address such as "0.0.0.0", or "node" for each node's own`, w.Listen)
	}
	if w.Listen == "" && len(s.Keys()) > 0 {
		s.Ignore(s.Keys()[0], `the web interface is off without an address in listen, such as "node"`)
	}
	if user := findPortUser(f, w.Port); user != "" && w.Listen != "" {
		s.Problem("port", "%s uses port %d; choose another one", user, w.Port)
	}
	for _, file := range [][3]string{{"certificate", w.Certificate, w.Key}, {"key", w.Key, w.Certificate}} {
		switch key, path, other := file[0], file[1], file[2]; {
		case path != "" && !filepath.IsAbs(path):
			s.Problem(key, "is %q, must be an absolute path", path)
		case path != "" && other == "":
			s.Problem(key, "set both certificate and key, or neither")
		}
	}
	_, notAddress := netip.ParseAddr(w.Name)
	switch {
	case w.Name == "":
	case w.Certificate != "":
		s.Ignore("name", "the names come from the file in certificate")
	case f.IsNodeName(w.Name):
		s.Problem("name", "%s is a node, and a certificate for that name could impersonate its daemons; "+
			"use another name, or your own certificate", w.Name)
	case notAddress != nil && strings.Trim(strings.ToLower(w.Name), "abcdefghijklmnopqrstuvwxyz0123456789.-") != "":
		s.Problem("name", "is %q, must be a DNS name without wildcards, or an address", w.Name)
	}
	s.Done()
	return w
}

// findPortUser returns the section that has claimed a TCP port, or "".
func findPortUser(f *File, port int) string {
	switch m := f.Metrics; {
	case port == f.Cluster.CRMPort || port == f.Cluster.FencedPort:
		return "[cluster]"
	case m.Listen != "" && (port == m.Crmd || port == m.Corosyncd || port == m.Fenced):
		return "[metrics]"
	case f.HealthCheck.Listen != "" && port == f.HealthCheck.Port:
		return "[health_check]"
	}
	return ""
}

// IsNodeName reports whether a TLS client would take a host name for the name of a node.
func (f *File) IsNodeName(host string) bool {
	return slices.ContainsFunc(f.Nodes, func(n Node) bool {
		return strings.EqualFold(strings.TrimSuffix(n.Name, "."), strings.TrimSuffix(host, "."))
	})
}

// Address returns where a node listens, or "" when the web interface is off.
func (w Web) Address(n *Node) string { return Metrics{Listen: w.Listen}.Address(w.Port, n.Links) }

// URL returns where a browser finds the web interface of a node, or "" when it is off.
func (w Web) URL(n *Node) string {
	address, err := netip.ParseAddrPort(w.Address(n))
	if err != nil {
		return ""
	}
	host := address.Addr().String()
	switch everyNode := w.Listen == "node" || address.Addr().IsUnspecified(); {
	case everyNode && w.Certificate != "": // an administrator's certificate has names, rarely addresses
		host = n.Name
	case everyNode && len(n.Links) > 0:
		host = n.Links[0].String()
	}
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return "https://" + host + ":" + strconv.Itoa(w.Port)
}
