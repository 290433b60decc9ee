package crmd

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/boothconf"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// boothRoutes copy a booth configuration and its key between the nodes.
type boothRoutes struct {
	dc   toDC
	dir  boothconf.Dir
	view func() *api.View
}

func newBoothRoutes(dc toDC, view func() *api.View) boothRoutes {
	return boothRoutes{dc: dc, dir: boothconf.FindDir(os.Getenv), view: view}
}

// requireRoot admits root and the crmd of another node, which has checked its own caller. An administrator of the
// cluster is not enough: the key controls the other sites too.
func requireRoot(r *http.Request) error {
	if who := ipc.Who(r.Context()); !who.Self && who.User != "" {
		return ipc.Errorf(api.CodePermission, "cannot access booth's files as %s: only root may", who.User)
	}
	return nil
}

func (b boothRoutes) read(r *http.Request) (any, error) {
	if err := requireRoot(r); err != nil {
		return nil, err
	}
	name := r.URL.Query().Get("name")
	var remote api.BoothFiles
	if elsewhere, err := b.dc.from(r, api.PathBooth+"?name="+url.QueryEscape(name), &remote); elsewhere {
		return remote, explainBoothError(err)
	}
	files, err := b.dir.Read(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, ipc.Errorf(api.CodeNoSuchObject, "%v", err)
	case err != nil:
		return nil, ipc.Errorf(api.CodeConfig, "%v", err)
	}
	return api.BoothFiles(files), nil
}

func (b boothRoutes) write(r *http.Request) (any, error) {
	if err := requireRoot(r); err != nil {
		return nil, err
	}
	var in api.BoothSync
	if err := ipc.Read(r, &in); err != nil {
		return nil, err
	}
	if !in.All {
		return []api.BoothSyncResult{{Node: b.dc.node}}, b.dir.Write(boothconf.Files(in.Files))
	}
	v := b.view()
	if v == nil || len(v.Nodes) == 0 {
		return nil, ipc.Errorf(api.CodeNotConnected, "this node does not know the cluster membership yet; try again")
	}
	offline := slices.IndexFunc(v.Nodes, func(n api.ConfiguredNode) bool { return !hasMember(v, n.Name) })
	if offline >= 0 && !in.SkipOffline {
		return nil, ipc.Errorf(api.CodeUnsafe, "cannot copy the booth configuration: node %s is offline. Start it, "+
			"or use --skip-offline", v.Nodes[offline].Name)
	}
	return onEach(v, func(node string) api.BoothSyncResult { return b.writeOn(r.Context(), v, node, in.Files) }), nil
}

func (b boothRoutes) writeOn(ctx context.Context, v *api.View, node string, f api.BoothFiles) api.BoothSyncResult {
	result := api.BoothSyncResult{Node: node}
	var err error
	switch {
	case node == b.dc.node:
		err = b.dir.Write(boothconf.Files(f))
	case !hasMember(v, node):
		result.Offline = true
	default:
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		err = b.dc.client(node).Call(ctx, http.MethodPut, pathClient+api.PathBooth, api.BoothSync{Files: f}, nil)
	}
	if err != nil {
		result.Error = explainBoothError(err).Error()
	}
	return result
}

func explainBoothError(err error) error {
	if ipc.IsUnknownRoute(err) {
		return ipc.Errorf(api.CodeProtocol, "the node runs an older version of Holdfast: copy the files with scp")
	}
	return err
}
