package crmd

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

const year = 365 * 24 * time.Hour

// calendar is the clock of a cluster's certificates, which a test sets ahead.
type calendar struct{ ahead atomic.Int64 }

func (c *calendar) set(ahead time.Duration) { c.ahead.Store(int64(ahead)) }
func (c *calendar) now() time.Time          { return time.Now().Add(time.Duration(c.ahead.Load())) }

func aged(t *testing.T, n int) (*testCluster, *calendar) {
	c, date := newCluster(t, n), &calendar{}
	c.clock = date.now
	return c, date
}

// meetAnew has every node call every other one over a new connection.
func (c *testCluster) meetAnew() {
	c.t.Helper()
	for _, n := range c.nodes {
		for _, other := range c.nodes {
			if n == other {
				continue
			}
			n.d.peers.Forget(other.name)
			if err := n.d.peers.Client(other.name).Call(c.t.Context(), http.MethodGet, pathProgress, nil, nil); err != nil {
				c.t.Errorf("%s calls %s: %v", n.name, other.name, err)
			}
		}
	}
}

// A pair whose certificates end goes on, also when one of the two has no key of the CA.
func TestCertificates_APairGoesOnPastTheirEnd(t *testing.T) {
	c, date := aged(t, 2)
	if err := os.Remove(filepath.Join(c.node("n2").dirs.PKI(), pki.CAKeyFile)); err != nil {
		t.Fatal(err)
	}
	c.up()
	old := make(map[*testNode]*pki.Identity)
	for _, n := range c.nodes {
		old[n] = n.d.identity.Identity()
	}
	date.set(4 * year)
	c.until("both nodes have new certificates", func() bool {
		for n, id := range old {
			if !n.d.identity.Identity().Ends().After(id.Ends()) {
				return false
			}
		}
		return true
	})
	date.set(6 * year)
	c.meetAnew()
	if _, err := c.node("n2").cib(api.CIBRequest{Op: "replace", Section: "resources", Input: oneResource, Client: "test"}); err != nil {
		t.Errorf("the configuration cannot be changed: %v", err)
	}
	n1, n2 := c.node("n1"), c.node("n2")
	late := mesh.NewDialer(old[n1], func(string) []string { return addresses("n2", n1.d.file.load(), nil) }, &mesh.Links{})
	if conn, err := late.Dial(t.Context(), "n2", mesh.HTTP); err == nil {
		conn.Close()
		t.Error("the old certificate has not ended: this test shows nothing")
	}
	for _, v := range n2.d.certificates.vitals() {
		if v.Problem != "" || v.Ends < date.now().Add(year).UnixMilli() {
			t.Errorf("what the detector sees: %+v", v)
		}
	}
}

// Machines that were in a store for years renew what has ended when they start, and the CA before it ends.
func TestCertificates_OffForYearsAndPastTheEndOfTheCA(t *testing.T) {
	c, date := aged(t, 2)
	date.set(14 * year)
	c.up()
	date.set(18 * year)
	var list []api.Renewal
	if err := c.node("n1").client.Call(t.Context(), http.MethodPost, api.PathRenew, api.RenewRequest{All: true}, &list); err != nil {
		t.Fatal(err)
	}
	if len(list) != 2 {
		t.Errorf("%+v", list)
	}
	for _, r := range list {
		if r.Error != "" || r.Ends < date.now().Add(4*year).UnixMilli() || r.CAEnds < date.now().Add(10*year).UnixMilli() {
			t.Errorf("%+v", r)
		}
	}
	date.set(21 * year)
	c.meetAnew()
}

// A node that has another one's certificate, or a thief, becomes nobody else by it.
func TestCertificates_OnlyForTheNameThatIsShown(t *testing.T) {
	c, _ := aged(t, 2)
	c.up()
	csr, key, err := pki.Request("n1")
	if err != nil {
		t.Fatal(err)
	}
	var out pki.Signed
	if err := c.node("n2").d.peers.Client("n1").Call(t.Context(), http.MethodPost, pathCertificate, certificateRequest{CSR: string(csr)}, &out); err != nil {
		t.Fatal(err)
	}
	if cert, err := tls.X509KeyPair([]byte(out.Cert), key); err != nil || cert.Leaf.Subject.CommonName != "n2" || cert.Leaf.VerifyHostname("n1") == nil {
		t.Errorf("n2 got a certificate for %v, %v", cert.Leaf.DNSNames, err)
	}
	if strings.Contains(out.Cert+out.CA, "PRIVATE") {
		t.Error("it got a key as well")
	}
}

// A node of a version without this route is left alone, and named.
func TestCertificates_AnOlderNode(t *testing.T) {
	older := httptest.NewServer(http.NotFoundHandler())
	defer older.Close()
	c := certificates{node: "n1", client: func(string) *ipc.Client {
		return ipc.NewClientOn("n2", &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", older.Listener.Addr().String())
		}})
	}}
	v := &api.View{Members: []api.Member{{ID: 1, Name: "n1"}, {ID: 2, Name: "n2"}}}
	if r := c.of(t.Context(), v, "n2"); r.Node != "n2" || !strings.Contains(r.Error, "upgrade it") {
		t.Errorf("%+v", r)
	}
	c.view = func() *api.View { return v }
	if _, err := c.elsewhere(t.Context(), nil); !errors.Is(err, pki.ErrNoKey) || !strings.Contains(err.Error(), "n2 did not sign the certificate: its version") {
		t.Error(err)
	}
}

func TestCertificates_RenewalSaysWhyItFails(t *testing.T) {
	c, _ := aged(t, 2)
	n1 := c.node("n1")
	if err := os.Remove(filepath.Join(n1.dirs.PKI(), pki.CAKeyFile)); err != nil {
		t.Fatal(err)
	}
	n1.start()
	c.views("n1")
	c.until("n1 leads", func() bool { return n1.status().DC == "n1" })
	var list []api.Renewal
	if err := n1.client.Call(t.Context(), http.MethodPost, api.PathRenew, api.RenewRequest{All: true}, &list); err != nil {
		t.Fatal(err)
	}
	if len(list) != 2 || !strings.Contains(list[0].Error, "no other node is online to sign the certificate") || !strings.Contains(list[0].Error, "hcs cluster renew ADDRESS") ||
		!strings.Contains(list[1].Error, "when it starts") {
		t.Errorf("%+v", list)
	}
	if v := n1.d.certificates.vitals(); v[0].Problem == "" {
		t.Errorf("the detector does not see it: %+v", v)
	}
}
