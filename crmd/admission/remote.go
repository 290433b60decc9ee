package admission

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

// pathRemote answers a joinCall with pki.Signed.
const pathRemote = "/v1/join/remote"

// NewRemoteToken makes a token that gets one remote node its certificate. The stored key is random, and the secret is
// derived from it. So the secret proves nothing to any version's route for cluster nodes, which hands out the CA's key.
func NewRemoteToken(now time.Time, ttl time.Duration, node string) (api.Token, content.AddToken) {
	token, change := NewToken(now, ttl)
	_, _ = rand.Read(change.Token.Hash[:]) // never fails, see crypto/rand
	token.Secret = deriveRemoteSecret(change.Token.Hash, node)
	return token, change
}

func deriveRemoteSecret(stored [32]byte, node string) string {
	mac := hmac.New(sha256.New, stored[:])
	mac.Write([]byte("holdfast remote token\x00" + node))
	return strings.ToLower(base32.StdEncoding.EncodeToString(mac.Sum(nil))[:secretLength])
}

func (s *Server) joinRemote(w http.ResponseWriter, r *http.Request) {
	var call joinCall
	if err := ipc.Read(r, &call); err != nil {
		ipc.Fail(w, err)
		return
	}
	var req joinRequest
	signed, err := s.certifyRemote(r.Context(), call, &req)
	if err != nil {
		s.cfg.Log.Warn("refused a remote node's join request", "node", req.Node, "from", r.RemoteAddr, "err", err)
		ipc.Fail(w, err)
		return
	}
	s.cfg.Log.Info("issued the certificate of a remote node", "node", req.Node, "from", r.RemoteAddr, "token",
		call.Token)
	ipc.Reply(w, signed)
}

func (s *Server) certifyRemote(ctx context.Context, call joinCall, req *joinRequest) (pki.Signed, error) {
	if err := json.Unmarshal([]byte(call.Body), req); err != nil {
		return pki.Signed{}, ipc.Errorf(api.CodeBadData, "invalid join request: %v", err)
	}
	err := s.checkProofWith(ctx, call, fmt.Sprintf(", or the token is not for the remote node %.64q", req.Node),
		func(t content.Token) [32]byte { return proofKey(t.ID, deriveRemoteSecret(t.Hash, req.Node)) })
	if err != nil {
		return pki.Signed{}, err
	}
	authority, err := s.cfg.Authority()
	if err != nil {
		return pki.Signed{}, err
	}
	signed, err := authority.SignRemote(time.Now(), req.Node, []byte(req.CSR))
	if err != nil {
		return pki.Signed{}, ipc.Errorf(api.CodeBadData, "%v", err)
	}
	if err := s.cfg.Propose(ctx, content.RemoveToken{ID: call.Token}); errors.Is(err, content.ErrNoToken) {
		return pki.Signed{}, unknownToken(call.Token)
	} else if err != nil {
		return pki.Signed{}, fmt.Errorf("cannot use join token %s: %w", call.Token, err)
	}
	return signed, nil
}

// JoinRemote asks a member for the certificate of a remote node, and stores it in dir. Links are not used.
func JoinRemote(ctx context.Context, r Request, dir string) error {
	var signed pki.Signed
	ca, key, err := exchange(ctx, r, pathRemote, &signed)
	if ipc.IsUnknownRoute(err) {
		return fmt.Errorf("cannot join through %s: its version of Holdfast has no remote nodes; upgrade it", r.Addr)
	}
	if err != nil {
		return err
	}
	signed.CA = string(ca) // the one whose hash was compared
	return pki.WriteRemote(dir, time.Now(), r.Node, signed, key)
}
