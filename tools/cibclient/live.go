package cibclient

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

// live is the CIB of the running cluster, through this node's crmd.
type live struct {
	client *ipc.Client
	groups string // CIB_user_groups: what pcsd knows of a user that it runs a command for
	// agentTimeout is that of the operation in which the command runs, or "".
	agentTimeout string
}

func (l *live) close() { l.client.Close() }

func (l *live) do(ctx context.Context, cmd cib.Command) (Result, error) {
	req := api.CIBRequest{
		Op: string(cmd.Op), Section: cmd.Section, XPath: cmd.XPath, AllowCreate: cmd.AllowCreate, All: cmd.All,
		NoChildren: cmd.NoChildren, PathsOnly: cmd.PathsOnly, Client: cmd.Client, User: cmd.User,
		Groups: strings.Fields(l.groups),
	}
	if cmd.Input != nil {
		req.Input = cmd.Input.Compact()
	}
	if cmd.Base != nil {
		req.Base = cmd.Base.String()
	}
	var reply api.CIBReply
	path := api.PathCIB
	if cmd.Op == cib.OpQuery {
		path += "?" + api.CIBParamRaw + "=1"
	} else if limit, isAgent := limitAgentWait(l.agentTimeout); isAgent {
		path += fmt.Sprintf("?%s=%d", api.CIBParamWait, limit.Milliseconds())
	}
	if err := l.client.CallRaw(ctx, http.MethodPost, path, req, &reply, &reply.XML); err != nil {
		return Result{}, explain(cmd, err)
	}
	r := Result{Note: reply.Note}
	var err error
	if r.Version, err = cib.ParseVersion(reply.Version); err != nil {
		return Result{}, fmt.Errorf("answer of crmd to %s: %w", cmd.Op, err)
	}
	if reply.XML == "" {
		return r, nil
	}
	if r.Output, err = cibxml.Parse(reply.XML); err != nil {
		return Result{}, fmt.Errorf("answer of crmd to %s: %w", cmd.Op, err)
	}
	return r, nil
}

// explain makes a *cib.Error of what crmd refused.
func explain(cmd cib.Command, err error) error {
	var remote *ipc.Error
	if !errors.As(err, &remote) {
		return fmt.Errorf("%s the CIB: %w", cmd.Op, err)
	}
	if errors.Is(err, ipc.ErrClosed) {
		return closed{&cib.Error{Code: cib.CodeNotConnected, Msg: "Transport endpoint is not connected", Detail: []string{remote.Message}}}
	}
	if remote.Code == cib.CodeNotConnected {
		return &cib.Error{Code: remote.Code, Msg: "Transport endpoint is not connected", Detail: []string{remote.Message}}
	}
	return cib.Remote(cmd, remote.Code, remote.Message)
}

// closed is the error for a user who may not open crmd's socket. Pacemaker's commands that need the CIB take that for a
// cluster that does not run; Closed tells those apart that do not.
type closed struct{ told *cib.Error }

func (c closed) Error() string   { return c.told.Error() }
func (c closed) Unwrap() []error { return []error{c.told, ipc.ErrClosed} }

// Closed reports whether err says that this user may not talk to the daemons.
func Closed(err error) bool { return errors.Is(err, ipc.ErrClosed) }
