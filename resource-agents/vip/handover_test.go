package vip

import (
	"net"
	"net/netip"
	"slices"
	"testing"
	"time"
)

func TestHandover_ReleaseFitsOneProberAddressAndCheck(t *testing.T) {
	old, next, other := net.HardwareAddr{2, 0, 0, 0, 0, 1}, net.HardwareAddr{2, 0, 0, 0, 0, 2}, broadcast
	ip, check := netip.MustParseAddr("192.0.2.100"), 50*time.Millisecond
	f := releaseFrame(old, next, ip, check)
	if !isRelease(f, next, ip, check) || claims(f, next, ip) != nil {
		t.Error("the release is not accepted, or claims the address")
	}
	for what, accepted := range map[string]bool{
		"another prober":    isRelease(f, other, ip, check),
		"another address":   isRelease(f, next, ip.Next(), check),
		"a longer check":    isRelease(f, next, ip, check+1),
		"a truncated frame": isRelease(f[:50], next, ip, check),
		"a probe":           isRelease(question(old, ip), next, ip, 0),
	} {
		if accepted {
			t.Errorf("accepted for %s", what)
		}
	}
}

// countReleases counts the release messages that have reached the neighbour.
func (s *sniffer) countReleases(ip string) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.frames {
		if isRelease(f, slices.Clone(f[:6]), netip.MustParseAddr(ip), 0) {
			n++
		}
	}
	return n
}

func TestHandover_StopReleasesTheAddressToTheNextStart(t *testing.T) {
	l := newLab(t)
	frames := l.sniff(etherARP)
	params := []string{"ip=192.0.2.100", "arp_count=1"}
	l.eventually("a start gets a release", func() bool { // a loaded machine can miss the window
		l.want(0, "", "start", params...)
		l.want(0, "", "stop", params...)
		l.want(7, "", "monitor", params...)
		l.atPeer(func() {
			l.want(0, "", "start", params...)
			l.want(0, "", "stop", "ip=192.0.2.100", "duplicate_check=0")
		})
		return frames.countReleases("192.0.2.100") > 0
	})
}

func TestHandover_NoReleaseOfADuplicateOrRestartedAddress(t *testing.T) {
	l := newLab(t)
	frames := l.sniff(etherARP)
	const ip, once = "ip=192.0.2.100", "arp_count=1"
	l.want(0, "", "start", ip, once)
	l.atPeer(func() { l.ip("addr", "add", "192.0.2.100/24", "dev", "far0") })
	l.want(0, "", "stop", ip, "duplicate_check=1s")
	l.atPeer(func() {
		l.ip("addr", "del", "192.0.2.100/24", "dev", "far0")
		l.want(0, "", "start", ip, once)
		l.want(0, "", "stop", ip, "duplicate_check=0")
	})

	l.want(0, "", "start", ip, once)
	l.want(0, "", "stop", ip)
	l.want(0, "", "start", ip, once)
	l.atPeer(func() { l.want(1, "is in use by", "start", ip, "CRM_meta_timeout=1000") })
	if n := frames.countReleases("192.0.2.100"); n != 0 {
		t.Errorf("%d releases", n)
	}
	l.want(0, "", "stop", ip, "duplicate_check=nonsense")
	l.want(7, "", "monitor", ip)
}
