package crmd

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/clusterfile/merge"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// A change that waits for its confirmation is part of the replicated content, with its deadline and what was before it.
// So whoever is the DC when the time has come takes it back.

// unconfirmed is what clients are told of a trial.
func unconfirmed(t *content.Trial) *api.Unconfirmed {
	if t == nil {
		return nil
	}
	return &api.Unconfirmed{ID: t.ID, Until: t.Until, By: t.By}
}

// revertRetry is the pause after a change could not be taken back.
const revertRetry = time.Second

// run takes changes back that nobody has confirmed in time, if this node is the DC then.
func (r *reconfiguration) run(ctx context.Context) {
	for ctx.Err() == nil {
		s, wait := r.snaps.load(), time.Hour
		if t := r.store.Content().Trial; t != nil && s.leads && !s.acting {
			if wait = time.Until(time.UnixMilli(t.Until)); wait <= 0 {
				r.log.Warn("the last change was not confirmed in time; rolling it back", "by", t.By)
				if err := r.takeBack(ctx, t, clusterRequest(r.node, "roll back an unconfirmed change")); err != nil {
					r.log.Error("cannot roll back an unconfirmed change yet", "err", err)
				}
				wait = revertRetry
			}
		}
		timer := time.NewTimer(wait)
		select {
		case <-s.next:
		case <-timer.C:
		case <-ctx.Done():
		}
		timer.Stop()
	}
}

// takeBack ends a trial and brings back what was before it, in one step. What others have changed in the CIB since stays;
// where that does not fit together with the configuration of before, that one counts alone.
func (r *reconfiguration) takeBack(ctx context.Context, t *content.Trial, request string) error {
	ctx, cancel := context.WithTimeout(ctx, recoverTimeout)
	defer cancel()
	whole := false
	for {
		err := r.takeBackOnce(ctx, t, whole, request)
		switch code := ipcCode(clientError(err)); {
		case code == api.CodeOld, errors.Is(err, content.ErrStale), errors.As(err, new(controller.Temporary)): // something has changed in this moment
		case whole || code == 0 || code == api.CodeNoQuorum:
			return err
		default: // the configuration is refused
			whole = true
		}
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
			return err
		}
	}
}

func (r *reconfiguration) takeBackOnce(ctx context.Context, t *content.Trial, whole bool, request string) error {
	now := r.store.Content()
	if now.Trial == nil || now.Trial.ID != t.ID {
		return content.ErrNoTrial
	}
	back := together{changes: []content.Change{content.EndTrial{ID: t.ID}}}
	if now.File.Text != t.File {
		back.changes = append(back.changes, content.SetFile{File: content.File{Version: now.File.Version + 1, Text: t.File}})
	}
	live := now.Doc.Child("configuration")
	if t.After == nil || t.Before.Equal(t.After) || live.Equal(t.Before) {
		return r.store.ProposeFor(ctx, request, back.batch(nil))
	}
	conf := t.Before
	if !whole {
		conf = merge.Undo(live, t.Before, t.After)
	}
	conf = cib.WithAgentState(conf, live)
	base := cib.VersionOf(now.Doc)
	cmd := cib.Command{Op: cib.OpReplace, Section: "configuration", Input: conf, Base: &base,
		Client: "crmd", User: "hacluster", Origin: r.node, Now: time.Now().Unix()}
	_, err := r.commit(ctx, onBehalfOf(request, cmd), back, request)
	return err
}

// ipcCode is the exit code of an error, 0 when it has none.
func ipcCode(err error) int {
	if e, ok := err.(*ipc.Error); ok {
		return e.Code
	}
	return 0
}
