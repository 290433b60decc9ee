// Package vip is the resource agent ocf:holdfast:vip: an IP address that moves with the resource.
package vip

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"time"

	"github.com/holdfast-ha/holdfast/internal/retry"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// Agent describes the agent.
func Agent() *ocf.Agent {
	return &ocf.Agent{
		Name: "vip", Version: "1.0",
		Short: "Manages a virtual IPv4 or IPv6 address",
		Long: `This agent adds an IP address to a network interface on start, and removes it on stop.

Usually only the parameter ip is needed: the interface and the prefix length are taken from the local network that
contains the address. The agent checks for a duplicate address first, and afterwards announces the address several
times (gratuitous ARP, or neighbor advertisements for IPv6).

The monitor checks that the address is present and that the interface is up and has a carrier, so the address moves
away from a node whose cable is pulled.`,
		Params: parameters(),
		Actions: []ocf.Action{
			{Name: "start", Timeout: "20s", Run: start},
			{Name: "stop", Timeout: "20s", Run: stop},
			{Name: "monitor", Timeout: "20s", Interval: "10s", Depth: "0", Run: monitor},
			{Name: "status", Timeout: "20s", Interval: "10s", Run: monitor},
			{Name: "reload-agent", Timeout: "20s", Run: func(context.Context, *ocf.Call) error { return nil }},
		},
		Validate: func(c *ocf.Call) error { _, err := parse(c); return err },
	}
}

func parameters() []ocf.Param {
	return []ocf.Param{
		{Name: "ip", Type: ocf.Text, Required: true, Check: checkAddress, UniqueGroup: "address", Short: "IPv4 or IPv6 address",
			Long: "The address, alone (192.0.2.10, 2001:db8::10) or with a prefix length (192.0.2.10/24)."},
		{Name: "nic", Type: ocf.Text, Check: checkInterface, Short: "Network interface",
			Long: "The interface that gets the address, such as eth0. The default is the interface whose network " +
				"contains the address."},
		{Name: "cidr_netmask", Type: ocf.Text, Short: "Prefix length",
			Long: `The prefix length, such as 24, or an IPv4 netmask such as 255.255.255.0. The default is the
prefix in ip, or else that of the local network that contains the address. If nic is set and has no such network, it
is 32 (128 for IPv6).`},
		{Name: "iflabel", Type: ocf.Text, Short: "Label of the IPv4 address",
			Long: "A label for old tools such as ifconfig: the address is shown as eth0:LABEL. Interface name and label have at most 15 characters together."},
		{Name: "duplicate_check", Type: ocf.Duration, Default: "50ms", Reloadable: true, Short: "Time for the duplicate address check",
			Long: `How long to probe for a duplicate address before the start. If another host still answers at
the start timeout, the start fails. 0 disables the check, which is necessary where switches answer for hosts that are
gone (proxy ARP, ARP suppression).`},
		{Name: "arp_count", Type: ocf.Integer, Default: "5", Min: 1, Reloadable: true, Short: "Number of announcements",
			Long: `How many times the address is announced (gratuitous ARP, or unsolicited neighbor advertisement
for IPv6). The first announcement is sent before the start completes, the others in the background.`},
		{Name: "arp_interval", Type: ocf.Integer, Default: "200", Min: 1, Reloadable: true, Short: "Time between announcements in ms",
			Long: "The time between two announcements in milliseconds."},
		{Name: "arp_count_refresh", Type: ocf.Integer, Default: "0", Reloadable: true, Short: "Announcements with each monitor",
			Long: "How many times each recurring monitor announces the address again. Some switches and clouds " +
				"forget idle addresses."},
		{Name: "check_link", Type: ocf.Boolean, Default: "true", Reloadable: true, Short: "Fail when the interface has no carrier",
			Long: "Whether start and monitor fail when the interface has no carrier."},
		{Name: "noprefixroute", Type: ocf.Boolean, Default: "false", Short: "Add no route for the prefix",
			Long: "Whether the kernel leaves out the route to the address's own network, for setups that manage routes themselves."},
		{Name: "preferred_lft", Type: ocf.Text, Default: "forever", Short: "Preferred lifetime of the address",
			Long: `For how many seconds the address may be chosen as the source of outgoing connections: forever, a
number, or 0 for never. With IPv4, 0 works only if the interface has another address in the same network.`},
	}
}

// settings are the parameters of one call.
type settings struct {
	ip       netip.Addr
	prefix   int // -1 means that it has to be found
	nic      string
	label    string
	lifetime uint32 // in seconds; the largest number means for ever
	noRoute  bool
}

const forever = 1<<32 - 1

func start(ctx context.Context, c *ocf.Call) error {
	ctx, cancel := c.WithTimeout(ctx)
	defer cancel()
	s, err := parse(c)
	if err != nil {
		return err
	}
	at, err := find(s)
	if err != nil {
		return err
	}
	there := at != nil
	prefix := 0
	if !there {
		if err := c.Fits("duplicate_check"); err != nil {
			return err
		}
		if at, prefix, err = ready(ctx, c, s); err != nil {
			return err
		}
	}
	w, err := open(at, s.ip.Is6())
	if err != nil {
		return err
	}
	defer w.close()
	if !there {
		if err := awaitFree(ctx, c, w, s.ip); err != nil {
			return err
		}
		if err := add(at, prefix, s); err != nil {
			return err
		}
		c.Logf("added %s/%d to %s", s.ip, prefix, at.Attrs().Name)
		if s.lifetime == 0 && s.ip.Is4() && alone(at, s.ip) {
			c.Logf("%s has no other address in this network, so this node uses %s for outgoing connections despite "+
				"preferred_lft=0", at.Attrs().Name, s.ip)
		}
	}
	if err := w.announce(s.ip); err != nil {
		c.Logf("cannot announce %s: %v", s.ip, err)
		return nil
	}
	if n := c.Int("arp_count") - 1; n > 0 && w != nil {
		if err := announceLater(w, at, s.ip, n, time.Duration(c.Int("arp_interval"))*time.Millisecond); err != nil {
			c.Logf("announced %s only once: %v", s.ip, err)
		}
	}
	return nil
}

func stop(ctx context.Context, c *ocf.Call) error {
	s, err := address(c)
	if err != nil {
		return err
	}
	// The loop runs more than once only if somebody has added the address to several interfaces by hand.
	for range 16 {
		at, err := find(s)
		if err != nil || at == nil {
			return err
		}
		if err := removeWithHandover(ctx, c, at, s); err != nil {
			return err
		}
		c.Logf("removed %s from %s", s.ip, at.Attrs().Name)
	}
	return ocf.Errorf(ocf.ErrGeneric, "%s reappeared after it was removed; something else manages it", s.ip)
}

func monitor(ctx context.Context, c *ocf.Call) error {
	s, err := address(c)
	if err != nil {
		return err
	}
	at, err := find(s)
	switch {
	case err != nil:
		return err
	case at == nil:
		return ocf.ErrNotRunning
	case c.Probe:
		return nil
	}
	if err := usable(at, s); err != nil {
		return err
	}
	if c.Bool("check_link") && !carrier(at) {
		return ocf.Errorf(ocf.ErrGeneric, "interface %s has no carrier", at.Attrs().Name)
	}
	deep, refresh := c.Level >= 10, c.Int("arp_count_refresh")
	if !deep && refresh == 0 {
		return nil
	}
	w, err := open(at, s.ip.Is6())
	if err != nil {
		return err
	}
	defer w.close()
	if deep {
		if err := conflict(ctx, w, s.ip, c.Duration("duplicate_check")); err != nil {
			return err
		}
	}
	for range refresh {
		if err := w.announce(s.ip); err != nil {
			c.Logf("cannot announce %s: %v", s.ip, err)
			break
		}
	}
	return nil
}

// awaitFree repeats the duplicate check until nobody answers. A node that was fenced from its disks needs some seconds
// to notice that and give the address up.
func awaitFree(ctx context.Context, c *ocf.Call, w *wire, ip netip.Addr) error {
	return retry.Do(ctx, pollInterval, isRefusal, func() error {
		within := c.Duration("duplicate_check")
		return conflict(ctx, w, ip, max(within-readSilence(c, w, ip), min(within, handoverGrace)))
	})
}

// isRefusal tells a state of the network, which may pass, from a failed system call.
func isRefusal(err error) bool { return errors.As(err, new(*ocf.Error)) }

// conflict fails if another machine answers for the address.
func conflict(ctx context.Context, w *wire, ip netip.Addr, within time.Duration) error {
	mac, err := w.probe(ctx, ip, within)
	if err != nil {
		return fmt.Errorf("cannot check for duplicates of %s: %w", ip, err)
	}
	if mac != nil {
		return ocf.Errorf(ocf.ErrGeneric, "%s is in use by %s on the network of %s", ip, mac, w.ifi.Name)
	}
	return nil
}
