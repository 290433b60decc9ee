package crmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
)

// together is what is committed in one step with a write to the CIB.
type together struct {
	changes []content.Change
	trial   *content.Trial // that begins, nil for none
}

// batch is the entry of the log. cib is the CIB's part, nil for none.
func (t together) batch(cib content.Change) content.Change {
	var all []content.Change
	all = append(all, t.changes...)
	if cib != nil {
		all = append(all, cib)
	}
	if t.trial != nil {
		all = append(all, content.BeginTrial{Trial: *t.trial})
	}
	if len(all) == 1 {
		return all[0] // which older versions understand too
	}
	return content.Batch{Changes: all}
}

// propose hands a change of the CIB to the log, and reports its result.
func (r *raft) propose(o controller.Propose) {
	var change content.Change
	if patch, changes := makePatch(o); changes {
		change = patch
	}
	if t, ok := o.With.(together); ok {
		if t.trial != nil {
			trial := *t.trial
			if trial.After = o.New.Child("configuration"); trial.Before == nil {
				trial.Before = o.Old.Child("configuration")
			}
			t.trial = &trial
		}
		change = t.batch(change)
	}
	if change == nil {
		r.tasks.spawn(func(context.Context) { r.control.report(controller.Committed{ID: o.ID}) })
		return
	}
	p := r.store.SubmitFor(o.Request, change)
	// An end of ctx is the end of the daemon; nobody waits for the result then.
	r.tasks.spawn(func(ctx context.Context) { r.control.report(controller.Committed{ID: o.ID, Err: p.Wait(ctx)}) })
}

// admitNode describes the changes of proposeAnywhere in the history: apart from tokens, only joins use it.
const admitNode = "admit a node"

// proposeAnywhere makes a change of the replicated content through the leader of the log, whichever node that is.
func (r *raft) proposeAnywhere(ctx context.Context, change content.Change) error {
	return retryProposal(ctx, func() error {
		switch leader := r.store.Leader(); leader {
		case r.node:
			return r.proposeAsLeader(ctx, r.node, change)
		case "":
			return ipc.Errorf(api.CodeNotConnected, "raft has no leader at the moment; %s",
				cmp.Or(r.snaps.load().status.ReadOnly, "try again"))
		default:
			there, cancel := r.snaps.whileMember(ctx, leader)
			defer cancel()
			err := r.client(leader).Call(there, http.MethodPost, pathPropose, content.Encode(change), nil)
			refusal := (*ipc.Error)(nil)
			if err != nil && (!errors.As(err, &refusal) || refusal.Code == api.CodeIndeterminate) {
				return fmt.Errorf("%w (%v)", store.ErrUncertain, err)
			}
			return err
		}
	})
}

// proposeAsLeader commits a change for a node. A new cluster's first content goes first, so that a token exists only
// when there is a cluster file to join. retryProposal waits for that.
func (r *raft) proposeAsLeader(ctx context.Context, origin string, change content.Change) error {
	if r.store.File().Text == "" {
		return ipc.Errorf(api.CodeNotConnected, "the cluster has not stored its initial configuration yet; try again")
	}
	return r.store.ProposeFor(ctx, clusterRequest(origin, admitNode), change)
}

// retryProposal repeats a proposal while the leader changes. One that is in the log already changes nothing or is
// refused, so a refusal after an uncertain attempt does not show that the change was not made.
func retryProposal(ctx context.Context, propose func() error) error {
	give := time.Now().Add(dcWait)
	var doubt error
	for {
		err := propose()
		isUncertain := errors.Is(err, store.ErrUncertain)
		if isUncertain && doubt == nil {
			doubt, give = err, time.Now().Add(dcWait)
		}
		if err == nil {
			return nil
		}
		if !isUncertain && !isNotLeader(err) || time.Now().After(give) || ctx.Err() != nil {
			return cmp.Or(doubt, err)
		}
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
		}
	}
}

// takeProposal is the leader's side.
func (r *raft) takeProposal(w http.ResponseWriter, req *http.Request) {
	var raw []byte
	if err := ipc.Read(req, &raw); err != nil {
		ipc.Fail(w, err)
		return
	}
	change, err := content.Decode(raw)
	if err == nil {
		err = r.proposeAsLeader(req.Context(), mesh.Peer(req.Context()), change)
	}
	if isNotLeader(err) {
		err = ipc.Errorf(api.CodeNotConnected, "%v", err)
	} else if errors.Is(err, store.ErrUncertain) {
		err = ipc.Errorf(api.CodeIndeterminate, "%v", err)
	}
	finish(w, nil, err)
}

// isNotLeader reports whether nothing was done because another node has to be asked, or because raft is restarting, as
// it does for a new token. The request may be repeated.
func isNotLeader(err error) bool {
	var nl *store.NotLeader
	var e *ipc.Error
	return errors.As(err, &nl) || errors.Is(err, controller.ErrNotDC) || errors.Is(err, store.ErrStopped) ||
		errors.As(err, &e) && e.Code == api.CodeNotConnected
}
