package crmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store"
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
	// The note describes the old log, so it comes first.
	note := controller.Note{Kind: "raft", Subject: r.node, Text: r.parting(have, epoch), Loud: true}
	r.timeline.note(time.Now(), note)
	if offer.Snapshot != nil {
		err := r.store.Replace(ctx, epoch, offer.Snapshot)
		if err == nil || ctx.Err() != nil {
			return err
		}
		// A node that cannot join is fenced. An empty log needs no free space.
		r.log.Warn("cannot install the snapshot of the DC; joining with an empty raft log", "dc", dc, "err", err)
	}
	return r.store.Reset(ctx)
}
