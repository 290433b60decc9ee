package revstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/internal/revision"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// Paths between crmds.
const (
	pathOffers   = "/peer/v1/history"          // GET -> []offer
	pathRevision = "/peer/v1/history/revision" // POST revision.Key -> the file's bytes
)

// callTimeout bounds one call to another node, which may wait for its own queue first.
const callTimeout = flushTimeout + 5*time.Second

// offer is a revision that a node has.
type offer struct {
	Key       revision.Key `json:"key"`
	Automatic bool         `json:"automatic,omitempty"`
}

// Handle adds the routes by which other nodes fetch revisions.
func (s *Store) Handle(mux *http.ServeMux) {
	mux.HandleFunc("GET "+pathOffers, func(w http.ResponseWriter, r *http.Request) {
		offers := []offer{}
		for _, h := range s.Headers(r.Context()) {
			offers = append(offers, offer{h.Key, h.Revision.Automatic()})
		}
		ipc.Reply(w, offers)
	})
	mux.HandleFunc("POST "+pathRevision, func(w http.ResponseWriter, r *http.Request) {
		var k revision.Key
		if err := ipc.Read(r, &k); err != nil {
			ipc.Fail(w, err)
			return
		}
		raw, err := os.ReadFile(s.path(k))
		if err != nil {
			ipc.Fail(w, ipc.Errorf(api.CodeNoSuchObject, "%v", err))
			return
		}
		ipc.Reply(w, raw)
	})
}

// Fetch copies the revisions that another node has and this one lacks. An older version has none, which is no error.
func (s *Store) Fetch(ctx context.Context, peer *ipc.Client) error {
	call := func(method, path string, in, out any) error {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		return peer.Call(ctx, method, path, in, out)
	}
	var offers []offer
	if err := call(http.MethodGet, pathOffers, nil, &offers); ipc.IsUnknownRoute(err) {
		return nil
	} else if err != nil {
		return err
	}
	s.Headers(ctx) // own commits first
	for _, o := range slices.Backward(offers) {
		if !s.wants(o.Key, o.Automatic) {
			continue
		}
		var raw []byte
		var refused *ipc.Error
		err := call(http.MethodPost, pathRevision, o.Key, &raw)
		if errors.As(err, &refused) && refused.Code == api.CodeNoSuchObject {
			continue // evicted meanwhile
		} else if err != nil {
			return err
		}
		h, _, err := decodeHeader(bytes.NewReader(raw))
		if err != nil || h.Key.Compare(o.Key) != 0 {
			s.cfg.Log.Warn("skipped a damaged revision of another node", "revision", o.Key.Index, "err", err)
			continue
		}
		if err := s.add(h, raw); err != nil {
			return fmt.Errorf("save revision %d: %w", o.Key.Index, err)
		}
	}
	return nil
}
