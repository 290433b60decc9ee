package admission

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/pki"
)

func TestJoinRemote_TokenIsGoodForOneCertificateOnly(t *testing.T) {
	s, dir := open(t), t.TempDir()
	token, add := NewRemoteToken(time.Now(), time.Hour, "r1")
	if err := s.propose(t.Context(), add); err != nil {
		t.Fatal(err)
	}
	r := s.request(FormatToken(token))
	wantError(t, JoinRemote(t.Context(), r, dir), `not for the remote node "n2"`)
	r.Node = "r1"
	_, err := Join(t.Context(), r)
	wantError(t, err, "is wrong")

	if err := JoinRemote(t.Context(), r, dir); err != nil {
		t.Fatal(err)
	}
	if id, err := pki.Load(dir); err != nil || pki.RemoteName(id.Cert.Leaf) != "r1" {
		t.Errorf("the identity is %+v, %v", id, err)
	}
	if _, err := os.Stat(filepath.Join(dir, pki.CAKeyFile)); err == nil || s.current().File.Text != s.first.File.Text {
		t.Error("a remote node has got the key of the CA, or a place in the cluster file")
	}
	wantError(t, JoinRemote(t.Context(), r, dir), "already used")

	r.Token = s.token(time.Hour)
	wantError(t, JoinRemote(t.Context(), r, dir), "is wrong")
}
