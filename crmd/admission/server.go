package admission

import (
	"context"
	"crypto/hmac"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/pki"
)

// Config is what a Server needs.
type Config struct {
	// Authority is the CA as this node has it at present.
	Authority func() (*pki.Authority, error)
	// GossipKey is the cluster's key at present, in hexadecimal.
	GossipKey func() (string, error)
	// Content is the configuration as this node has it.
	Content func() *content.Content
	// Propose makes a change of the configuration, here or through the leader, and waits for its result.
	Propose func(context.Context, content.Change) error
	// Live tells whether a node of that name is a member right now.
	Live func(node string) bool
	// Gone tells whether it was one, and is off or lost now.
	Gone func(node string) bool
	Log  *slog.Logger
}

// Server answers machines that want to join; its handler belongs to protocol mesh.Join.
type Server struct {
	cfg   Config
	limit limiter
	slots chan struct{}
}

// NewServer makes a server.
func NewServer(cfg Config) *Server { return &Server{cfg: cfg, slots: make(chan struct{}, maxParallel)} }

// Handler answers the join protocol.
func (s *Server) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+pathCA, func(w http.ResponseWriter, _ *http.Request) {
		a, err := s.cfg.Authority()
		if err != nil {
			ipc.Fail(w, err)
			return
		}
		ipc.Reply(w, caReply{CA: string(a.CertPEM)})
	})
	mux.HandleFunc("POST "+pathJoin, s.join)
	mux.HandleFunc("POST "+pathRemote, s.joinRemote)
	return http.MaxBytesHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !s.limit.allow(r.RemoteAddr, time.Now()) {
			ipc.Fail(w, ipc.Errorf(api.CodePermission, "too many join attempts from this address; wait a minute"))
			return
		}
		select {
		case s.slots <- struct{}{}:
			defer func() { <-s.slots }()
			mux.ServeHTTP(w, r)
		case <-r.Context().Done():
		}
	}), maxCall)
}

// maxCall bounds a call's body; a real one has less than 2 KiB.
const maxCall = 64 << 10

func (s *Server) join(w http.ResponseWriter, r *http.Request) {
	var call joinCall
	if err := ipc.Read(r, &call); err != nil {
		ipc.Fail(w, err)
		return
	}
	var req joinRequest
	reply, err := s.admit(r.Context(), call, &req)
	if err != nil {
		s.cfg.Log.Warn("refused a join request", "node", req.Node, "from", r.RemoteAddr, "err", err)
		ipc.Fail(w, err)
		return
	}
	s.cfg.Log.Info("admitted a new node to the cluster",
		"node", req.Node, "id", reply.ID, "from", r.RemoteAddr, "token", call.Token)
	ipc.Reply(w, reply)
}

// admit checks a call and admits the machine. The order matters: what can be refused is refused before the
// token is used up, and the token is used up before anything is changed or given away.
func (s *Server) admit(ctx context.Context, call joinCall, req *joinRequest) (*joinReply, error) {
	if err := s.checkProof(ctx, call); err != nil {
		return nil, err
	}
	if err := json.Unmarshal([]byte(call.Body), req); err != nil {
		return nil, ipc.Errorf(api.CodeBadData, "invalid join request: %v", err)
	}
	if s.cfg.Live(req.Node) {
		return nil, ipc.Errorf(api.CodeExists,
			"node %s is already an active member of this cluster; give this machine another name", req.Node)
	}
	authority, err := s.cfg.Authority()
	if err != nil {
		return nil, err
	}
	cert, err := authority.Sign(req.Node, []byte(req.CSR))
	if err != nil {
		return nil, ipc.Errorf(api.CodeBadData, "%v", err)
	}
	now := s.cfg.Content()
	if text, _, err := Place(now.File.Text, req.Node, req.Links); err != nil {
		return nil, ipc.Errorf(api.CodeConfig, "%v", err)
	} else if now.Trial != nil && text != now.File.Text {
		return nil, ipc.Errorf(api.CodeError, "node %s cannot join now: %v", req.Node, content.ErrTrial)
	} else if err := s.keepsQuorum(now.File.Text, text); err != nil {
		return nil, err
	}
	key, err := s.cfg.GossipKey()
	if err != nil {
		return nil, err
	}
	if err := s.cfg.Propose(ctx, content.RemoveToken{ID: call.Token}); errors.Is(err, content.ErrNoToken) {
		return nil, unknownToken(call.Token)
	} else if err != nil {
		return nil, fmt.Errorf("cannot use join token %s: %w", call.Token, err)
	}
	file, id, err := s.addNode(ctx, req)
	if err != nil {
		return nil, fmt.Errorf("%w. The token has been used; create a new one", err)
	}
	return &joinReply{
		ID: id, Cert: string(cert), CAKey: string(authority.KeyPEM), GossipKey: key,
		File: api.ClusterFile{Version: file.Version, Text: file.Text},
	}, nil
}

// checkProof checks that the machine knows the secret of a token that is valid.
func (s *Server) checkProof(ctx context.Context, call joinCall) error {
	return s.checkProofWith(ctx, call, "", func(t content.Token) [32]byte { return t.Hash })
}

// checkProofWith derives the proof's key from the stored token. hint is another reason for a wrong proof.
func (s *Server) checkProofWith(ctx context.Context, call joinCall, hint string,
	key func(content.Token) [32]byte) error {
	binding, err := mesh.RequestBinding(ctx)
	if err != nil {
		return err
	}
	token, ok := s.cfg.Content().Token(call.Token)
	switch {
	case !ok:
		return unknownToken(call.Token)
	case !hmac.Equal(call.Proof, prove(key(token), binding, []byte(call.Body))):
		return ipc.Errorf(api.CodePermission, "the secret of join token %s (the part after the dot) is wrong%s",
			call.Token, hint)
	case token.Expires <= time.Now().UnixMilli():
		return ipc.Errorf(api.CodeExpired, "join token %s expired %s ago; create a new one",
			call.Token, time.Since(time.UnixMilli(token.Expires)).Round(time.Second))
	}
	return nil
}

func unknownToken(id string) error {
	return ipc.Errorf(api.CodeNoSuchObject, "unknown join token %.6q: it was already used, was removed, or belongs "+
		"to another cluster; create a new one", id)
}

// addAttempts is how often an addition is repeated when somebody else has changed the cluster file meanwhile.
const addAttempts = 10

func (s *Server) addNode(ctx context.Context, req *joinRequest) (content.File, api.NodeID, error) {
	var err error
	for range addAttempts {
		file := s.cfg.Content().File
		text, id, perr := Place(file.Text, req.Node, req.Links)
		if perr != nil {
			return file, 0, perr
		}
		if text == file.Text {
			return file, id, nil
		}
		next := content.File{Version: file.Version + 1, Text: text}
		if err = s.cfg.Propose(ctx, content.SetFile{File: next}); err == nil {
			return next, id, nil
		}
		if !errors.Is(err, content.ErrStale) {
			break
		}
		// This node may be behind the leader.
		select {
		case <-time.After(staleWait):
		case <-ctx.Done():
			return file, 0, ctx.Err()
		}
	}
	return content.File{}, 0, fmt.Errorf("cannot add node %s to the cluster file: %w", req.Node, err)
}

// keepsQuorum refuses another node while so many are gone that the others would have no quorum until it is there. Nodes that
// were never there do not count: several may join a new cluster at once.
func (s *Server) keepsQuorum(before, after string) error {
	now, err := clusterfile.Parse("cluster.toml", []byte(before))
	if err != nil {
		return nil // one that a version with other rules has accepted
	}
	next, err := clusterfile.Parse("cluster.toml", []byte(after))
	if err != nil {
		return ipc.Errorf(api.CodeConfig, "%v", err)
	}
	var live []api.Member
	var gone []string
	for _, n := range now.Nodes {
		if s.cfg.Live(n.Name) {
			live = append(live, api.Member{ID: n.ID, Name: n.Name})
		} else if s.cfg.Gone(n.Name) {
			gone = append(gone, n.Name)
		}
	}
	if len(gone) == 0 || next.KeepsQuorum(now, live) == nil {
		return nil
	}
	return ipc.Errorf(api.CodeUnsafe, "%s is offline. Adding a node now would make the cluster lose quorum and stop "+
		"every resource until the new node runs. Start %[1]s first, or remove it: hcs node remove %[2]s",
		strings.Join(gone, " and "), gone[0])
}

// staleWait lets a member that is not the leader catch up.
const staleWait = 200 * time.Millisecond
