package crmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
)

// snapshotOffer is the DC's answer to a node of an older epoch. Without a snapshot, that node joins with an empty log.
type snapshotOffer struct {
	Snapshot *store.Snapshot `json:"snapshot,omitempty"`
}

func (r *raft) serveSnapshot(w http.ResponseWriter, req *http.Request) {
	snapshot, err := r.store.Export(req.Context(), mesh.Peer(req.Context()))
	if errors.Is(err, store.ErrNoSnapshot) {
		err = nil
	}
	finish(w, snapshotOffer{snapshot}, err)
}

// catchUp replaces this node's raft log if the cluster has re-bootstrapped raft without it. The old log stays until the
// DC's snapshot has arrived, so the node keeps a configuration if the DC is lost meanwhile.
func (r *raft) catchUp(dc string, epoch uint64) error {
	r.replacing.Lock()
	defer r.replacing.Unlock()
	have := r.store.Epoch()
	if have >= epoch || r.store.Status().Fresh {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.tasks.ctx, recoverTimeout)
	defer cancel()
	var offer snapshotOffer
	err := r.client(dc).Call(ctx, http.MethodGet, pathSnapshot, nil, &offer)
	if err != nil && !ipc.IsUnknownRoute(err) {
		return fmt.Errorf("cannot fetch the configuration from %s: %w", dc, err)
	}
	text := fmt.Sprintf("the cluster continued without %s (epoch %s, here %s): fetching the configuration again",
		r.node, content.EpochText(epoch), content.EpochText(have))
	if doc := r.store.Document(); doc != nil {
		text += fmt.Sprintf("; this node's copy, version %s, is saved in %s", content.Version(doc), r.keep(doc))
	}
	r.timeline.note(time.Now(), controller.Note{Kind: "raft", Subject: r.node, Text: text, Loud: true})
	if offer.Snapshot != nil {
		err := r.store.Replace(ctx, epoch, offer.Snapshot)
		if err == nil || ctx.Err() != nil || r.store.Epoch() >= epoch { // raft may have been faster
			return err
		}
		// A node that cannot join is fenced. An empty log needs no free space.
		r.log.Warn("cannot install the snapshot of the DC; joining with an empty raft log", "dc", dc, "err", err)
	}
	return r.store.Reset(ctx)
}
