package crmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/internal/confinement"
	"github.com/holdfast-ha/holdfast/crmd/notify"
	"github.com/holdfast-ha/holdfast/crmd/rights"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/remotelink"
)

// remoteRoutes answer the commands that run on one remote node. The link says which node that is; nothing that the
// node says of itself or of its users is believed.
type remoteRoutes struct {
	nodeRoutes
	agents *notify.Agents
	node   string
}

func (d *Daemon) remoteHandler(node string) http.Handler {
	dc := toDC{node: d.node, snaps: &d.snaps, client: d.peers.Client, once: &d.once, user: "root@" + node}
	forCIB := cibRoutes{dc: dc, control: &d.control, lag: &d.lag, causality: &d.causality}
	routes := remoteRoutes{nodeRoutes: nodeRoutes{cibRoutes: forCIB, remotes: &d.remotes}, agents: d.agents, node: node}
	mux := http.NewServeMux()
	for pattern, answer := range map[string]func(*http.Request) (any, error){
		"POST " + remotelink.PathUpdates:  routes.takeUpdates,
		"GET " + remotelink.PathElsewhere: routes.findActiveElsewhere,
		"POST " + api.PathCIB:             routes.useCIB,
		"GET " + api.PathCRMStatus:        routes.getStatus,
		"GET " + api.PathAttrs:            routes.getAttr,
		"POST " + api.PathAttrs:           routes.setOwnAttribute,
		"POST " + api.PathCleanup:         routes.cleanUpOwn,
		"/":                               routes.refuse,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			v, err := answer(r)
			finish(w, v, clientError(err))
		})
	}
	mux.HandleFunc("GET "+api.PathCIBWatch, routes.watchVersions)
	return mux
}

func (x remoteRoutes) scope() confinement.Scope {
	if x.remotes.containers.Hosts(x.node) { // the mirrored status may not show that yet
		return confinement.Scope{Node: x.node, Host: x.dc.node}
	}
	return confinement.Scope{Node: x.node, Host: confinement.FindReplicaHost(x.dc.snaps.doc(), x.node)}
}

func (x remoteRoutes) refuse(*http.Request) (any, error) {
	return nil, ipc.Errorf(api.CodePermission, "%s is a remote node: run this command on a cluster node", x.node)
}

func (x remoteRoutes) takeUpdates(r *http.Request) (any, error) {
	var in api.RemoteUpdates
	if err := ipc.Read(r, &in); err != nil {
		return nil, err
	}
	if err := x.remotes.forwardUpdates(r.Context(), x.node, in); err != nil {
		return nil, err
	}
	x.agents.RemoteEnded(x.node, in.Updates.Updates)
	return nil, nil
}

func (x remoteRoutes) findActiveElsewhere(r *http.Request) (any, error) {
	return loop.Ask(r.Context(), x.control.calls,
		func() map[string]bool { return controller.FindActiveElsewhere(x.control.machine, x.node) })
}

func (x remoteRoutes) getStatus(*http.Request) (any, error) {
	status := x.dc.snaps.load().status
	status.Node, status.NodeID = x.node, 0
	return status, nil
}

func (x remoteRoutes) setOwnAttribute(r *http.Request) (any, error) {
	var u api.AttrUpdate
	if err := ipc.Read(r, &u); err != nil {
		return nil, err
	}
	if u.Node = cmp.Or(u.Node, x.node); u.Node != x.node && x.scope().IsUpdateGranted(x.dc.snaps.doc(), u) {
		return nil, x.control.setAttribute(r.Context(), u)
	}
	updates, err := x.scope().LimitUpdate(u, func(node string) (values []api.AttrValue) {
		_ = x.control.calls.Do(r.Context(), func(time.Time) { values, _ = x.control.machine.Attrs("", node) })
		return values // none if the daemon is stopping, which the update then reports
	})
	if err != nil && u.Name != "" {
		x.reportDenied(r.Context(), u.Name+" of "+u.Node)
	}
	for _, u := range updates {
		err = errors.Join(err, x.control.setAttribute(r.Context(), u))
	}
	return nil, err
}

// reportDenied shows a denied write in the status, because agents ignore that error.
func (x remoteRoutes) reportDenied(ctx context.Context, what string) {
	const maxLength = 200
	u := api.AttrUpdate{Op: "update", Node: x.node, Name: api.DeniedWriteAttribute,
		Value: fmt.Sprintf("%.*s", maxLength, what)}
	_ = x.control.setAttribute(ctx, u) // the node gets the denial itself in any case
}

func (x remoteRoutes) cleanUpOwn(r *http.Request) (any, error) {
	var req api.CleanupRequest
	if err := ipc.Read(r, &req); err != nil {
		return nil, err
	}
	if req.Node != x.node {
		return nil,
			ipc.Errorf(api.CodePermission, "a remote node can only clean up its own history: add --node %s, or "+
				"run this command on a cluster node", x.node)
	}
	return runOnDC(x.dc, r, req, func(ctx context.Context) (*api.CleanupReply, error) {
		a, err := x.control.ask(ctx, func(ticket int) controller.Input {
			return controller.Cleanup{Ticket: ticket, Request: req}
		})
		return a.Cleanup, err
	})
}

// maxRemoteWrites is how often a remote node's write is tried while the configuration keeps changing.
const maxRemoteWrites = 10

// useCIB runs a command on what the node may see. A write is never passed on: it only shows what should change.
func (x remoteRoutes) useCIB(r *http.Request) (any, error) {
	var req api.CIBRequest
	if err := ipc.Read(r, &req); err != nil {
		return nil, err
	}
	cmd, err := command(req)
	if err != nil {
		return nil, err
	}
	x.causality.awaitCIB(r.Context())
	for attempt := 1; ; attempt++ {
		doc := x.dc.snaps.doc()
		if doc == nil {
			return nil, rights.ErrNoConfiguration
		}
		visible := confinement.HideSecrets(doc)
		result, err := cib.Apply(visible, cmd)
		if err != nil {
			return nil, err
		}
		reply := api.CIBReply{Version: cib.VersionOf(doc).String(), Note: result.Note}
		if result.Output != nil {
			reply.XML = result.Output.String()
		}
		if !cmd.Op.Writes() {
			return reply, nil
		}
		own, err := x.scope().LimitWrite(visible, result.Doc)
		if err != nil {
			own = x.scope().GrantWrite(visible, result.Doc)
		}
		if own == nil {
			if name := confinement.DescribeWrite(cmd.Input); err != nil && name != "" {
				x.reportDenied(r.Context(), name)
			}
			return reply, err
		}
		own.Client, own.Base = req.Client, reply.Version
		reply, err = x.commitTrusted(r, *own)
		if stale := new(ipc.Error); !errors.As(clientError(err), &stale) || stale.Code != cib.CodeOld ||
			req.Base != "" || attempt == maxRemoteWrites {
			return reply, err
		}
		_, _ = x.dc.snaps.await(r.Context(), retryPause,
			func(s *snapshot) bool { return s.doc != doc }) // retried anyway
	}
}

func (x remoteRoutes) commitTrusted(r *http.Request, req api.CIBRequest) (api.CIBReply, error) {
	cmd, err := command(req)
	if err != nil {
		return api.CIBReply{}, err
	}
	cmd.Origin, cmd.Now = x.node, time.Now().Unix()
	// The query is forwarded, and its other parameters are not for a remote node to set.
	r.URL.RawQuery = url.Values{api.CIBParamWait: r.URL.Query()[api.CIBParamWait]}.Encode()
	reply, err := writeOnDC(x.dc, r, req, write[api.CIBReply]{
		commit: func(ctx context.Context, request string) (api.CIBReply, error) { return x.write(ctx, cmd, request) },
		replay: func(version string) api.CIBReply { return api.CIBReply{Version: version} }})
	if err == nil {
		x.awaitVersion(r.Context(), reply.Version)
	}
	return reply, err
}

// watchVersions announces each version without its patch, so that the reader queries what it may see.
func (x remoteRoutes) watchVersions(w http.ResponseWriter, r *http.Request) {
	stream := ipc.NewStream(w)
	for last := ""; ; {
		doc, next := x.dc.snaps.cib()
		if version := cib.VersionOf(doc).String(); doc != nil && version != last {
			if last = version; stream.Send(api.CIBEvent{Version: version}) != nil {
				return
			}
		}
		select {
		case <-next:
		case <-r.Context().Done():
			return
		}
	}
}
