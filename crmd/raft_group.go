package crmd

import (
	"context"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

// maxGroup is how many writes are committed together: as many as raft flushes at once.
const maxGroup = 64

// makePatch returns the CIB's part of a proposal, false if that changes nothing.
func makePatch(o controller.Propose) (content.Patch, bool) {
	diff := cib.Diff(o.Old, o.New, cib.DiffOptions{AttributeOrder: true})
	if diff == nil {
		return content.Patch{}, false
	}
	return content.Patch{Base: content.Version(o.Old), Version: content.Version(o.New), Diff: diff.XML().Compact()},
		true
}

// proposeGroup commits proposals together or, while a node may be too old for that, one after the other.
func (r *raft) proposeGroup(o controller.ProposeGroup, allNodesCurrent bool) {
	r.tasks.spawn(func(ctx context.Context) {
		var writes []store.Write
		for _, p := range o.Proposals {
			if patch, changes := makePatch(p); changes {
				writes = append(writes, store.Write{Request: p.Request, Patch: patch})
			}
		}
		if allNodesCurrent && len(writes) == len(o.Proposals) {
			for i, p := range r.store.SubmitGroup(writes) {
				r.control.report(controller.Committed{ID: o.Proposals[i].ID, Err: p.Wait(ctx)})
			}
			return
		}
		var err error
		for _, p := range o.Proposals {
			if err != nil {
				err = content.ErrStale // its base was not committed
			} else if patch, changes := makePatch(p); changes {
				err = r.store.ProposeFor(ctx, p.Request, patch)
			}
			r.control.report(controller.Committed{ID: p.ID, Err: err})
		}
	})
}
