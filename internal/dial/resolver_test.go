package dial

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"testing"
	"time"
)

func TestDial_OutlivesTheNameServerButNotTheName(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	outage, deleted := &net.DNSError{Err: "timeout", IsTimeout: true}, &net.DNSError{Err: "no host", IsNotFound: true}
	r := Resolver{Spawn: Default.Spawn, MaxWait: time.Hour}
	for i, step := range []struct{ answer, want error }{
		{outage, outage}, {nil, nil}, {outage, nil}, {deleted, deleted}, {outage, outage},
	} {
		r.LookUp = func(context.Context, string, string) ([]netip.Addr, error) {
			if step.answer != nil {
				return nil, step.answer
			}
			return []netip.Addr{netip.IPv6Loopback(), netip.MustParseAddr("::ffff:127.0.0.1")}, nil
		}
		conn, err := r.Dial(t.Context(), "tcp4", "bmc.test:"+port, time.Minute)
		if !errors.Is(err, step.want) {
			t.Errorf("step %d: got %v, want %v", i, err, step.want)
		}
		if err == nil {
			conn.Close()
		}
	}
}
