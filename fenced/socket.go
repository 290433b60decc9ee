package fenced

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os/user"
	"strconv"
	"strings"
	"time"
	"uuid"

	"github.com/holdfast-ha/holdfast/access"
	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/ring"
	"github.com/holdfast-ha/holdfast/internal/scrape"
	"github.com/holdfast-ha/holdfast/internal/version"
)

// Routes lists what the daemon's socket answers and what each request needs.
func Routes() []ipc.Route { return (&Daemon{}).socketHandler().Routes() }

// socketHandler serves this node's clients.
func (d *Daemon) socketHandler() *ipc.Mux {
	mux := ipc.NewMux(access.Told(d.cfg.Dirs))
	mux.Handle(ipc.Administrator, "POST "+api.PathFence, func(w http.ResponseWriter, r *http.Request) { d.serveFence(w, r, false) })
	mux.Handle(ipc.Administrator, "PUT "+api.PathFenceConfig, d.putConfig)
	mux.Handle(ipc.Reader, "GET "+api.PathFenceConfig, func(w http.ResponseWriter, r *http.Request) {
		c, err := query(r.Context(), d, func() api.FenceConfig { return masked(d.state.config) })
		c.Devices = visible(r.Context(), d, c.Devices, func(x api.FenceDevice) string { return x.ID })
		d.reply(w, err, c)
	})
	mux.Handle(ipc.Reader, "GET "+api.PathFenceHistory, d.serveHistory)
	mux.Handle(ipc.Administrator, "DELETE "+api.PathFenceHistory, func(w http.ResponseWriter, r *http.Request) {
		d.reply(w, d.post(func(now time.Time) { d.cleanup(now, r.URL.Query().Get("target"), true) }), nil)
	})
	mux.Handle(ipc.Reader, "GET "+api.PathFenceEvents, d.serveEvents)
	mux.Handle(ipc.Administrator, "POST "+api.PathFenceConfirm, d.serveConfirm)
	mux.Handle(ipc.Anyone, "GET "+api.PathFenceStatus, d.serveStatus)
	mux.Handle(ipc.Reader, "GET "+scrape.Path, scrape.Handler(d.collect).ServeHTTP)
	mux.Handle(ipc.Reader, "GET "+api.PathFenceHealth, d.serveHealth)
	mux.Handle(ipc.Reader, "GET "+api.PathFenceBudget, d.serveBudget)
	mux.Handle(ipc.Reader, "POST "+api.PathFenceBudget, d.serveForesight)
	mux.Handle(ipc.Administrator, "POST "+api.PathRemotePower, d.serveRemotePower)
	d.handleDevices(mux)
	mux.Handle(ipc.Reader, "GET "+api.PathGuard, d.passGuard)
	mux.Handle(ipc.Administrator, "PUT "+api.PathGuard, d.passGuard)
	return mux
}

// serveFence conducts a request and answers when the outcome is known. A client that goes away does not stop
// it: the target has been judged.
func (d *Daemon) serveFence(w http.ResponseWriter, r *http.Request, forwarded bool) {
	var req api.FenceRequest
	if err := ipc.Read(r, &req); err != nil {
		ipc.Fail(w, err)
		return
	}
	if req.ID == "" {
		req.ID = uuid.New().String() // readers of alerts and histories expect a UUID
	}
	if req.Origin == "" {
		req.Origin = d.node
	}
	if cred, isLocal := ipc.Peer(r.Context()); isLocal && !strings.HasPrefix(req.Client, api.FenceControllerClient) {
		req.User = cmp.Or(ipc.LoginUser(int(cred.PID)), ipc.Who(r.Context()).User)
	}
	d.catchUp(r.Context(), req.Config)
	from := req.Client
	if forwarded {
		from += " via " + mesh.Peer(r.Context())
	}
	result := make(chan api.FenceResult, 1)
	err := d.post(func(now time.Time) {
		d.log.Info("fencing was requested", "action", req.Action, "node", req.Target, "client", from, "origin", req.Origin, "op", req.ID, "reason", req.Reason)
		d.state.replies[req.ID] = append(d.state.replies[req.ID], result)
		d.give(now, plan.Request{Request: req, Forwarded: forwarded})
	})
	if err != nil {
		ipc.Fail(w, err)
		return
	}
	select {
	case res := <-result:
		ipc.Reply(w, res)
	case <-r.Context().Done():
	case <-d.ctx.Done():
		ipc.Fail(w, errStopping)
	}
}

// putConfig takes crmd's configuration. One that cannot be kept on disk is used all the same.
func (d *Daemon) putConfig(w http.ResponseWriter, r *http.Request) {
	var c api.FenceConfig
	if err := ipc.Read(r, &c); err != nil {
		ipc.Fail(w, err)
		return
	}
	_, err := query(r.Context(), d, func() bool {
		now := time.Now()
		d.configure(now, c)
		isNew := d.saveConfig(c)
		if isNew {
			d.startInspections(now)
		}
		// In a small cluster, only the peers' reports tell whether the change has banned a device there.
		if isNew || !ring.IsSparse(len(d.state.peers)+1) {
			d.state.configuredAt = now
		}
		return true
	})
	if err != nil {
		ipc.Fail(w, err)
		return
	}
	d.spawn(d.checkBudget)
	ipc.Reply(w, nil)
}

func (d *Daemon) serveHistory(w http.ResponseWriter, r *http.Request) {
	events, err := query(r.Context(), d, func() []api.FenceEvent { return d.state.fencer.History(r.URL.Query().Get("target")) })
	d.reply(w, err, events)
}

// serveEvents streams what happens from now on. The first value is empty: it says that the stream stands.
func (d *Daemon) serveEvents(w http.ResponseWriter, r *http.Request) {
	events := make(chan api.FenceEvent, maxListened)
	if _, err := query(r.Context(), d, func() bool { d.state.listeners[events] = true; return true }); err != nil {
		ipc.Fail(w, err)
		return
	}
	defer func() {
		_ = d.post(func(time.Time) { delete(d.state.listeners, events) })
	}()
	s := ipc.NewStream(w)
	if s.Send(api.FenceEvent{}) != nil {
		return
	}
	for {
		select {
		case e, open := <-events:
			if !open || s.Send(e) != nil {
				return
			}
		case <-r.Context().Done():
			return
		case <-d.ctx.Done():
			return
		}
	}
}

// serveConfirm takes a human's word and records whose it was.
func (d *Daemon) serveConfirm(w http.ResponseWriter, r *http.Request) {
	var c api.FenceConfirm
	if err := ipc.Read(r, &c); err != nil {
		ipc.Fail(w, err)
		return
	}
	if c.Origin == "" {
		c.Origin = d.node
	}
	c.By = d.who(r.Context())
	id := uuid.New().String()
	result := make(chan api.FenceResult, 1)
	if err := d.post(func(now time.Time) {
		d.state.replies[id] = append(d.state.replies[id], result)
		d.give(now, plan.Confirm{ID: id, Confirm: c})
	}); err != nil {
		ipc.Fail(w, err)
		return
	}
	d.audit(c, "")
	select {
	case res := <-result:
		if !res.Proven() {
			d.audit(c, res.Reason)
			ipc.Fail(w, ipc.Errorf(api.CodeUnsafe, "confirm %s: %s", c.Target, res.Reason))
			return
		}
		ipc.Reply(w, nil)
	case <-d.ctx.Done():
		ipc.Fail(w, errStopping)
	}
}

// who names the user at the other end of the socket.
func (d *Daemon) who(ctx context.Context) string {
	cred, ok := ipc.Peer(ctx)
	if !ok {
		return "an unknown user on " + d.node
	}
	name := strconv.Itoa(int(cred.UID))
	if u, err := user.LookupId(name); err == nil {
		name = u.Username
	}
	return fmt.Sprintf("%s (uid %d, pid %d on %s)", name, cred.UID, cred.PID, d.node)
}

func (d *Daemon) serveStatus(w http.ResponseWriter, r *http.Request) {
	s, err := query(r.Context(), d, func() api.FenceStatus {
		s := api.FenceStatus{Version: version.Number, Node: d.node, Config: d.state.config.Version, View: d.view.State(),
			Pending: d.state.fencer.Pending(), Peers: map[string]string{}}
		for name, p := range d.state.peers {
			s.Peers[name] = ""
			if problem := p.problem.Load(); problem != nil {
				s.Peers[name] = *problem
			}
		}
		for _, g := range d.state.fencer.Guards() {
			if g.Watchdog > 0 {
				s.Guarded = append(s.Guarded, g.Node)
			}
		}
		return s
	})
	d.reply(w, err, s)
}
