package crmd

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/mirror"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
)

// enlistment is how a DC wins the nodes that take its orders, and how this node follows a DC.
type enlistment struct {
	node    string
	control *control
	tasks   *tasks
	worker  *worker.Worker
	reports *reports
	raft    *raft
	mirrors *mirror.Server
	lag     *lag
	view    func() *api.View
	client  func(node string) *ipc.Client
	// noteJoin is told the other node of each successful join.
	noteJoin func(node string)
	// loaded is the version of the last status section that the controller got from a DC. The loop owns it.
	loaded dcVersion
}

// enlist asks a node to take orders. Only the loop calls it.
func (e *enlistment) enlist(o controller.Enlist) {
	in := api.Enlist{DC: e.node, Generation: o.Generation}
	if o.Node == e.node {
		answer, err := e.worker.Enlist(in)
		// The machine is in the middle of a step; the task comes after it.
		e.tasks.spawn(func(context.Context) {
			e.control.report(controller.EnlistResult{Node: e.node, Answer: answer, Err: err})
		})
		return
	}
	e.tasks.spawn(func(daemon context.Context) {
		ctx, cancel := context.WithTimeout(daemon, callTimeout)
		defer cancel()
		var answer controller.JoinAnswer
		err := e.client(o.Node).Call(ctx, http.MethodPost, pathEnlist, in, &answer)
		if err == nil {
			e.raft.store.Reached(o.Node)
			e.noteJoin(o.Node)
		}
		result, refusal := answer.Result(o.Node, err), (*ipc.Error)(nil)
		result.IsRefusal = errors.As(err, &refusal) &&
			refusal.Code != api.CodeNotConnected && refusal.Code != api.CodeTimeout
		result.IsTimeout = errors.Is(err, context.DeadlineExceeded)
		e.control.report(result)
		if err == nil {
			e.mirrors.Expect(daemon, o.Node, answer.Session)
		}
	})
}

// serve is the node's side: it obeys the new DC. If the cluster has begun a new configuration log without this node, the node
// replaces its own first.
func (e *enlistment) serve(w http.ResponseWriter, r *http.Request) {
	answer, err := e.follow(r)
	finish(w, answer, err)
}

func (e *enlistment) follow(r *http.Request) (any, error) {
	var in api.Enlist
	if err := ipc.Read(r, &in); err != nil {
		return nil, err
	}
	v := e.view()
	switch peer := mesh.Peer(r.Context()); {
	case peer != in.DC:
		return nil, ipc.Errorf(api.CodePermission, "%s cannot send join offers on behalf of %s", peer, in.DC)
	case v == nil || !hasMember(v, in.DC):
		return nil, ipc.Errorf(api.CodeError, "%s does not see %s as a member yet", e.node, in.DC)
	}
	if err := e.raft.catchUp(in.DC, in.Generation.Epoch); err != nil {
		return nil, err
	}
	var answer controller.JoinAnswer
	refused, err := loop.Ask(r.Context(), e.control.calls, func() (err error) {
		answer, err = controller.AnswerJoin(e.control.machine, e.worker, in)
		if err == nil {
			e.control.step(time.Now(), controller.Enticed(e.node, in.DC))
		}
		return err
	})
	if err = errors.Join(err, refused); err != nil {
		return nil, err
	}
	e.noteJoin(in.DC)
	e.reports.poke()
	answer.Fresh = e.raft.store.Status().Fresh
	return answer, nil
}

// mirrored takes the status section of the DC that this node obeys.
func (e *enlistment) mirrored(dc string, status *cibxml.Element, said api.Mirror) error {
	version := e.lag.heard(dc, said)
	return e.control.calls.Post(func(now time.Time) {
		e.loaded = version
		e.control.step(now, controller.Mirrored{DC: dc, Status: status, NumUpdates: said.NumUpdates,
			Acting: said.Acting, Committed: controller.Progress(said.Log), Tickets: said.Tickets})
	})
}

func hasMember(v *api.View, name string) bool {
	for i := range v.Members {
		if v.Members[i].Name == name {
			return true
		}
	}
	return false
}
