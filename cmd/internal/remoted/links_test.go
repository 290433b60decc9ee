package remoted

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/remotelink"
)

func TestLinks_OnlyTheNewestOfTheJoinedHostCarriesActions(t *testing.T) {
	l := links{changed: make(chan struct{})}
	var all []*remotelink.Link
	connect := func(host string) *remotelink.Link {
		link := &remotelink.Link{Peer: &x509.Certificate{Subject: pkix.Name{CommonName: host}}}
		l.add(link)
		all = append(all, link)
		return link
	}
	expectOnly := func(when string, want *remotelink.Link) {
		t.Helper()
		for i, link := range all {
			if got := l.acceptsActions(link); got != (link == want) {
				t.Errorf("%s, link %d accepts actions: %v", when, i, got)
			}
		}
	}
	first := connect("n1")
	expectOnly("before a join", nil)
	l.prefer(first)
	moved := connect("n2")
	expectOnly("during a move", first)
	l.prefer(moved)
	expectOnly("after a move", moved)
	expectOnly("after a reconnect", connect("n2"))
}
