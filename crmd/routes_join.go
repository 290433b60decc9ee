package crmd

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/admission"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/paths"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

// joinHandler admits machines that show a token. A node without the CA's key sends them elsewhere.
func joinHandler(dirs paths.Dirs, r *raft) http.Handler {
	authority := func() (*pki.Authority, error) { return pki.LoadAuthority(dirs.PKI()) }
	if _, err := authority(); err != nil {
		r.log.Warn("this node cannot admit new nodes: it lacks the key of the cluster's CA", "err", err)
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			ipc.Fail(w, ipc.Errorf(api.CodeError, "%s lacks the key of the cluster's CA: join through another node",
				r.node))
		})
	}
	return admission.NewServer(admission.Config{
		Authority: authority, GossipKey: func() (string, error) { return gossipKey(dirs.GossipKey()) }, Content: r.store.Content, Propose: r.proposeAnywhere,
		Live: func(node string) bool { v := r.view(); return v != nil && hasMember(v, node) },
		Gone: func(node string) bool { return isGone(r.view(), r.snaps.load(), node) },
		Log:  r.log,
	}).Handler()
}

// isGone reports whether a node has been a member, and is absent. Only the status knows of one that has left before
// this node's boot.
func isGone(v *api.View, s *snapshot, node string) bool {
	if v != nil && slices.ContainsFunc(v.Departed, func(d api.Departed) bool { return d.Name == node }) {
		return true
	}
	return s != nil && status.Find(s.doc.Child("status"), status.Node{Name: node}).Get("in_ccm") == "false"
}

// gossipKey is the key with which corosyncd seals packets: the first in its file. It is read for each machine,
// because it can be changed at any time.
func gossipKey(file string) (string, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return "", fmt.Errorf("cannot send the cluster key to a new node: %w", err)
	}
	key, _, _ := strings.Cut(strings.TrimSpace(string(text)), "\n")
	return strings.TrimSpace(key), nil
}

// tokenRoutes manage the tokens with which machines join.
type tokenRoutes struct {
	raft     *raft
	identity *pki.Keeper
}

// make makes a token.
func (t tokenRoutes) make(r *http.Request) (any, error) {
	var req api.TokenRequest
	if err := ipc.Read(r, &req); err != nil {
		return nil, err
	}
	ttl := time.Duration(req.TTL) * time.Millisecond
	if ttl <= 0 || ttl > maxTokenTTL {
		return nil, ipc.Errorf(api.CodeUsage, "a token can be valid for at most %s, not %s", maxTokenTTL, ttl)
	}
	token, change := admission.NewToken(time.Now(), ttl)
	if req.Remote != "" {
		token, change = admission.NewRemoteToken(time.Now(), ttl, req.Remote)
	}
	if err := t.raft.proposeAnywhere(r.Context(), change); err != nil {
		return nil, fmt.Errorf("cannot create a join token: %w", err)
	}
	token.CAHash = pki.Hash(t.identity.Identity().CA)
	return token, nil
}

// maxTokenTTL keeps a forgotten token from being a door.
const maxTokenTTL = 7 * 24 * time.Hour

func (t tokenRoutes) list(*http.Request) (any, error) {
	out := []api.Token{}
	for _, x := range t.raft.store.Content().Tokens {
		if x.Expires > time.Now().UnixMilli() {
			out = append(out, api.Token{ID: x.ID, Expires: x.Expires})
		}
	}
	return out, nil
}

func (t tokenRoutes) remove(r *http.Request) (any, error) {
	id := r.URL.Query().Get("id")
	if _, ok := t.raft.store.Content().Token(id); !ok {
		return nil, ipc.Errorf(api.CodeNoSuchObject, "there is no join token %q", id)
	}
	return nil, t.raft.proposeAnywhere(r.Context(), content.RemoveToken{ID: id})
}
