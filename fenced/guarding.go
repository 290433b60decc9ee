package fenced

import (
	"net/http"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// passGuard answers for this node, or has the node answer that is asked for.
func (d *Daemon) passGuard(w http.ResponseWriter, r *http.Request) {
	node := r.URL.Query().Get("node")
	if node == "" || node == d.node {
		d.serveGuard(w, r)
		return
	}
	var in any
	if r.Method == http.MethodPut {
		in = &api.GuardChange{}
		if err := ipc.Read(r, in); err != nil {
			ipc.Fail(w, err)
			return
		}
	}
	p, err := query(r.Context(), d, func() *peer { return d.state.peers[node] })
	if err == nil && p == nil {
		err = ipc.Errorf(api.CodeNoSuchObject, "%s is not currently a member of the cluster", node)
	}
	var out api.Guard
	if err == nil {
		err = p.client.Call(r.Context(), r.Method, api.PathGuardPeer, in, &out)
	}
	d.reply(w, err, out)
}

// serveGuard tells how this machine is guarded, after it was changed when that is asked for.
func (d *Daemon) serveGuard(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPut {
		var c api.GuardChange
		err := ipc.Read(r, &c)
		if err == nil {
			err = d.cfg.SBD.Change(r.Context(), d.node, c)
		}
		if err != nil {
			ipc.Fail(w, err)
			return
		}
		if !c.Check {
			d.log.Info("sbd was set up on this machine", "starts", c.Enable, "settings", c.Settings)
		}
	}
	g, err := d.cfg.SBD.Guard(r.Context())
	g.Node = d.node
	d.reply(w, err, g)
}
