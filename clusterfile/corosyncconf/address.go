package corosyncconf

import (
	"net/netip"
	"slices"
	"strings"
)

// ipVersion is totem.ip_version: the kind of address to which a name is resolved.
func (c *converter) ipVersion() string {
	said := map[string]string{}
	for _, s := range c.root.Sections {
		if s.Name == "totem" {
			for _, k := range s.Keys {
				said[k.Name] = k.Value
			}
		}
	}
	switch {
	case said["ip_version"] != "":
		return said["ip_version"]
	case said["transport"] == "udp":
		return "ipv4"
	}
	return "ipv6-4"
}

const noAddress = "cannot resolve this name on this machine; fill in the address at [[node]] links"

// address returns an address as it is in the file, or the address for a name. It is "" where the name is not known here: the file may
// come from another machine.
func (c *converter) address(s *Section, k *Key) string {
	if a, err := netip.ParseAddr(k.Value); err == nil {
		return a.Unmap().String()
	}
	if c.src.Lookup == nil {
		return ""
	}
	list, err := c.src.Lookup(k.Value)
	if err != nil || len(list) == 0 {
		return ""
	}
	version := c.ipVersion()
	fits := func(a netip.Addr) bool { return a.Unmap().Is4() == strings.HasPrefix(version, "ipv4") }
	if version == "ipv4" || version == "ipv6" { // the other values say which version is preferred
		if list = slices.DeleteFunc(slices.Clone(list), func(a netip.Addr) bool { return !fits(a) }); len(list) == 0 {
			c.problem(s, k, "is the name %q, which has no address for ip_version %s; use an IP address",
				k.Value, version)
			return ""
		}
	}
	a := list[0]
	// A name may be in /etc/hosts with a loopback address, which other nodes cannot reach.
	for _, x := range list {
		if !x.IsLoopback() && (a.IsLoopback() || fits(x) && !fits(a)) {
			a = x
		}
	}
	if a.IsLoopback() {
		c.problem(s, k, "is the name %q, which resolves to %s here, unreachable for other nodes; use an IP address",
			k.Value, a)
	}
	return a.Unmap().String()
}
