package remoted

import (
	"bytes"
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/executor"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/remotelink"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// fixture is a running daemon, and the cluster's CA.
type fixture struct {
	*Daemon
	t  *testing.T
	ca *pki.Authority
}

func start(t *testing.T) fixture {
	ca, dirs := must(pki.NewAuthority("c")), paths.Dirs{Etc: t.TempDir(), Run: t.TempDir()}
	request, key, err := pki.Request("r1")
	if err == nil {
		err = pki.WriteRemote(dirs.RemotePKI(), time.Now(), "r1", must(ca.SignRemote(time.Now(), "r1", request)), key)
	}
	if err != nil {
		t.Fatal(err)
	}
	d := must(New(Config{Dirs: dirs, Listen: "127.0.0.1:0", Log: slog.New(slog.DiscardHandler),
		Executor: executor.Config{RscTmp: t.TempDir()}}))
	ended := make(chan error)
	go func() { ended <- d.Run(t.Context()) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return fixture{d, t, ca}
}

// connect plays a cluster node, and returns once the daemon uses its link.
func (f fixture) connect(name string, status http.HandlerFunc) *remotelink.Link {
	dir := f.t.TempDir()
	request, key, err := pki.Request(name)
	if err == nil {
		err = pki.Write(dir, f.ca.CertPEM, nil, must(f.ca.Sign(name, request)), key)
	}
	if err != nil {
		f.t.Fatal(err)
	}
	address := netip.MustParseAddrPort(f.Addr().String())
	to := remotelink.Endpoint{Address: address.String(), IPs: []netip.Addr{address.Addr()}}
	link := must(remotelink.Dial(f.t.Context(), must(pki.Load(dir)), "r1", to, time.Minute))
	mux := http.NewServeMux()
	mux.HandleFunc(api.PathCRMStatus, status)
	go link.Serve(f.t.Context(), mux, f.log)
	if err := link.Client.Call(f.t.Context(), http.MethodPost, remotelink.PathJoin, api.Enlist{DC: name},
		nil); err != nil {
		f.t.Fatal(err)
	}
	return link
}

func (f fixture) askForDC(ctx context.Context) (string, error) {
	client := ipc.NewClient(f.cfg.Dirs.Socket("crmd"))
	defer client.Close()
	var status api.CRMStatus
	err := client.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &status)
	return status.DC, err
}

func TestCommand_OutlastsTheLossOfTheHost(t *testing.T) {
	f := start(t)
	var refusal *ipc.Error
	if _, err := f.askForDC(t.Context()); !errors.As(err, &refusal) || refusal.Code != api.CodeNotConnected {
		t.Errorf("without a connection: %v", err)
	}
	asked, answer := make(chan struct{}), make(chan string, 1)
	f.connect("n1", func(_ http.ResponseWriter, r *http.Request) { close(asked); <-r.Context().Done() })
	go func() {
		dc, _ := f.askForDC(t.Context()) // an error leaves it empty
		answer <- dc
	}()
	<-asked
	next := f.connect("n2", func(w http.ResponseWriter, _ *http.Request) { ipc.Reply(w, api.CRMStatus{DC: "n2"}) })
	if dc := <-answer; dc != "n2" {
		t.Errorf("the command got %q", dc)
	}
	if err := next.Client.Call(t.Context(), http.MethodPost, remotelink.PathDisconnect, nil, nil); err != nil {
		t.Fatal(err)
	}
	if _, err := f.askForDC(t.Context()); !errors.As(err, &refusal) || refusal.Code != api.CodeNotConnected {
		t.Errorf("after the stop of the connection: %v", err)
	}
}

func TestLinks_KeepTheNewHostWhenTheOldOneRedialsBeforeItsStop(t *testing.T) {
	from := func(host string) *remotelink.Link {
		return &remotelink.Link{Peer: &x509.Certificate{Subject: pkix.Name{CommonName: host}}}
	}
	l, source, target, redialed := links{changed: make(chan struct{})}, from("n1"), from("n2"), from("n1")
	l.add(source)
	l.prefer(source)
	l.add(target)
	l.prefer(target)
	l.add(redialed)
	l.disconnect(redialed)
	if link, isExpected, _ := l.current(); link != target || !isExpected {
		t.Errorf("the link in use is %+v", link)
	}
}

func TestCertificate_IsReplacedWithoutARestart(t *testing.T) {
	f := start(t)
	old := f.connect("n1", http.NotFound)
	renew := func(name string) error {
		var request string
		if err := old.Client.Call(t.Context(), http.MethodGet, remotelink.PathCertificate, nil, &request); err != nil {
			t.Fatal(err)
		}
		signed := must(f.ca.SignRemote(time.Now().Add(time.Hour), name, []byte(request)))
		return old.Client.Call(t.Context(), http.MethodPut, remotelink.PathCertificate, signed, nil)
	}
	if err := renew("r2"); err == nil {
		t.Error("the certificate of another node was stored")
	}
	if err := renew("r1"); err != nil || !f.connect("n2", http.NotFound).Peer.NotAfter.After(old.Peer.NotAfter) {
		t.Errorf("a new link has the old certificate: %v", err)
	}
}

func TestMain_SaysHowToJoin(t *testing.T) {
	t.Setenv("HOLDFAST_ETC_DIR", t.TempDir())
	var out bytes.Buffer
	if code := Main([]string{"join", "192.0.2.1"}, &out, &out); code != api.CodeUsage {
		t.Errorf("a join without a token: %d, %s", code, &out)
	}
	if _, err := New(Config{Dirs: paths.FromEnv()}); !errors.Is(err, ErrNotJoined) ||
		!strings.Contains(err.Error(), "hcs cluster token --remote") {
		t.Errorf("without a certificate: %v", err)
	}
}
