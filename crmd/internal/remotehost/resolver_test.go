package remotehost

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// nameServer gives each look-up the next answer that the test sends; "" is a failure.
type nameServer chan string

func (s nameServer) lookUp(ctx context.Context, _, _ string) ([]netip.Addr, error) {
	select {
	case answer := <-s:
		if answer != "" {
			return []netip.Addr{netip.MustParseAddr(answer)}, nil
		}
	case <-ctx.Done():
	}
	return nil, errors.New("server failure")
}

func newTestHost(t *testing.T) (*Host, nameServer) {
	server := make(nameServer, 1)
	h := New(Config{Resolve: func(address string) string { return address },
		Spawn: func(task func(context.Context)) { go task(t.Context()) }})
	h.resolver.LookUp = server.lookUp
	return h, server
}

func TestResolver_KeepsTheLastAddressWhileLookupsAreSlowOrFail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, server := newTestHost(t)
		expect := func(when, want string) {
			t.Helper()
			if addrs, err := h.resolver.Resolve(t.Context(), "app.test"); fmt.Sprint(addrs) != want {
				t.Errorf("%s: got %v (%v), want %s", when, addrs, err, want)
			}
		}
		server <- "192.0.2.1"
		expect("first answer", "[192.0.2.1]")
		server <- ""
		expect("failure", "[192.0.2.1]")
		server <- "192.0.2.2"
		expect("new address", "[192.0.2.2]")
		begin := time.Now()
		if expect("no answer", "[192.0.2.2]"); time.Since(begin) != freshAnswerWait {
			t.Errorf("waited %v for the name server", time.Since(begin))
		}
	})
}

func TestProbe_HasNoResultDuringTheFirstLookup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, server := newTestHost(t)
		probe := api.RemoteProbe{Node: "app", Address: "app.test:3121", Timeout: 1000}
		if got := h.Probe(t.Context(), probe); got.Reachability != "" {
			t.Errorf("a slow look-up gives %+v", got)
		}
		server <- ""
		want := api.RemoteProbeResult{Reachability: api.Silent, Error: "cannot resolve app.test: server failure"}
		if got := h.Probe(t.Context(), probe); got != want {
			t.Errorf("a name without any address gives %+v", got)
		}
	})
}
