package crmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/acl"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/upgrade"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/rights"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/verdict"
)

// cibRoutes read and write the CIB.
type cibRoutes struct {
	dc        toDC
	control   *control
	lag       *lag
	causality *causality
	// markSilent adds to a status the crmds that have stopped reporting. Only the route of the status needs it.
	markSilent func(api.CRMStatus) api.CRMStatus
}

// serve answers a request of PathCIB in the form that the client has asked for.
func (c cibRoutes) serve(w http.ResponseWriter, r *http.Request) {
	reply, err := c.cib(r)
	if err != nil || c.dc.forwarded || !r.URL.Query().Has(api.CIBParamRaw) { // another crmd passes the URL on
		finish(w, reply, clientError(err))
		return
	}
	text := reply.XML
	reply.XML = ""
	ipc.ReplyRaw(w, reply, text)
}

// cib is an operation on the CIB: reads are answered from this node's copy unless that is behind, writes go to the DC.
func (c cibRoutes) cib(r *http.Request) (reply api.CIBReply, err error) {
	var req api.CIBRequest
	if err := ipc.Read(r, &req); err != nil {
		return reply, err
	}
	c.identify(r, &req)
	cmd, err := command(req)
	if err != nil {
		return reply, err
	}
	if !cmd.Op.Writes() {
		return c.query(r, cmd, req)
	}
	if err := c.mayWrite(&cmd, req); err != nil {
		return reply, err
	}
	cmd.Origin, cmd.Now = c.dc.origin(r), time.Now().Unix()
	_, cmd.UTCOffset = time.Now().Zone()
	reply, err = writeOnDC(c.dc.forUser(req.User), r, req, write[api.CIBReply]{
		commit: func(ctx context.Context, request string) (api.CIBReply, error) { return c.write(ctx, cmd, request) },
		replay: func(version string) api.CIBReply { return api.CIBReply{Version: version} }})
	if err != nil {
		return reply, err
	}
	c.awaitVersion(r.Context(), reply.Version)
	return reply, nil
}

// lagLimit is how long a node whose configuration is behind waits for the DC before it answers with what it has.
const lagLimit = time.Second

// query chooses whose copy is read. A command that reads an old one would find nothing to change or to delete, and report success.
func (c cibRoutes) query(r *http.Request, cmd cib.Command, req api.CIBRequest) (api.CIBReply, error) {
	here := func(context.Context) (api.CIBReply, error) { return c.read(cmd, req, r.URL.Query()) }
	c.causality.awaitStatus(r.Context())
	if req.Latest {
		return runOnDC(c.dc, r, req, here)
	}
	if s := c.dc.snaps.load(); !req.Local && c.lag.behind(s) {
		ctx, cancel := context.WithTimeout(r.Context(), lagLimit)
		defer cancel()
		if v, end, err := tryOnDC(c.dc, r.WithContext(ctx), s, req, here); end == settled {
			return v, err
		}
	}
	return here(r.Context())
}

func (c cibRoutes) read(cmd cib.Command, req api.CIBRequest, params url.Values) (api.CIBReply, error) {
	doc := c.dc.snaps.doc()
	if doc == nil {
		return api.CIBReply{}, rights.ErrNoConfiguration
	}
	view, check, err := acl.Guard(doc, req.User, req.Groups)
	if err != nil {
		return api.CIBReply{}, err
	}
	partial := check != nil && !view.Equal(doc)
	showsServices := partial && !verdict.HidesServices(doc, view)
	if params.Has(api.CIBParamNoHistory) {
		view = stripHistory(view)
	}
	res, err := cib.Apply(view, cmd)
	if err != nil {
		return api.CIBReply{}, err
	}
	reply := api.CIBReply{Version: cib.VersionOf(doc).String(), Note: res.Note, Partial: partial}
	reply.ShowsServices = showsServices
	if res.Output != nil {
		reply.XML = res.Output.Format(cibxml.Style{Indent: !params.Has(api.CIBParamRaw)})
	}
	return reply, nil
}

// stripHistory returns the CIB without the nodes' operation history.
func stripHistory(doc *cibxml.Element) *cibxml.Element {
	status := doc.Child("status")
	for node := range status.Tags("node_state") {
		if history := node.Child("lrm"); history != nil {
			status = status.WithChild(node, node.WithChild(history, nil))
		}
	}
	return cib.WithStatus(doc, status)
}

// mayWrite has a restricted user's change checked where it is made, against the document of that moment.
func (c cibRoutes) mayWrite(cmd *cib.Command, req api.CIBRequest) error {
	doc := c.dc.snaps.doc()
	if doc == nil {
		return rights.ErrNoConfiguration
	}
	_, check, err := acl.Guard(doc, req.User, req.Groups)
	cmd.Check = check
	return err
}

func (c cibRoutes) write(ctx context.Context, cmd cib.Command, request string) (api.CIBReply, error) {
	a, err := c.control.ask(ctx, func(ticket int) controller.Input {
		return controller.CIBCommand{Ticket: ticket, Command: cmd, Request: request}
	})
	switch {
	case errors.Is(err, content.ErrStale): // the controller had not heard of the last change yet
		err = controller.Temporary{Err: err}
	case err == nil && a.IsStatusOnly:
		err = c.awaitTicketCopies(ctx)
	}
	return a.Write, err
}

// awaitTicketCopies waits until the present tickets would outlast this DC.
func (c cibRoutes) awaitTicketCopies(ctx context.Context) error {
	revision, err := loop.Ask(ctx, c.control.calls, c.control.machine.TicketRevision)
	if err != nil {
		return errStopping
	}
	return ticketCopies{node: c.dc.node, snaps: c.dc.snaps, client: c.dc.client}.awaitMajority(ctx, revision)
}

// visible is how long a command waits for its change to reach this node's copy, so that what it reads next
// contains it. A node that is cut off gives up after that.
const visible = 2 * time.Second

func (c cibRoutes) awaitVersion(ctx context.Context, version string) {
	want, err := cib.ParseVersion(version)
	if err != nil {
		return
	}
	_, _ = c.dc.snaps.await(ctx, visible, func(s *snapshot) bool { return s.doc != nil && cib.VersionOf(s.doc).Compare(want) >= 0 })
}

// identify sets who makes the request. root and hacluster, as whom pcsd works, may speak for others.
func (c cibRoutes) identify(r *http.Request, req *api.CIBRequest) {
	who := ipc.Who(r.Context())
	if acl.Exempt(who.User) && req.User != "" { // also another node, which has done it
		return
	}
	req.User, req.Groups = who.User, who.Groups
}

// command turns a request into a command.
func command(req api.CIBRequest) (cib.Command, error) {
	cmd := cib.Command{Op: cib.Op(req.Op), Section: req.Section, XPath: req.XPath, AllowCreate: req.AllowCreate, All: req.All,
		NoChildren: req.NoChildren, PathsOnly: req.PathsOnly, Client: req.Client, User: req.User, Upgrade: upgrade.ToNewest}
	if req.Input != "" {
		e, err := cibxml.Parse(req.Input)
		if err != nil {
			return cmd, ipc.Errorf(api.CodeConfig, "invalid XML in the request: %v", err)
		}
		cmd.Input = e
	}
	if req.Base != "" {
		v, err := cib.ParseVersion(req.Base)
		if err != nil {
			return cmd, ipc.Errorf(api.CodeUsage, "invalid base version: %v", err)
		}
		cmd.Base = &v
	}
	return cmd, nil
}

// watch streams new versions, with what the caller may read of each change.
func (c cibRoutes) watch(w http.ResponseWriter, r *http.Request) {
	who := ipc.Who(r.Context())
	view := func(doc *cibxml.Element) *cibxml.Element {
		if who.Self {
			return doc
		}
		view, _, err := acl.Guard(doc, who.User, who.Groups)
		if err != nil {
			return nil
		}
		return view
	}
	if doc := c.dc.snaps.doc(); doc != nil && view(doc) == nil {
		ipc.Fail(w, ipc.Errorf(api.CodePermission, "Permission denied: user %s may not read any part of the CIB",
			who.User))
		return
	}
	stream := ipc.NewStream(w)
	var last, seen *cibxml.Element
	for {
		s := c.dc.snaps.load()
		if s.doc != nil && s.doc != last {
			ev, now := api.CIBEvent{Version: cib.VersionOf(s.doc).String()}, view(s.doc)
			if seen != nil && now != nil {
				if p := cib.Diff(seen, now, cib.DiffOptions{}); p != nil {
					ev.Patch = p.XML().Compact()
				}
			}
			if err := stream.Send(ev); err != nil {
				return
			}
			last, seen = s.doc, now
		}
		select {
		case <-s.next:
		case <-r.Context().Done():
			return
		}
	}
}

// status is this node's state, or another's.
func (c cibRoutes) status(r *http.Request) (any, error) {
	var out api.CRMStatus
	if elsewhere, err := c.dc.from(r, api.PathCRMStatus, &out); err != nil {
		return nil, fmt.Errorf("status of %s: %w", r.URL.Query().Get("node"), err)
	} else if elsewhere {
		return out, nil
	}
	return c.markSilent(c.dc.snaps.load().status), nil
}
