package crmd

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/internal/cibsecret"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/scrape"
)

// Routes lists what the daemon's socket answers and what each request needs.
func Routes() []ipc.Route { return (&Daemon{}).clientHandler(false).Routes() }

// serveClients answers on the socket once the loop has the stored configuration. Commands that have waited for a
// restart are queued there already, and would be told that there is no CIB.
func (d *Daemon) serveClients(ctx context.Context) error {
	if d.store.Document() != nil {
		// After a timeout, each request gets its own error.
		_, _ = d.snaps.await(ctx, dcWait, func(s *snapshot) bool { return s.doc != nil })
	}
	return ipc.Serve(ctx, d.listener, d.clientHandler(false), d.log)
}

// clientHandler answers commands: those of this node, and (forwarded) those that another node passes on
// because this one is the DC. A forwarded request is never passed on again.
func (d *Daemon) clientHandler(forwarded bool) *ipc.Mux {
	mux := ipc.NewMux(d.policy.gate)
	dc := toDC{node: d.node, snaps: &d.snaps, client: d.peers.Client, once: &d.once, forwarded: forwarded}
	cib := cibRoutes{dc: dc, control: &d.control, lag: &d.lag, causality: &d.causality,
		markSilent: d.neighbours.MarkSilent}
	nodes := nodeRoutes{cibRoutes: cib, operations: &d.operations, raft: &d.raft, departure: &d.departure,
		remotes: &d.remotes}
	history := historyRoutes{dc: dc, store: d.store, revisions: d.revisions, private: d.privateParams}
	incidents := incidentRoutes{dc: dc, history: history, archive: d.archive, planner: d.planner, timeline: &d.timeline}
	vitals := vitalsRoutes{dc: dc, control: &d.control, file: &d.file, observer: d.observer, supervisor: d.supervisor}
	file := fileRoutes{cibRoutes: cib, reconfiguration: &d.reconfiguration}
	secrets := secretRoutes{node: d.node, dir: cmp.Or(d.cfg.Executor.SecretsDir, cibsecret.Dir), view: d.views.Load, client: d.peers.Client}
	booth := newBoothRoutes(dc, d.views.Load)
	ready := readinessRoutes{dc: dc, checks: &d.readiness}
	tokens := tokenRoutes{raft: &d.raft, identity: d.identity}
	for _, r := range []struct {
		needs   ipc.Right
		pattern string
		answer  func(*http.Request) (any, error)
	}{
		{ipc.Anyone, "GET " + api.PathCRMStatus, cib.status},
		{ipc.Judged, "POST " + api.PathAttrs, nodes.setAttr},
		{ipc.Judged, "GET " + api.PathAttrs, nodes.getAttr},
		{ipc.Judged, "POST " + api.PathCleanup, nodes.cleanup},
		{ipc.Administrator, "POST " + api.PathFail, nodes.fail},
		{ipc.Administrator, "DELETE " + api.PathRemove, nodes.remove},
		{ipc.Administrator, "POST " + api.PathGiveUp, nodes.giveUp},
		{ipc.Administrator, "POST " + api.PathShutdown, nodes.shutdown},
		{ipc.Anyone, "GET " + api.PathHealthCheck, d.health.listener},
		{ipc.Reader, "GET " + api.PathThrottle, vitals.throttle},
		{ipc.Reader, "GET " + api.PathAlarms, vitals.alarms},
		{ipc.Reader, "GET " + api.PathVitals, vitals.vitals},
		{ipc.Reader, "GET " + api.PathDetectors, vitals.detectors},
		{ipc.Judged, "GET " + api.PathReadiness, ready.answer},
		{ipc.Administrator, "POST " + api.PathReadiness, ready.answer},
		{ipc.Administrator, "POST " + api.PathReadinessPreview, ready.preview},
		{ipc.Judged, "GET " + api.PathNotes, incidents.notes},
		{ipc.Judged, "GET " + api.PathTimeline, incidents.steps},
		{ipc.Judged, "GET " + api.PathIncidents, incidents.list},
		{ipc.Judged, "GET " + api.PathIncident, incidents.one},
		{ipc.Judged, "GET " + api.PathSupervise, vitals.supervised},
		{ipc.Judged, "GET " + api.PathPlanInput, incidents.planInput},
		{ipc.Judged, "GET " + api.PathHistory, history.list},
		{ipc.Judged, "GET " + api.PathRevision, history.one},
		{ipc.Administrator, "POST " + api.PathTransfer, nodes.transfer},
		{ipc.Reader, "GET " + api.PathFile, file.get},
		{ipc.Administrator, "PUT " + api.PathFile, file.put},
		{ipc.Administrator, "POST " + api.PathApply, file.apply},
		{ipc.Anyone, "GET " + api.PathApply, file.unconfirmed},
		{ipc.Administrator, "PUT " + api.PathApply, file.confirm},
		{ipc.Administrator, "DELETE " + api.PathApply, file.revert},
		{ipc.Administrator, "POST " + api.PathTokens, tokens.make},
		{ipc.Administrator, "GET " + api.PathTokens, tokens.list},
		{ipc.Administrator, "DELETE " + api.PathTokens, tokens.remove},
		{ipc.Administrator, "POST " + api.PathRenew, d.certificates.answer},
		{ipc.Administrator, "POST " + api.PathSecrets, secrets.change},
		{ipc.Judged, "POST " + api.PathWebLogins, d.relayWebLogins},
		{ipc.Administrator, "GET " + api.PathBooth, booth.read},
		{ipc.Administrator, "PUT " + api.PathBooth, booth.write},
	} {
		mux.Handle(r.needs, r.pattern, func(w http.ResponseWriter, req *http.Request) {
			v, err := r.answer(req)
			finish(w, v, clientError(err))
		})
	}
	mux.Handle(ipc.Judged, "POST "+api.PathCIB, cib.serve)
	mux.Handle(ipc.Judged, "GET "+api.PathCIBWatch, cib.watch)
	mux.Handle(ipc.Judged, "GET "+scrape.Path, scrape.Handler(d.exporter.pageFor).ServeHTTP)
	return mux
}

// clientError gives every error the exit code that a command ends with.
func clientError(err error) error {
	var ce *cib.Error
	switch {
	case errors.As(err, &ce):
		msg := ce.Error()
		return &ipc.Error{Code: ce.Code, Message: msg}
	case errors.Is(err, context.DeadlineExceeded):
		return ipc.Errorf(api.CodeTimeout, "%v", err)
	default:
		return err
	}
}

// finish answers a request with a value or an error.
func finish(w http.ResponseWriter, v any, err error) {
	if err != nil {
		ipc.Fail(w, err)
		return
	}
	ipc.Reply(w, v)
}

func firstError(errs ...error) error {
	for _, e := range errs {
		if e != nil {
			return e
		}
	}
	return nil
}
