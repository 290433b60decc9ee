package crmd

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// reconfiguration changes the CIB and the cluster file in one step. It takes a change back that nobody has confirmed in time.
type reconfiguration struct {
	node      string
	store     *store.Store
	control   *control
	snaps     *snapshots
	abilities *abilities
	log       *slog.Logger
}

// nextFile is the cluster file that follows the one in force; an error says why there is none. Each corosyncd would
// refuse it too, but then it would be agreed on already and come into effect with restarts.
func (r *reconfiguration) nextFile(ctx context.Context, in api.ClusterFile, file *clusterfile.File) (next content.File, err error) {
	have := r.store.File()
	if in.Base != 0 && in.Base != have.Version {
		return next, ipc.Errorf(api.CodeOld, "the cluster file was changed concurrently: it is version %d, not %d",
			have.Version, in.Base)
	}
	now, err := clusterfile.Parse("cluster.toml", []byte(have.Text))
	if err != nil {
		now = file // one that a version with other rules has accepted: there is nothing to compare with
	}
	if err := file.Follows(now, r.snaps.load().status.View.Members); err != nil {
		return next, ipc.Errorf(api.CodeConfig, "%v", err)
	}
	if err := r.checkRemovals(ctx, now, file); err != nil {
		return next, err
	}
	if err := r.abilities.checkNewSettings(ctx, now, file); err != nil {
		return next, err
	}
	if relinks(now, file) {
		if names := r.abilities.older(ctx, true); len(names) > 0 {
			return next, ipc.Errorf(api.CodeConfig, "cannot change links online until every node runs this version "+
				"of Holdfast; upgrade %s first", strings.Join(names, ", "))
		}
	}
	return content.File{Version: have.Version + 1, Text: in.Text}, nil
}

// checkRemovals refuses a file that lacks a node which has to be fenced.
func (r *reconfiguration) checkRemovals(ctx context.Context, now, next *clusterfile.File) error {
	for _, n := range now.Nodes {
		if next.Node(n.Name) != nil {
			continue
		}
		refusal, err := loop.Ask(ctx, r.control.calls, func() error { return r.control.machine.CheckRemoval(n.Name) })
		if err := firstError(err, refusal); err != nil {
			return err
		}
	}
	return nil
}

// relinks reports whether a node that stays has other links.
func relinks(now, next *clusterfile.File) bool {
	return slices.ContainsFunc(next.Nodes, func(n clusterfile.Node) bool {
		was := now.Node(n.Name)
		return was != nil && !slices.Equal(was.Links, n.Links)
	})
}

// apply is the DC's part. As long as a node would not understand a change in one step, file and CIB are changed
// one after the other.
func (r *reconfiguration) apply(ctx context.Context, cmd *cib.Command, t together,
	request string) (none api.ApplyReply, _ error) {
	if r.store.Content().Trial != nil {
		return none, trialError(content.ErrTrial)
	}
	if cmd != nil && len(t.changes) > 0 || t.trial != nil {
		switch names := r.abilities.older(ctx, false); {
		case len(names) > 0 && t.trial != nil:
			return none, ipc.Errorf(api.CodeError, "--confirm-within needs every node to run this version of "+
				"Holdfast: upgrade or start %s first, or remove nodes that will not return (hcs node remove)",
				strings.Join(names, ", "))
		case len(names) > 0:
			if err := r.store.ProposeFor(ctx, "file-"+request, t.changes[0]); err != nil {
				return none, err
			}
			t.changes = nil
		}
	}
	version := ""
	switch {
	case cmd != nil:
		v, err := r.commit(ctx, *cmd, t, request)
		if err != nil {
			return none, trialError(err)
		}
		version = v
	case len(t.changes) > 0 || t.trial != nil:
		if err := r.store.ProposeFor(ctx, request, t.batch(nil)); err != nil {
			return none, trialError(err)
		}
	}
	return r.reply(version), nil
}

// reply tells of an applied change, with the version of the CIB that came of it, "" for the present one.
func (r *reconfiguration) reply(version string) api.ApplyReply {
	now := r.store.Content()
	return api.ApplyReply{Version: cmp.Or(version, content.Version(now.Doc)), File: now.File.Version, Unconfirmed: unconfirmed(now.Trial)}
}

// commit has the machine write to the CIB, together with other changes, and returns the CIB's version.
func (r *reconfiguration) commit(ctx context.Context, cmd cib.Command, t together, request string) (string, error) {
	in := controller.CIBCommand{Command: cmd, Request: request}
	if len(t.changes) > 0 || t.trial != nil {
		in.With = t
	}
	reply, err := r.control.write(ctx, in)
	return reply.Version, err
}

// trialError gives refusals of the store their exit codes.
func trialError(err error) error {
	switch {
	case errors.Is(err, content.ErrTrial):
		return ipc.Errorf(api.CodeError, "%v", content.ErrTrial)
	case errors.Is(err, content.ErrNoTrial):
		return ipc.Errorf(api.CodeNoSuchObject, "%v", content.ErrNoTrial)
	case errors.Is(err, content.ErrStale):
		return ipc.Errorf(api.CodeOld, "%v", err)
	}
	return err
}
