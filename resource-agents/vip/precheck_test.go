package vip

import (
	"net/netip"
	"testing"
	"time"
)

func TestCountSilence_TakesOnlyACurrentRecordOfTheSameAddress(t *testing.T) {
	const ms = time.Millisecond
	ip := netip.MustParseAddr("192.0.2.100")
	record := silence{ip: ip, nic: 2, since: 1000 * ms, until: 1040 * ms}.String()
	for _, c := range []struct {
		name, text string
		now        silence
		want       time.Duration
	}{
		{"current", record, silence{ip: ip, nic: 2, until: 1045 * ms}, 40 * ms},
		{"the precheck has ended", record, silence{ip: ip, nic: 2, until: 1061 * ms}, 0},
		{"another address", record, silence{ip: ip.Next(), nic: 2, until: 1045 * ms}, 0},
		{"another interface", record, silence{ip: ip, nic: 3, until: 1045 * ms}, 0},
		{"from the future", record, silence{ip: ip, nic: 2, until: 5 * ms}, 0},
		{"cut short", record[:14], silence{ip: ip, nic: 2, until: 10 * ms}, 0},
	} {
		if got := countSilence(c.text, c.now); got != c.want {
			t.Errorf("%s: %v of silence, want %v", c.name, got, c.want)
		}
	}
}
