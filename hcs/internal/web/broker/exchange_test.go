package broker

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/logins"
	"github.com/holdfast-ha/holdfast/hcs/internal/web/protocol"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
)

var enabled = protocol.Site{Settings: clusterfile.Web{Listen: "node"}}

// newBroker returns a broker, and the store of another node that has one token.
func newBroker(t *testing.T) (b *Broker, peer *logins.Store, token string) {
	dir, peer := t.TempDir(), &logins.Store{}
	grant, err := peer.Create(time.Now(), protocol.Login{Kind: protocol.Token, User: "root"}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return New(Config{Dirs: paths.Dirs{Run: dir}, Logins: &logins.Store{}, Log: slog.New(slog.DiscardHandler),
		Lookup: LookupAccount, Run: func(context.Context, Account, protocol.Task) (json.RawMessage, error) {
			return json.RawMessage("{}"), nil
		}}), peer, grant.Secret
}

func serve(t *testing.T, socket string, handler http.Handler) {
	listener, err := ipc.Listen(socket, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() { done <- ipc.Serve(t.Context(), listener, handler, slog.New(slog.DiscardHandler)) }()
	t.Cleanup(func() { <-done })
}

func TestReceiveLogins_NeedsRootAndAnEnabledInterface(t *testing.T) {
	b, peer, token := newBroker(t)
	serve(t, protocol.AdminSocket(b.cfg.Dirs), b.AdminHandler())
	client, in := ipc.NewClient(protocol.AdminSocket(b.cfg.Dirs)), api.WebLogins{Records: peer.Export(time.Now())}
	defer client.Close()
	if err := client.Call(t.Context(), "POST", api.PathWebLogins, in, nil); session.Code(err) != api.CodeUnsatisfied {
		t.Errorf("while the interface is off: %v", err)
	}
	b.SetSite(enabled)
	raw, _ := json.Marshal(in)
	stranger := httptest.NewRequest("POST", api.PathWebLogins, strings.NewReader(string(raw)))
	if _, err := b.receiveLogins(stranger); session.Code(err) != api.CodePermission {
		t.Errorf("from another user: %v", err)
	}
	if _, _, err := b.authenticate(token); err == nil {
		t.Fatal("a refused login is valid")
	}
	if err := client.Call(t.Context(), "POST", api.PathWebLogins, in, nil); err != nil {
		t.Fatal(err)
	}
	if _, _, err := b.authenticate(token); err != nil {
		t.Error(err)
	}
}

func TestPerform_FetchesAMissedRevocationBeforeAnAction(t *testing.T) {
	b, peer, token := newBroker(t)
	b.SetSite(enabled)
	serve(t, b.cfg.Dirs.Socket("crmd"), http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		ipc.Reply(w, []api.WebLoginsReply{{Node: "n2", WebLogins: api.WebLogins{Records: peer.Export(time.Now())}}})
	}))
	defer b.monitor.crm.Close()
	b.exchangeLogins(t.Context())
	action := protocol.Request{Secret: token, Task: protocol.Task{Run: &protocol.Action{}}}
	if _, err := b.perform(t.Context(), t.Context(), action); err != nil {
		t.Fatal(err)
	}
	if _, err := peer.Revoke(time.Now(), func(protocol.Login) bool { return true }); err != nil {
		t.Fatal(err)
	}
	if _, err := b.perform(t.Context(), t.Context(), action); session.Code(err) != protocol.CodeUnauthenticated {
		t.Errorf("after the revocation: %v", err)
	}
}
