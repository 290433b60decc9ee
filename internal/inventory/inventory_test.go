package inventory

import (
	"context"
	"net"
	"testing"
	"testing/synctest"

	"github.com/vishvananda/netlink"
)

func TestIsNamedBy(t *testing.T) {
	for _, c := range []struct {
		thing, value string
		want         bool
	}{
		{"address 10.0.0.7/24", "10.0.0.7", true},
		{"address 10.0.0.7/24", "10.0.0.7/24", true},
		{"address 10.0.0.70/24", "10.0.0.7", false},
		{"address 2001:db8::7/64", "2001:DB8:0::7", true},
		{`mount /srv/my\040data`, "/srv/my data/", true},
		{"mount /srv", "/srv/data", false},
		{"disk my--vg-data", "my-vg", true},
		{"disk my--vg-data", "my", false},
		{"interface eth1", "eth1", false}, // an address names the interface that it needs
	} {
		if got := isNamedBy(c.thing, c.value); got != c.want {
			t.Errorf("%q and %q: %v", c.thing, c.value, got)
		}
	}
}

func TestWatchLosses_SubscribesAgainAfterAnOverflow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		address := net.IPNet{IP: net.IPv4(10, 0, 0, 7), Mask: net.CIDRMask(24, 32)}
		losses := make(chan string)
		go watchLosses(ctx, func(updates chan<- netlink.AddrUpdate, _ <-chan struct{}) error {
			go func() {
				updates <- netlink.AddrUpdate{NewAddr: true}
				updates <- netlink.AddrUpdate{LinkAddress: address}
				close(updates)
			}()
			return nil
		}, lostAddress, losses)
		for range 2 {
			if got := <-losses; got != "address 10.0.0.7/24" {
				t.Errorf("lost %q", got)
			}
		}
	})
}

func TestRead_ListsCarriersAsNetlinkNamesThem(t *testing.T) {
	lo, err := netlink.LinkByName("lo")
	if err != nil {
		t.Fatal(err)
	}
	update := netlink.LinkUpdate{Link: lo}
	update.Flags = lo.Attrs().RawFlags
	if thing, lost := lostCarrier(update); Read()[thing] == lost {
		t.Errorf("%s: lost is %v, and the inventory disagrees", thing, lost)
	}
}
