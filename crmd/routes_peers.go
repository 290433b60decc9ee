package crmd

import (
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/mirror"
	"github.com/holdfast-ha/holdfast/crmd/orders"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
)

// Paths between crmds. Packages mirror, orders, neighbours and archive have more.
const (
	pathEnlist   = "/peer/v1/enlist"
	pathUpdates  = "/peer/v1/updates"
	pathProgress = "/peer/v1/progress"
	pathPropose  = "/peer/v1/propose"
	pathSnapshot = "/peer/v1/snapshot" // GET snapshotOffer
	pathClient   = "/peer/v1/client"   // prefix of requests of a command on another node
)

// callTimeout bounds one call to another node or another daemon.
const callTimeout = 5 * time.Second

// peerHandler answers the other crmds.
func (d *Daemon) peerHandler() http.Handler {
	mux := http.NewServeMux()
	d.neighbours.Handle(mux)
	d.exchange.Handle(mux)
	d.revisions.Handle(mux)
	d.remotes.handle(mux)
	mux.Handle("GET "+mirror.Path, &d.mirrors)
	mux.HandleFunc("GET "+pathTickets, d.snaps.serveTicketRevision)
	mux.HandleFunc("GET "+pathShutdownAck, d.snaps.serveShutdownAck)
	mux.HandleFunc("GET "+pathNodeFacts, d.readiness.serveFacts)
	mux.HandleFunc("GET "+pathProtocol, d.abilities.serveProtocol)
	mux.HandleFunc("POST "+pathProposedFacts, d.readiness.serveProposedFacts)
	mux.HandleFunc("POST "+pathWebLogins, d.deliverWebLogins)
	mux.HandleFunc("POST "+pathEnlist, d.enlistment.serve)
	mux.HandleFunc("POST "+pathPropose, d.raft.takeProposal)
	mux.HandleFunc("POST "+pathCertificate, d.certificates.sign)
	mux.HandleFunc("GET "+pathProgress, d.raft.serveProgress)
	mux.HandleFunc("GET "+pathSnapshot, d.raft.serveSnapshot)
	mux.HandleFunc("POST "+orders.PathOrders, func(w http.ResponseWriter, r *http.Request) {
		var in orders.Request
		if err := ipc.Read(r, &in); err != nil {
			ipc.Fail(w, err)
			return
		}
		if peer := mesh.Peer(r.Context()); peer != in.DC {
			ipc.Fail(w, ipc.Errorf(api.CodePermission, "%s cannot send actions on behalf of %s", peer, in.DC))
			return
		}
		d.causality.applyContext(in.DC, in.Context)
		err, stopping := loop.Ask(r.Context(), d.calls, func() error { return d.operations.obey(in.Orders) })
		finish(w, nil, firstError(stopping, err))
	})
	mux.HandleFunc("POST "+pathUpdates, func(w http.ResponseWriter, r *http.Request) {
		var in reportRequest
		if err := ipc.Read(r, &in); err != nil {
			ipc.Fail(w, err)
			return
		}
		if peer := mesh.Peer(r.Context()); peer != in.Node {
			ipc.Fail(w, ipc.Errorf(api.CodePermission, "%s cannot report on behalf of %s", peer, in.Node))
			return
		}
		finish(w, nil, d.reports.take(r.Context(), in))
	})
	mux.HandleFunc("POST "+orders.PathAttrs, func(w http.ResponseWriter, r *http.Request) {
		var in []attrs.Entry
		if err := ipc.Read(r, &in); err != nil {
			ipc.Fail(w, err)
			return
		}
		err := d.control.input(controller.AttrReceived{Entries: in})
		if r.URL.RawQuery == queryDurable {
			d.records.await(r.Context())
		}
		finish(w, nil, err)
	})
	mux.Handle(pathClient+"/", http.StripPrefix(pathClient, d.clientHandler(true)))
	return mux
}

// addresses are those of a node's crmd. The view has the latest, else the cluster file has them.
func addresses(node string, file *config, v *api.View) []string {
	var hosts []string
	if v != nil {
		for _, m := range v.Members {
			if m.Name == node {
				hosts = m.Addrs
			}
		}
		if hosts == nil {
			for _, n := range v.Nodes {
				if n.Name == node {
					hosts = n.Addrs
				}
			}
		}
	}
	if hosts == nil {
		if n := file.Node(node); n != nil {
			for _, a := range n.Links {
				hosts = append(hosts, a.String())
			}
		}
	}
	out := make([]string, 0, len(hosts))
	for _, h := range hosts {
		out = append(out, mesh.HostPort(h, file.Cluster.CRMPort))
	}
	return slices.Clip(out)
}
