package crmd

import (
	"context"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// fileRoutes change the cluster file, alone or together with the CIB.
type fileRoutes struct {
	cibRoutes
	reconfiguration *reconfiguration
}

// get is the cluster file, without what the caller may not read of the CIB.
func (f fileRoutes) get(r *http.Request) (any, error) {
	sight, err := f.dc.sight(r)
	if err != nil {
		return nil, err
	}
	have := f.reconfiguration.store.File()
	return api.ClusterFile{Version: have.Version, Text: sight.File(have.Text)}, nil
}

// put replaces the cluster file on every node.
func (f fileRoutes) put(r *http.Request) (any, error) {
	var in api.ClusterFile
	if err := ipc.Read(r, &in); err != nil {
		return nil, err
	}
	file, err := readFile("cluster.toml", []byte(in.Text))
	if err != nil {
		return nil, ipc.Errorf(api.CodeConfig, "%v", err)
	}
	commit := func(ctx context.Context, request string) (api.ClusterFile, error) {
		next, err := f.reconfiguration.nextFile(ctx, in, file.File)
		if err != nil {
			return api.ClusterFile{}, err
		}
		if err := f.reconfiguration.store.ProposeFor(ctx, request, content.SetFile{File: next}); err != nil {
			return api.ClusterFile{}, trialError(err)
		}
		return api.ClusterFile{Version: next.Version, Text: next.Text}, nil
	}
	return writeOnDC(f.dc, r, in, write[api.ClusterFile]{commit: commit, replay: func(string) api.ClusterFile {
		have := f.reconfiguration.store.File()
		return api.ClusterFile{Version: have.Version, Text: have.Text}
	}})
}

// maxConfirm keeps a change that was forgotten from being undone when nobody remembers it.
const maxConfirm = 24 * time.Hour

// apply changes the CIB and the cluster file in one step.
func (f fileRoutes) apply(r *http.Request) (any, error) {
	var in api.ApplyRequest
	if err := ipc.Read(r, &in); err != nil {
		return nil, err
	}
	file, err := readFile("cluster.toml", []byte(in.File.Text))
	if err != nil {
		return nil, ipc.Errorf(api.CodeConfig, "%v", err)
	}
	within := time.Duration(in.ConfirmWithin) * time.Millisecond
	if within < 0 || within > maxConfirm {
		return nil, ipc.Errorf(api.CodeUsage, "the confirmation timeout can be at most %s, not %s", maxConfirm, within)
	}
	req := api.CIBRequest{}
	var cmd *cib.Command
	if in.CIB != nil {
		req = *in.CIB
	}
	f.identify(r, &req)
	if in.CIB != nil {
		made, err := command(req)
		if err == nil {
			err = f.mayWrite(&made, req)
		}
		if err != nil {
			return nil, err
		}
		made.Origin, made.Now = f.dc.origin(r), time.Now().Unix()
		_, made.UTCOffset = time.Now().Zone()
		cmd, in.CIB = &made, &req
	}
	var before *cibxml.Element
	if in.Before != "" {
		if before, err = cibxml.Parse(in.Before); err != nil || !before.IsTag("configuration") {
			return nil, ipc.Errorf(api.CodeConfig, "invalid rollback configuration: %v", err)
		}
	}
	commit := func(ctx context.Context, request string) (api.ApplyReply, error) {
		next, err := f.reconfiguration.nextFile(ctx, in.File, file.File)
		if err != nil {
			return api.ApplyReply{}, err
		}
		t := together{}
		if next.Text != f.reconfiguration.store.File().Text {
			t.changes = append(t.changes, content.SetFile{File: next})
		}
		if within > 0 {
			t.trial = &content.Trial{Until: time.Now().Add(within).UnixMilli(), By: req.User, File: f.reconfiguration.store.File().Text, Before: before}
		}
		return f.reconfiguration.apply(ctx, cmd, t, request)
	}
	v, err := writeOnDC(f.dc, r, in, write[api.ApplyReply]{commit: commit, replay: f.reconfiguration.reply})
	if err != nil {
		return nil, err
	}
	f.awaitVersion(r.Context(), v.Version)
	return v, nil
}

func (f fileRoutes) unconfirmed(*http.Request) (any, error) {
	return unconfirmed(f.reconfiguration.store.Content().Trial), nil
}

// confirm keeps the change that waits.
func (f fileRoutes) confirm(r *http.Request) (any, error) {
	t := f.reconfiguration.store.Content().Trial
	if t == nil {
		return nil, trialError(content.ErrNoTrial)
	}
	return nil, commitOnDC(f.dc, r, func(ctx context.Context, request string) error {
		return trialError(f.reconfiguration.store.ProposeFor(ctx, request, content.EndTrial{ID: t.ID}))
	})
}

// revert takes the change that waits back, before its time.
func (f fileRoutes) revert(r *http.Request) (any, error) {
	return nil, commitOnDC(f.dc, r, func(ctx context.Context, request string) error {
		t := f.reconfiguration.store.Content().Trial
		if t == nil {
			return trialError(content.ErrNoTrial)
		}
		if err := f.reconfiguration.takeBack(ctx, t, request); err != nil {
			return trialError(err)
		}
		// The loop answers before it publishes, so a read right after the reply could still show the change.
		f.awaitVersion(ctx, content.Version(f.reconfiguration.store.Content().Doc))
		return nil
	})
}
