package adopt

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/remoterecord"
	"github.com/holdfast-ha/holdfast/tools"
	"github.com/holdfast-ha/holdfast/tools/cli"
)

// holdfast is this stack. What another command of hcs does is done by that command.
type holdfast struct{ s *session.Session }

func (holdfast) name() string { return "Holdfast" }

// hcs runs another command of this program.
func (h holdfast) hcs(ctx context.Context, args ...string) error {
	var errs bytes.Buffer
	cmd := exec.CommandContext(ctx, h.s.Program, append([]string{"--yes"}, args...)...)
	cmd.Stderr = &errs
	if err := cmd.Run(); err != nil {
		return session.Fail(api.CodeError, "hcs %s: %s", strings.Join(args, " "), strings.TrimPrefix(strings.TrimSpace(errs.String()), "hcs: "))
	}
	return nil
}

func (h holdfast) document(ctx context.Context) (*cibxml.Element, error) { return h.s.Document(ctx) }

func (h holdfast) able(ctx context.Context) error {
	crm := h.s.CRM()
	defer crm.Close()
	var st api.CRMStatus
	if err := crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &st); err != nil {
		return err
	}
	if st.DC == "" || st.ReadOnly != "" || len(st.Unreachable) > 0 {
		return session.Fail(api.CodeNoQuorum, "the cluster has not formed: %s %s", st.View.Quorum.Reason, st.ReadOnly)
	}
	return nil
}

func (h holdfast) attribute(ctx context.Context, name, value string) error {
	crm := h.s.CRM()
	defer crm.Close()
	in := api.AttrUpdate{Op: "update", Name: name, Value: value, Dampen: -1}
	if value == "" {
		in.Op = "delete"
	}
	return crm.Call(ctx, http.MethodPost, api.PathAttrs, in, nil)
}

func (h holdfast) option(ctx context.Context, name, value string) error {
	if value == "" {
		return h.tool(ctx, "crm_attribute", "--type", "crm_config", "--name", name, "--delete")
	}
	return h.tool(ctx, "crm_attribute", "--type", "crm_config", "--name", name, "--update", value)
}

func (h holdfast) tickets(ctx context.Context, list *cibxml.Element) error {
	return h.tool(ctx, "cibadmin", ticketArgs(list)...)
}

func (h holdfast) swap(ctx context.Context, xpath, element string) error {
	err := h.tool(ctx, "cibadmin", "--modify", "--xpath", xpath, "--xml-text", element)
	if session.Code(err) == api.CodeNoSuchObject {
		return nil
	}
	return err
}

// tool runs a drop-in command in this process.
func (h holdfast) tool(ctx context.Context, name string, args ...string) error {
	var errs bytes.Buffer
	env := &cli.Env{Name: name, Args: args, Stdin: strings.NewReader(""), Stdout: io.Discard, Stderr: &errs, Getenv: h.s.Getenv, Dirs: h.s.Dirs}
	if code := tools.Run(ctx, env); code != 0 {
		return session.Fail(code, "%s %s: %s", name, strings.Join(args, " "), strings.TrimSpace(errs.String()))
	}
	return nil
}

func (h holdfast) plan(ctx context.Context, doc *cibxml.Element) ([]string, error) {
	return ownPlan(ctx, h.s, doc)
}

// Limits of the end of a node whose services run on, and of its start. Nobody fences meanwhile, so the latter is short.
const (
	stopLimit  = "60s"
	startDelay = 40 * time.Second
)

func (h holdfast) leave(ctx context.Context) error {
	return h.hcs(ctx, "cluster", "stop", "--limit", stopLimit)
}

// quiet has nothing to ask: a node that has left the cluster has no daemon any more, and all leave at the same time.
func (holdfast) quiet(context.Context) (string, error) { return "", nil }

func (h holdfast) end(ctx context.Context) error {
	if _, err := os.Stat(h.s.Dirs.ClusterFile()); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if h.able(ctx) == nil {
		return h.leave(ctx)
	}
	return h.hcs(ctx, "cluster", "stop", "--at-once")
}

func (h holdfast) start(ctx context.Context) error {
	return h.hcs(ctx, "cluster", "start", "--limit", startDelay.String())
}

// prepare makes this machine a node. The cluster file comes last, so that an interruption leaves no half member.
func (h holdfast) prepare(ctx context.Context, part *Part, doc *cibxml.Element) error {
	if _, err := os.Stat(h.s.Dirs.ClusterFile()); err == nil {
		return nil // the change was interrupted after this
	}
	if part.Membership == nil {
		return errors.New("the keys of the new cluster are missing")
	}
	certs, err := certificates(ctx, part.Membership.File.Text)
	if err == nil && certs != nil {
		err = certs.Write(h.s.Dirs.Qdevice())
	}
	if err != nil {
		return err
	}
	dir := h.s.Dirs.State("crmd")
	if err := os.RemoveAll(dir); err != nil { // of an attempt that was interrupted before this machine was a node
		return err
	}
	if part.First {
		if doc == nil {
			return errors.New("the configuration of the old cluster was not saved")
		}
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		first := cib.WithStatus(doc, cibxml.New("status"))
		if err := atomicfile.Write(filepath.Join(dir, "bootstrap.xml"), []byte(first.String()), 0o600); err != nil {
			return err
		}
		if err := atomicfile.Write(filepath.Join(dir, "bootstrap"), []byte(part.Node+"\n"), 0o600); err != nil {
			return err
		}
	}
	if err := h.recordCleanRemoteNodes(dir, doc); err != nil {
		return err
	}
	return part.Membership.Write(h.s.Dirs)
}

// recordCleanRemoteNodes passes on which remote nodes Pacemaker has stopped, so that they are not fenced.
func (h holdfast) recordCleanRemoteNodes(dir string, doc *cibxml.Element) error {
	if doc == nil {
		return nil
	}
	var records []remoterecord.Record
	for _, n := range state.Read(doc, h.s.Now()).Nodes {
		if n.Kind == "remote" && !n.Online && !n.Unclean && len(n.Runs) == 0 {
			records = append(records, remoterecord.Record{Node: n.Name})
		}
	}
	if len(records) == 0 {
		return nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(dir, remoterecord.FileName), remoterecord.Encode(records), 0o600)
}

func (h holdfast) forget(ctx context.Context) error {
	if _, err := os.Stat(h.s.Dirs.ClusterFile()); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	return h.hcs(ctx, "cluster", "destroy")
}

func (h holdfast) fence(ctx context.Context, node string) error {
	if err := h.hcs(ctx, "stonith", "fence", node); err != nil {
		return fmt.Errorf("fence %s: %w", node, err)
	}
	return nil
}

func (h holdfast) fenced(ctx context.Context, node string, since time.Time) bool {
	fencer := h.s.Fencer()
	defer fencer.Close()
	var history []api.FenceEvent
	err := fencer.Call(ctx, http.MethodGet, api.PathFenceHistory+"?target="+url.QueryEscape(node), nil, &history)
	return err == nil && slices.ContainsFunc(history, func(e api.FenceEvent) bool {
		return e.State == api.FenceDone && e.Action != "on" && e.At >= since.UnixMilli()
	})
}

func (h holdfast) unblock(ctx context.Context) error { return h.hcs(ctx, "quorum", "unblock") }

func (holdfast) units() []string { return []string{"holdfast.service"} }
