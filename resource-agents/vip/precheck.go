package vip

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// A precheck takes the duplicate check out of the pause of a failover. While the holder of the address is suspect, the
// other nodes ask for the address, and record for how long nobody has answered. A start counts that time towards its
// own check. The precheck changes nothing on the node or on the network.
const (
	// precheckRound is how often the record is renewed, and maxPrecheckAge for how long it counts after that.
	precheckRound  = 4 * time.Millisecond
	maxPrecheckAge = 20 * time.Millisecond
	precheckSuffix = ".silence"
)

// silence is a time in which no host has answered for an address, on the boot clock.
type silence struct {
	ip           netip.Addr
	nic          int
	since, until time.Duration
}

func (s silence) String() string { return fmt.Sprintln(s.ip, s.nic, int64(s.since), int64(s.until)) }

func readBootClock() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t) // every supported kernel has it
	return time.Duration(t.Nano())
}

// Precheck is the action api.AddressPrecheckAction. It ends at the first answer, or near its timeout.
func Precheck(ctx context.Context, p ocf.Process) int {
	a := Agent()
	a.Actions = []ocf.Action{{Name: p.Args[0], Run: precheck}}
	return ocf.Main(ctx, a, p)
}

// PrecheckAction is not in the metadata, because it is no operation of a resource. It repeats the constant in api,
// which agents may not import.
const PrecheckAction = "precheck"

func precheck(ctx context.Context, c *ocf.Call) error {
	ctx, cancel := c.WithTimeout(ctx)
	defer cancel()
	s, err := parse(c)
	within := c.Duration("duplicate_check")
	if err != nil || !s.ip.Is4() || within <= handoverGrace {
		return err
	}
	at, _, err := place(s)
	if err != nil {
		return err
	}
	own, err := again(func() ([]netlink.Addr, error) { return netlink.AddrList(at, unix.AF_INET) })
	if err != nil || len(own) == 0 {
		return err
	}
	w, err := open(at, false)
	if err != nil || w == nil {
		return err
	}
	defer w.close()
	if w.everybody != nil {
		return nil
	}
	defer os.Remove(c.StateFile(precheckSuffix))
	// An ordinary request, because a start on another node would take a probe for a claim to the address.
	request := arpFrame(arpRequest, w.mac, toAddr(own[0].IP), make(net.HardwareAddr, 6), s.ip)
	record := silence{ip: s.ip, nic: at.Attrs().Index, since: readBootClock()}
	for askedAt := record.since - within; ctx.Err() == nil; {
		now := readBootClock()
		if now-record.until > maxPrecheckAge {
			record.since = now // this process has just begun, or has stalled
		}
		if now-askedAt >= within/probes {
			if at, err = netlink.LinkByIndex(record.nic); err != nil || !carrier(at) {
				return err
			}
			if askedAt, err = now, w.send(request); err != nil {
				return err
			}
		}
		if isClaimed, err := w.awaitClaim(s.ip, precheckRound); err != nil || isClaimed {
			return err
		}
		record.until = now + precheckRound
		if err := atomicfile.Replace(c.StateFile(precheckSuffix), []byte(record.String()), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// awaitClaim reports whether a host has or wants an address.
func (w *wire) awaitClaim(ip netip.Addr, within time.Duration) (bool, error) {
	err := w.conn.SetReadDeadline(time.Now().Add(within))
	for buf := make([]byte, 2048); err == nil; {
		var n int
		if n, _, err = w.conn.ReadFrom(buf); err == nil && claims(buf[:n], w.mac, ip) != nil {
			return true, nil
		}
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return false, nil
	}
	return false, err
}

// readSilence returns for how long a precheck has had no answer for an address, until a moment ago.
func readSilence(c *ocf.Call, w *wire, ip netip.Addr) time.Duration {
	raw, err := os.ReadFile(c.StateFile(precheckSuffix))
	if err != nil || w == nil {
		return 0
	}
	return countSilence(string(raw), silence{ip: ip, nic: w.ifi.Index, until: readBootClock()})
}

// countSilence returns the length of a recorded silence if it is about the same address and interface, and reaches
// almost until want.until.
func countSilence(text string, want silence) time.Duration {
	var ip string
	var got silence
	_, err := fmt.Sscanln(text, &ip, &got.nic, &got.since, &got.until)
	if err != nil || ip != want.ip.String() || got.nic != want.nic || want.until-got.until > maxPrecheckAge {
		return 0
	}
	return max(0, min(got.until, want.until)-got.since)
}
