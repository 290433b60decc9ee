package vip

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// checkAddress accepts an address that a node can have. parse checks the part after a slash, because the address alone
// decides whether the resource is running.
func checkAddress(s string) error {
	text, _, _ := strings.Cut(s, "/")
	if ip, err := netip.ParseAddr(text); err != nil || ip.Zone() != "" || ip.IsUnspecified() || ip.IsMulticast() {
		return errors.New("not a valid IPv4 or IPv6 host address")
	}
	return nil
}

func checkInterface(s string) error {
	if len(s) >= unix.IFNAMSIZ || strings.ContainsAny(s, "/: \t") {
		return fmt.Errorf("interface names have at most %d characters and no slash, colon or space", unix.IFNAMSIZ-1)
	}
	return nil
}

// address reads the address, which alone decides whether the resource is running. All other parameters only say how the
// address is added.
func address(c *ocf.Call) (settings, error) {
	text, _, _ := strings.Cut(c.Text("ip"), "/")
	ip, err := netip.ParseAddr(text)
	if err != nil {
		return settings{}, ocf.Errorf(ocf.ErrConfigured, "invalid parameter ip: %v", err)
	}
	return settings{ip: ip.Unmap(), nic: c.Text("nic")}, nil
}

// parse reads the parameters. It looks at nothing else, so its result is the same on every node.
func parse(c *ocf.Call) (settings, error) {
	s, err := address(c)
	if err != nil {
		return s, err
	}
	s.prefix, s.label, s.noRoute, s.lifetime = -1, c.Text("iflabel"), c.Bool("noprefixroute"), forever
	fail := func(format string, args ...any) (settings, error) {
		return s, ocf.Errorf(ocf.ErrConfigured, format, args...)
	}
	if _, bits, hasBits := strings.Cut(c.Text("ip"), "/"); hasBits {
		if s.prefix, err = prefixLength(bits, s.ip); err != nil {
			return fail("the parameter ip is %q: %v", c.Text("ip"), err)
		}
	}
	if mask := c.Text("cidr_netmask"); mask != "" {
		n, err := prefixLength(mask, s.ip)
		if err != nil {
			return fail("the parameter cidr_netmask is %q: %v", mask, err)
		}
		if s.prefix >= 0 && n != s.prefix {
			return fail("the parameters ip (%s) and cidr_netmask (%s) name different prefixes", c.Text("ip"), mask)
		}
		s.prefix = n
	}
	if s.ip.Is6() && s.ip.IsLinkLocalUnicast() && s.nic == "" {
		return fail("the parameter nic is needed for the link-local address %s", s.ip)
	}
	if s.label != "" && s.ip.Is6() {
		return fail("the parameter iflabel is set, but IPv6 addresses have no label")
	}
	if lft := c.Text("preferred_lft"); lft != "forever" {
		n, err := strconv.ParseUint(lft, 10, 32)
		if err != nil {
			return fail("the parameter preferred_lft is %q, not a number of seconds or forever", lft)
		}
		s.lifetime = uint32(n)
	}
	return s, nil
}

// prefixLength reads a prefix length such as 24, or a netmask such as 255.255.255.0.
func prefixLength(s string, ip netip.Addr) (int, error) {
	if n, err := strconv.Atoi(s); err == nil {
		if n < 1 || n > ip.BitLen() {
			return 0, fmt.Errorf("the prefix length must be between 1 and %d", ip.BitLen())
		}
		return n, nil
	}
	mask, err := netip.ParseAddr(s)
	if err != nil || !mask.Is4() || !ip.Is4() {
		return 0, fmt.Errorf("use a prefix length such as %d", ip.BitLen()/4*3)
	}
	m := mask.As4()
	ones, size := net.IPMask(m[:]).Size()
	if size == 0 || ones == 0 {
		return 0, fmt.Errorf("%s is not a netmask", s)
	}
	return ones, nil
}
