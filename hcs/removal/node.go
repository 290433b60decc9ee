package removal

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/interrupt"
)

// drainTimeout is how long the resources of a node may take to stop, unless --wait says otherwise.
const drainTimeout = 10 * time.Minute

// WhileDrained puts a node into standby, waits until it runs nothing, and then calls remove. If a resource does not
// stop or remove fails, the node's previous standby setting is restored.
func WhileDrained(ctx context.Context, s *session.Session, node string, remove func() error) error {
	if s.CIBFile != "" {
		return remove()
	}
	defer interrupt.Hold(ctx)()
	previous := ""
	e, err := s.Edit(ctx, func(conf *cibxml.Element) (*cibxml.Element, error) {
		entry, _ := edit.Node(conf, node) // SetNode reports a missing node
		previous, _ = cib.Value(entry, "instance_attributes", "standby")
		return edit.SetNode(conf, node, false, []build.Pair{{Name: "standby", Value: "on"}})
	})
	if err != nil {
		return err
	}
	if err = waitDrained(ctx, s, node, e.Version); err == nil {
		if err = remove(); err == nil {
			return nil
		}
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), undoing)
	defer cancel()
	_, undoErr := s.Edit(ctx, func(conf *cibxml.Element) (*cibxml.Element, error) {
		if _, exists := edit.FindRemoteNode(conf, node); !exists {
			return conf, nil
		}
		return edit.SetNode(conf, node, false, []build.Pair{{Name: "standby", Value: previous}})
	})
	if undoErr != nil {
		s.Warn("node %s is still in standby (%v); end that with: hcs node unstandby %[1]s", node, undoErr)
	}
	return err
}

func waitDrained(ctx context.Context, s *session.Session, node, version string) error {
	n, err := readNode(ctx, s, node)
	if err != nil || n == nil || len(n.Runs) == 0 {
		return err
	}
	waitErr := waitIdle(ctx, s, version)
	if n, err = readNode(ctx, s, node); err != nil || n == nil || len(n.Runs) == 0 {
		return err
	}
	return session.Fail(cmp.Or(session.Code(waitErr), api.CodeError), "cannot remove node %s: %s did not stop there. "+
		"Nothing was removed. Why: hcs explain %s", node, strings.Join(n.Runs, ", "), n.Runs[0])
}

func readNode(ctx context.Context, s *session.Session, name string) (*state.Node, error) {
	doc, err := s.Document(ctx)
	if err != nil {
		return nil, err
	}
	return state.Read(doc, s.Now()).Node(name), nil
}

// waitIdle waits for the cluster also without --wait.
func waitIdle(ctx context.Context, s *session.Session, version string) error {
	waiting := *s
	waiting.Wait = cmp.Or(s.Wait, drainTimeout)
	return waiting.WaitIdle(ctx, version)
}

// PurgeNodes removes the history and the transient attributes of the remote, guest and bundle nodes that a change has
// removed from the configuration. A node whose connection is still open keeps them, because the scheduler needs the
// history to stop it. The change itself has succeeded, so problems are warnings.
func PurgeNodes(ctx context.Context, s *session.Session, e *session.Edited) {
	if s.CIBFile != "" {
		return
	}
	crm := s.CRM()
	defer crm.Close()
	for _, removed := range edit.RemovedNodes(e.Before.Child("configuration"), e.After.Child("configuration")) {
		n, err := readNode(ctx, s, removed.Name)
		if err == nil && n != nil && n.Online {
			if err = waitIdle(ctx, s, e.Version); err == nil {
				n, err = readNode(ctx, s, removed.Name)
			}
		}
		if err == nil && n != nil && n.Online {
			err = session.Fail(api.CodeError, "its connection has not stopped")
		}
		if err == nil {
			err = crm.Call(ctx, http.MethodDelete, api.PathRemove+"?name="+url.QueryEscape(removed.Name), nil, nil)
		}
		if err != nil {
			s.Warn("cannot remove the history of node %s: %v; retry with: crm_node --force --remove %[1]s",
				removed.Name, err)
		}
	}
}
