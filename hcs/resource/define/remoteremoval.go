package define

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/removal"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

func removeRemote(s *session.Session) *cobra.Command {
	return newNodeRemoval(s, outline.KindRemote, "NODE|ADDRESS",
		`The cluster moves the node's resources away and stops its
connection. Only then are the connection, the node's attributes and history, and the location constraints and fencing
levels that name it removed. If a resource does not stop, nothing is removed.`)
}

func removeGuest(s *session.Session) *cobra.Command {
	return newNodeRemoval(s, outline.KindGuest, "NODE|ADDRESS|RESOURCE",
		`The cluster moves the node's resources away. Only
then are its connection, attributes and history removed. If a resource does not stop, nothing is removed. The virtual
machine or container keeps running as an ordinary resource.`)
}

func newNodeRemoval(s *session.Session, kind outline.NodeKind, operand, long string) *cobra.Command {
	list := func(conf *cibxml.Element) []string {
		names := []string{}
		for _, n := range outline.ListRemoteNodes(conf) {
			if n.Kind == kind {
				names = append(names, n.Name)
			}
		}
		return names
	}
	return verb.New(verb.Verb{
		Use: "remove-" + string(kind) + " " + operand, Aliases: []string{"delete-" + string(kind)},
		Short: "Remove a " + string(kind) + " node", Long: long, Min: 1, Max: 1,
		Complete: complete.First(complete.Found(s, list)),
		Flags: func(f *pflag.FlagSet) {
			verb.Accept(f, "force")
			verb.Accept(f, "skip-offline")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			doc, err := s.Document(ctx)
			if err != nil {
				return err
			}
			conf := doc.Child("configuration")
			switch found := matchNodes(conf, kind, args[0]); len(found) {
			case 0:
				return edit.Missing(string(kind)+" node", args[0], list(conf))
			case 1:
				return RemoveRemoteNode(ctx, s, found[0])
			default:
				return session.Fail(api.CodeUsage, "%s is the address of both %s and %s: use the name of the node",
					args[0], found[0].Name, found[1].Name)
			}
		},
	})
}

// matchNodes returns the node with a name, or else the nodes with that address or resource.
func matchNodes(conf *cibxml.Element, kind outline.NodeKind, word string) []outline.RemoteNode {
	if n, ok := edit.FindRemoteNode(conf, word); ok && n.Kind == kind {
		return []outline.RemoteNode{n}
	}
	return slices.DeleteFunc(outline.ListRemoteNodes(conf), func(n outline.RemoteNode) bool {
		return n.Kind != kind || n.Resource != word && !strings.EqualFold(n.Address, word)
	})
}

// RemoveRemoteNode stops what runs on a remote or guest node, and removes the node.
func RemoveRemoteNode(ctx context.Context, s *session.Session, n outline.RemoteNode) error {
	switch n.Kind {
	case outline.KindRemote:
		return remove(ctx, s, []string{n.Resource}, false)
	case outline.KindBundle:
		return session.Fail(api.CodeUsage,
			"cannot remove %s: it is a replica of the bundle %s; lower the number with: "+
				"hcs resource bundle update %[2]s container replicas=N", n.Name, n.Resource)
	}
	unmake := func(conf *cibxml.Element) (*cibxml.Element, error) { return edit.UnmakeGuest(conf, n) }
	var e *session.Edited
	err := removal.WhileDrained(ctx, s, n.Name, func() (err error) {
		e, err = s.Change(ctx, "Removed guest node "+n.Name+". "+n.Resource+" is an ordinary resource now.", unmake)
		return err
	})
	if e == nil {
		return err
	}
	for _, l := range edit.LocationsOn(e.After.Child("configuration"), n.Name) {
		s.Warn("the constraint %s still names %s; remove it with: hcs constraint delete %[1]s", l.ID(), n.Name)
	}
	removal.PurgeNodes(ctx, s, e)
	return err
}
