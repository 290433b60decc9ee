package crmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/rights"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// nodeRoutes administer nodes: their attributes, their operation history, and whether they take part.
type nodeRoutes struct {
	cibRoutes
	operations *operations
	raft       *raft
	departure  *departure
	remotes    *remoteNodes
}

// setAttr changes a transient attribute. Every node takes it: attributes need no DC.
func (n nodeRoutes) setAttr(r *http.Request) (any, error) {
	var u api.AttrUpdate
	if err := ipc.Read(r, &u); err != nil {
		return nil, err
	}
	judged := u
	judged.Node = cmp.Or(u.Node, n.dc.node)
	if err := rights.MaySetAttr(r.Context(), n.dc.snaps.doc(), n.dc.snaps.load().status.View.Nodes, judged); err != nil {
		return nil, err
	}
	return nil, n.control.setAttribute(r.Context(), u)
}

func (n nodeRoutes) getAttr(r *http.Request) (any, error) {
	name, node := r.URL.Query().Get("name"), r.URL.Query().Get("node")
	doc := n.dc.snaps.doc()
	sight, err := rights.Of(doc, ipc.Who(r.Context()))
	if err != nil {
		return nil, err
	}
	var values []api.AttrValue
	var known bool
	if err := n.control.calls.Do(r.Context(), func(time.Time) { values, known = n.control.machine.Attrs(name, node) }); err != nil {
		return nil, err
	}
	if told := rights.Keep(values, func(v api.AttrValue) bool { return sight.Attribute(doc, v) }); len(told) < len(values) {
		values, known = told, len(told) > 0 // as if the others did not exist
	}
	if name != "" && !known {
		return nil, ipc.Errorf(api.CodeNoSuchObject, "attribute %s does not exist", name)
	}
	return append([]api.AttrValue{}, values...), nil
}

func (n nodeRoutes) cleanup(r *http.Request) (any, error) {
	var req api.CleanupRequest
	if err := ipc.Read(r, &req); err != nil {
		return nil, err
	}
	if err := rights.MayCleanUp(r.Context(), n.dc.snaps.doc(), req); err != nil {
		return nil, err
	}
	return runOnDC(n.dc, r, req, func(ctx context.Context) (*api.CleanupReply, error) {
		a, err := n.control.ask(ctx, func(ticket int) controller.Input {
			return controller.Cleanup{Ticket: ticket, Request: req}
		})
		return a.Cleanup, err
	})
}

// fail records a failure on the node that it is said to have happened on.
func (n nodeRoutes) fail(r *http.Request) (any, error) {
	var req api.FailRequest
	if err := ipc.Read(r, &req); err != nil {
		return nil, err
	}
	if n.remotes.isRemote(req.Node) {
		return nil, n.remotes.fail(r.Context(), req)
	}
	if req.Node != "" && req.Node != n.dc.node {
		if n.dc.forwarded {
			return nil, ipc.Errorf(api.CodeError, "a failure on %[2]s was reported to %[1]s; try again", n.dc.node, req.Node)
		}
		ctx, cancel := n.dc.snaps.whileMember(r.Context(), req.Node)
		defer cancel()
		return nil, n.dc.client(req.Node).Call(ctx, http.MethodPost, pathClient+api.PathFail, req, nil)
	}
	return nil, n.operations.fail(r.Context(), req.Resource)
}

// remove forgets a node: its entry, its status, its attributes.
func (n nodeRoutes) remove(r *http.Request) (any, error) {
	name := r.URL.Query().Get("name")
	if v := n.operations.view(); v != nil && hasMember(v, name) {
		return nil, ipc.Errorf(api.CodeUnsafe, "%s is a member of the cluster: stop it before you remove it", name)
	}
	if strings.Contains(name, "'") {
		return nil, ipc.Errorf(api.CodeUsage, "invalid node name %q", name) // it would end the text in the XPath
	}
	// One command: a node that is configured, and of which nothing is known, would be fenced.
	cmd := cib.Command{Op: cib.OpDelete, All: true, Client: "crmd", User: "hacluster", Origin: n.dc.origin(r), Now: time.Now().Unix(),
		XPath: fmt.Sprintf("/cib/configuration/nodes/node[@uname='%[1]s']|/cib/status/node_state[@uname='%[1]s']", n.spelled(name))}
	return nil, commitOnDC(n.dc, r, func(ctx context.Context, request string) error {
		_, err := n.write(ctx, onBehalfOf(request, cmd), request)
		return err
	})
}

// giveUp tells every member, because any of them may become the acting DC. The client repeats it until it has effect.
func (n nodeRoutes) giveUp(r *http.Request) (any, error) {
	var req api.GiveUp
	if err := ipc.Read(r, &req); err != nil {
		return nil, err
	}
	view := n.dc.snaps.load().status.View
	for _, name := range req.Nodes {
		if !slices.ContainsFunc(view.Nodes, func(x api.ConfiguredNode) bool { return x.Name == name }) {
			return nil, ipc.Errorf(api.CodeNoSuchObject, "there is no node %s", name)
		} else if hasMember(&view, name) {
			return nil, ipc.Errorf(api.CodeUnsafe, "cannot give up %s: it is a member of the cluster", name)
		}
	}
	ctx, cancel := context.WithTimeout(r.Context(), callTimeout)
	defer cancel()
	var calls sync.WaitGroup
	defer calls.Wait()
	for _, x := range view.Members {
		if x.Name != n.dc.node && !n.dc.forwarded {
			calls.Go(func() { _ = n.dc.client(x.Name).Call(ctx, http.MethodPost, pathClient+api.PathGiveUp, req, nil) })
		}
	}
	return nil, n.control.input(controller.GivenUp(req))
}

// spelled is a node's name as the configuration spells it.
func (n nodeRoutes) spelled(name string) string {
	for x := range n.dc.snaps.doc().Child("configuration").Child("nodes").Tags("node") {
		if strings.EqualFold(x.Get("uname"), name) {
			return x.Get("uname")
		}
	}
	return name
}

// shutdown asks for a node to leave in order: the attribute makes the DC stop its resources first.
func (n nodeRoutes) shutdown(r *http.Request) (any, error) {
	var req api.ShutdownRequest
	if err := ipc.Read(r, &req); err != nil {
		return nil, err
	}
	node := req.Node
	if node == "" {
		node = n.dc.node
	}
	if node == n.dc.node {
		n.departure.ifOutsider(n.control)
	}
	u := api.AttrUpdate{Op: "update", Name: "shutdown", Node: node, Value: strconv.FormatInt(time.Now().Unix(), 10), Dampen: -1}
	return nil, n.control.setAttribute(r.Context(), u)
}

// transfer hands the DC's role to another node.
func (n nodeRoutes) transfer(r *http.Request) (any, error) {
	node := r.URL.Query().Get("node")
	_, err := runOnDC(n.dc, r, nil, func(ctx context.Context) (noReply, error) {
		ctx, cancel := context.WithTimeout(ctx, recoverTimeout)
		defer cancel()
		return noReply{}, transferLeadership(ctx, n.raft.store, n.dc.node, node)
	})
	return nil, err
}
