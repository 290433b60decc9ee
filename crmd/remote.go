package crmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/fencer"
	"github.com/holdfast-ha/holdfast/crmd/internal/container"
	"github.com/holdfast-ha/holdfast/crmd/internal/remotehost"
	"github.com/holdfast-ha/holdfast/crmd/orders"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/pki"
	"github.com/holdfast-ha/holdfast/internal/remotelink"
)

// remoteNodes connects the DC with the remote nodes, through the hosts of their connections. It is both ends.
type remoteNodes struct {
	node       string
	host       *remotehost.Host
	containers *container.Preparer
	control    *control
	causality  *causality
	records    *remoteRecords
	reports    *reports
	snaps      *snapshots
	tasks      *tasks
	client     func(node string) *ipc.Client
	fencer     *fencer.Fencer
	queues     orders.RelayQueues // owned by the loop
}

// relayed is a request of the DC for a remote node.
type relayed[T any] struct {
	Node string `json:"node"`
	DC   string `json:"dc"`
	Body T      `json:"body"`
	// Context is for the host, which answers the queries of the node's agents.
	Context orders.CausalContext `json:"context,omitzero" older:"omit"`
}

// The routes of remote nodes between crmds.
var (
	routeRemoteJoin = peerRoute[relayed[api.Enlist], api.Enlisted]{"/peer/v1/remote/join",
		func(r *remoteNodes, ctx context.Context, from string, in relayed[api.Enlist]) (out api.Enlisted, err error) {
			err = relay(ctx, r, from, in, remotelink.PathJoin, &out)
			return out, err
		}}
	routeRemoteActions = peerRoute[relayed[api.Orders], noReply]{"/peer/v1/remote/actions",
		func(r *remoteNodes, ctx context.Context, from string, in relayed[api.Orders]) (noReply, error) {
			r.causality.applyContext(from, in.Context)
			return noReply{}, relay(ctx, r, from, in, remotelink.PathActions, &noReply{})
		}}
	routeRemoteProbe = peerRoute[api.RemoteProbe, api.RemoteProbeResult]{"/peer/v1/remote/probe",
		func(r *remoteNodes, ctx context.Context, _ string, in api.RemoteProbe) (api.RemoteProbeResult, error) {
			return r.answerProbe(ctx, in), nil
		}}
	routeRemoteFail = peerRoute[api.FailRequest, noReply]{"/peer/v1/remote/fail",
		func(r *remoteNodes, ctx context.Context, _ string, in api.FailRequest) (noReply, error) {
			return noReply{}, r.host.Call(ctx, in.Node, func(c *ipc.Client) error {
				return c.Call(ctx, http.MethodPost, api.PathFail, in, nil)
			})
		}}
	routeRemoteUpdates = peerRoute[reportRequest, noReply]{"/peer/v1/remote/updates",
		func(r *remoteNodes, ctx context.Context, _ string, in reportRequest) (noReply, error) {
			return noReply{}, r.reports.take(ctx, in)
		}}
	routeRemoteSilence = peerRoute[[]api.RemoteSilence, noReply]{"/peer/v1/remote/silence",
		func(r *remoteNodes, _ context.Context, from string, in []api.RemoteSilence) (noReply, error) {
			return noReply{}, r.control.input(controller.RemoteSilent{Host: from, Nodes: in})
		}}
)

// peerRoute is a call to a crmd that may be this one.
type peerRoute[In, Out any] struct {
	path   string
	answer func(r *remoteNodes, ctx context.Context, from string, in In) (Out, error)
}

func (p peerRoute[In, Out]) call(ctx context.Context, r *remoteNodes, node string, in In) (out Out, err error) {
	if node == r.node {
		return p.answer(r, ctx, node, in)
	}
	ctx, cancel := r.snaps.whileMember(ctx, node)
	defer cancel()
	err = r.client(node).Call(ctx, http.MethodPost, p.path, in, &out)
	return out, err
}

func (p peerRoute[In, Out]) handle(mux *http.ServeMux, r *remoteNodes) {
	mux.HandleFunc("POST "+p.path, func(w http.ResponseWriter, req *http.Request) {
		var in In
		if err := ipc.Read(req, &in); err != nil {
			ipc.Fail(w, err)
			return
		}
		out, err := p.answer(r, req.Context(), mesh.Peer(req.Context()), in)
		finish(w, out, err)
	})
}

func (r *remoteNodes) handle(mux *http.ServeMux) {
	routeRemoteJoin.handle(mux, r)
	routeRemoteActions.handle(mux, r)
	routeRemoteProbe.handle(mux, r)
	routeRemoteFail.handle(mux, r)
	routeRemoteUpdates.handle(mux, r)
	routeRemoteSilence.handle(mux, r)
}

// relay passes a request on if it comes from the DC that this node follows. A remote node is in no view, and cannot
// tell which of two DCs is the right one.
func relay[T, Out any](ctx context.Context, r *remoteNodes, from string, in relayed[T], path string, out *Out) error {
	if s := r.snaps.load(); from != in.DC || s.obeys != in.DC || s.status.View.Stale {
		return ipc.Errorf(api.CodeNotConnected, "%s does not follow the DC %s at the moment", r.node, from)
	}
	return r.host.Call(ctx, in.Node,
		func(c *ipc.Client) error { return c.Call(ctx, http.MethodPost, path, in.Body, out) })
}

// enlist has a remote node join. Only the loop calls it, like send and probe.
func (r *remoteNodes) enlist(o controller.EnlistRemote) {
	r.queues.Drop(o.Node)
	r.tasks.spawn(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		result := controller.EnlistResult{Node: o.Node, Err: r.announce(ctx, o)}
		if result.Err == nil {
			result.Answer, result.Err = routeRemoteJoin.call(ctx, r, o.Host,
				relayed[api.Enlist]{Node: o.Node, DC: r.node,
					Body: api.Enlist{DC: r.node, Generation: o.Generation, Leases: true}})
		}
		r.control.report(result)
		if result.Err == nil {
			r.fencer.AskPower(ctx, api.RemotePower{Node: o.Node})
		}
	})
}

// queryDurable asks a member to answer only when the records of remote nodes are on its disk.
const queryDurable = "durable"

// announce returns when more than half of the members have stored that the node may be running resources.
func (r *remoteNodes) announce(ctx context.Context, o controller.EnlistRemote) error {
	others := slices.DeleteFunc(slices.Clone(o.Members), func(name string) bool { return name == r.node })
	results := make(chan error, len(others))
	for _, name := range others {
		r.tasks.spawn(func(ctx context.Context) {
			ctx, cancel := context.WithTimeout(ctx, callTimeout)
			defer cancel()
			results <- r.client(name).Call(ctx, http.MethodPost, orders.PathAttrs+"?"+queryDurable,
				[]attrs.Entry{o.Connected}, nil)
		})
	}
	r.records.await(ctx)
	var failure error
	for stored, asked := 1, 0; 2*stored <= len(o.Members); asked++ {
		if asked == len(others) {
			return fmt.Errorf("cannot tell the other cluster nodes of its connection: %w", failure)
		}
		select {
		case err := <-results:
			if failure = errors.Join(failure, err); err == nil {
				stored++
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// send delivers the actions for a node in order, with one call at a time.
func (r *remoteNodes) send(o controller.SendRemote) {
	r.deliver(r.queues.Put(orders.RelayCall{Node: o.Node, Host: o.Host, Session: o.Session, Orders: o.Orders(r.node)}))
}

func (r *remoteNodes) deliver(c *orders.RelayCall) {
	if c == nil {
		return
	}
	request := relayed[api.Orders]{Node: c.Node, DC: r.node, Body: c.Orders}
	if len(c.Orders.Orders) > 0 { // not for a renewal of leases
		request.Context = r.causality.makeContext(attrs.Channel{Peer: c.Host, IsRelay: true})
	}
	r.tasks.spawn(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		_, err := routeRemoteActions.call(ctx, r, c.Host, request)
		_ = r.control.calls.Post(func(now time.Time) { // fails only when the daemon ends
			if err != nil && r.queues.IsCurrent(c) { // the DC resends what is in flight when the node has joined again
				r.control.step(now, controller.CRMGone{Node: c.Node, Session: c.Session, Reason: err.Error()})
			}
			r.deliver(r.queues.End(c))
		})
	})
}

// probeMargin is the time for the call to the member that probes.
const probeMargin = 500 * time.Millisecond

func (r *remoteNodes) probe(o controller.ProbeRemote) {
	r.tasks.spawn(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, time.Duration(o.Probe.Timeout)*time.Millisecond+probeMargin)
		defer cancel()
		var asking sync.WaitGroup
		down := ""
		if o.AskPower {
			question := api.RemotePower{Node: o.Probe.Node, Wait: o.Probe.Timeout}
			asking.Go(func() { down = r.fencer.AskPower(ctx, question) })
		}
		result, _ := routeRemoteProbe.call(ctx, r, o.Via, o.Probe) // a member that does not answer has no result
		asking.Wait()
		result.Down = down
		r.control.report(controller.RemoteProbed{Node: o.Probe.Node, Via: o.Via, Round: o.Round, Result: result})
	})
}

func (r *remoteNodes) answerProbe(ctx context.Context, in api.RemoteProbe) api.RemoteProbeResult {
	var checking sync.WaitGroup
	diskFailed := false
	if in.ChecksDisk {
		checking.Go(func() { diskFailed = !r.records.checkDisk(ctx) })
	}
	result := r.host.Probe(ctx, in)
	checking.Wait()
	result.DiskFailed = diskFailed
	return result
}

func (r *remoteNodes) isRemote(node string) bool {
	return r.snaps.doc().Child("status").Find("node_state", node).Get(lrm.AttrRemoteNode) == "true"
}

// fail records a failure that an administrator reports, through the member that hosts the node's connection.
func (r *remoteNodes) fail(ctx context.Context, req api.FailRequest) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for _, member := range r.snaps.load().status.View.Members {
		_, err := routeRemoteFail.call(ctx, r, member.Name, req)
		if refusal := new(ipc.Error); !errors.As(err, &refusal) || refusal.Code != api.CodeNotConnected {
			return err
		}
	}
	return ipc.Errorf(api.CodeNotConnected, "the remote node %s is not connected", req.Node)
}

// reportSilence tells the DC. An error needs no handling, because the report is repeated.
func (r *remoteNodes) reportSilence(ctx context.Context, nodes []api.RemoteSilence) {
	if dc := r.snaps.load().obeys; dc != "" {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		_, _ = routeRemoteSilence.call(ctx, r, dc, nodes)
	}
}

// forwardUpdates passes a remote node's reports on to the DC. If the node follows another one, the DC gets a report
// without a session, and has the node join again.
func (r *remoteNodes) forwardUpdates(ctx context.Context, node string, in api.RemoteUpdates) error {
	dc := r.snaps.load().obeys
	if dc == "" {
		return ipc.Errorf(api.CodeNotConnected, "%s has not joined a DC yet", r.node)
	}
	if in.Updates.Node = node; in.DC != dc {
		in.Updates = api.Updates{Node: node}
	}
	changes, err := loop.Ask(ctx, r.control.calls, func() []attrs.Entry {
		return controller.TakeAttrChanges(r.control.machine, attrs.Channel{Peer: dc, IsRelay: true})
	})
	if err == nil {
		_, err = routeRemoteUpdates.call(ctx, r, dc, reportRequest{in.Updates, changes})
	}
	return err
}

// wireRemoteNodes must come before the executor is made.
func (d *Daemon) wireRemoteNodes() {
	r := &d.remotes
	*r = remoteNodes{node: d.node, control: &d.control, reports: &d.reports, snaps: &d.snaps, tasks: &d.tasks,
		client: d.peers.RelayClient, fencer: d.fencer, records: &d.records, causality: &d.causality}
	r.containers = &container.Preparer{Dir: filepath.Join(d.cfg.Dirs.Run, "crmd", "bundles"), Sign: d.signRemoteNode,
		Log: d.log}
	r.host = remotehost.New(remotehost.Config{Dir: filepath.Join(d.cfg.Dirs.Run, "crmd", "remote"),
		Identity: d.identity.Identity, Sign: d.signRemoteNode, Resolve: d.resolveClusterNode,
		Token:   func() time.Duration { return d.file.load().Totem.Effective() },
		Handler: d.remoteHandler, Report: r.reportSilence, Spawn: d.tasks.spawn, Log: d.log})
}

func (d *Daemon) signRemoteNode(node string, csrPEM []byte) (pki.Signed, error) {
	authority, err := pki.LoadAuthority(d.cfg.Dirs.PKI())
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("cannot sign the certificate of %s: %s lacks the key of the cluster's CA", node, d.node)
	}
	if err != nil {
		return pki.Signed{}, err
	}
	return authority.SignRemote(d.identity.Identity().Now(), node, csrPEM)
}

// resolveClusterNode replaces the name of a cluster node by its first link. A bundle without addresses of its own is
// reached under that name, which DNS need not know.
func (d *Daemon) resolveClusterNode(address string) string {
	host, port, err := net.SplitHostPort(address)
	if n := d.file.load().Node(host); err == nil && n != nil && len(n.Links) > 0 {
		return net.JoinHostPort(n.Links[0].String(), port)
	}
	return address
}
