package node

import (
	"context"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/resource/define"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

func remove(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "remove NODE", Aliases: []string{"delete"}, Short: "Remove a node from the cluster permanently",
		Min: 1, Max: 1, Complete: complete.First(complete.Nodes(s)),
		Long: `Stop the node first, with hcs cluster stop on that node. It is then removed from the cluster file, from the configuration and from the votes.
hcs cluster destroy, run on the machine itself, removes the rest. To come back, the machine has to join again.

A node that is UNCLEAN may still be running resources, and is refused. Fence it first (hcs stonith fence), or make sure
that it is off and say so (hcs stonith confirm).

For a remote or guest node, this does the same as remove-remote or remove-guest.`,
		Run: func(ctx context.Context, args []string) error { return removeNode(ctx, s, args[0]) },
	})
}

func removeNode(ctx context.Context, s *session.Session, name string) error {
	if s.CIBFile != "" {
		return session.Fail(api.CodeUsage, "cannot remove a node from a CIB file; omit --cib")
	}
	crm := s.CRM()
	defer crm.Close()
	var st api.CRMStatus
	if err := crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &st); err != nil {
		return err
	}
	for _, m := range st.View.Members {
		if m.Name == name {
			return session.Fail(api.CodeUnsafe, "%s is a member of the cluster; stop it first, on %s: hcs cluster stop", name, name)
		}
	}
	var file api.ClusterFile
	if err := crm.Call(ctx, http.MethodGet, api.PathFile, nil, &file); err != nil {
		return err
	}
	text, found := clusterfile.WithoutNode(file.Text, name)
	if !found {
		doc, err := s.Document(ctx)
		if err != nil {
			return err
		}
		if _, err := edit.Node(doc.Child("configuration"), name); err != nil {
			return err
		}
		if n, isRemote := edit.FindRemoteNode(doc.Child("configuration"), name); isRemote {
			if err := s.Confirm("Remove the " + string(n.Kind) + " node " + n.Name + "?"); err != nil {
				return err
			}
			return define.RemoveRemoteNode(ctx, s, n)
		}
	}
	if err := s.Confirm("Remove " + name + " from the cluster permanently?"); err != nil {
		return err
	}
	if found {
		if err := crm.Call(ctx, http.MethodPut, api.PathFile, api.ClusterFile{Text: text, Base: file.Version}, nil); err != nil {
			return err
		}
	}
	if err := crm.Call(ctx, http.MethodDelete, api.PathRemove+"?name="+url.QueryEscape(name), nil, nil); err != nil {
		return session.Fail(session.Code(err), "%s was removed from the cluster file, but not from the configuration: %v\nRun the command again.", name, err)
	}
	s.Say("Removed node %s.", name)
	if s.JSON {
		return s.PrintJSON(map[string]string{"removed": name})
	}
	return nil
}
