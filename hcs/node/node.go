// Package node is the command "node".
package node

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/resource/define"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/show"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/status"
	"github.com/holdfast-ha/holdfast/hcs/utilization"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Command is "node", with other commands that belong there.
func Command(s *session.Session, others ...*cobra.Command) *cobra.Command {
	return verb.Noun("node", "Show nodes and take them out of service", "", append([]*cobra.Command{
		list(s),
		mode(s, "standby", "Move all resources off nodes", "The node stays a member, but runs no resources. hcs node unstandby reverses this.", "standby", "on", "is in standby"),
		mode(s, "unstandby", "Let nodes run resources again", "", "standby", "", "can run resources again"),
		mode(s, "maintenance", "Stop managing the resources on nodes",
			`Nothing is started, stopped or monitored there until hcs node unmaintenance. The node is still fenced when it is lost, and its resources may
be started elsewhere then.`, "maintenance", "on", "is in maintenance"),
		mode(s, "unmaintenance", "Manage the resources on nodes again", "", "maintenance", "", "is out of maintenance"),
		attribute(s), utilization.OfNodes(s), remove(s)}, append(define.RemoteNodeCommands(s), others...)...)...)
}

func list(s *session.Session) *cobra.Command {
	var every time.Duration
	return verb.New(verb.Verb{
		Use: "list", Short: "Show the nodes and what runs on them", Min: 0, Max: 0,
		Flags: func(f *pflag.FlagSet) { status.Watch(f, &every) },
		Run: func(ctx context.Context, _ []string) error {
			return status.Repeat(ctx, s, every, func(s *session.Session) error {
				doc, err := s.Document(ctx)
				if err != nil {
					return err
				}
				st := state.Read(doc, s.Now())
				if s.JSON {
					return s.PrintJSON(st.Nodes)
				}
				show.Nodes(s, st, nil)
				return nil
			})
		},
	})
}

// local is the name of this node.
func local(ctx context.Context, s *session.Session) (string, error) {
	crm := s.CRM()
	defer crm.Close()
	var st api.CRMStatus
	if err := crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &st); err != nil {
		return "", err
	}
	return st.Node, nil
}

// mode makes a command that sets an attribute of nodes; an empty value removes it.
func mode(s *session.Session, name, short, more, attr, value, said string) *cobra.Command {
	all := false
	return verb.New(verb.Verb{
		Use: name + " [NODE]...", Short: short, Min: 0, Max: -1, Complete: complete.Each(complete.Nodes(s)),
		Long: strings.TrimSpace("Without NODE the command acts on this node. " + more),
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&all, "all", false, "every node")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			if all && len(args) > 0 {
				return session.Fail(api.CodeUsage, "--all and node names are mutually exclusive")
			}
			nodes := slices.Clone(args)
			if len(nodes) == 0 && !all {
				me, err := local(ctx, s)
				if err != nil {
					return err
				}
				nodes = []string{me}
			}
			doc, err := s.Configuration(ctx)
			if err != nil {
				return err
			}
			for i, n := range nodes {
				nodes[i] = edit.NodeName(doc.Child("configuration"), n)
			}
			if value == "" && s.CIBFile == "" {
				if err := forget(ctx, s, nodes, attr); err != nil {
					return err
				}
			}
			who := strings.Join(nodes, ", ")
			if all {
				who = "Every node"
			}
			if len(nodes) > 1 {
				said = "each " + said
			}
			_, err = s.Change(ctx, who+" "+said+".", s.Effective(func(conf *cibxml.Element) (*cibxml.Element, error) {
				names := nodes
				if all {
					names = edit.AllNodes(conf)
				}
				for _, n := range names {
					next, err := edit.SetNode(conf, n, false, []build.Pair{{Name: attr, Value: value}})
					if err != nil {
						return nil, err
					}
					conf = next
				}
				return conf, nil
			}))
			if err != nil || attr != "standby" || value == "" || s.Wait == 0 || s.CIBFile != "" {
				return err
			}
			return emptied(ctx, s, nodes)
		},
	})
}

// emptied reports what still runs on nodes in standby: somebody may be about to switch them off. Without names every node
// is looked at.
func emptied(ctx context.Context, s *session.Session, nodes []string) error {
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	d, err := state.Diagnose(doc, s.Now())
	if err != nil {
		return err
	}
	var left, lost []string
	for _, n := range state.Read(doc, s.Now()).Nodes {
		if n.Unclean && !n.Online && (len(nodes) == 0 || slices.Contains(nodes, n.Name)) {
			lost = append(lost, n.Name)
			left = append(left, n.Name+" is lost and has not been fenced: its resources may still be running")
		}
	}
	for _, c := range d.Conditions {
		for _, n := range c.On {
			if !slices.Contains(lost, n) && (len(nodes) == 0 || slices.Contains(nodes, n)) {
				left = append(left,
					c.Resource+" still runs on "+n+": "+cmp.Or(c.Why, "hcs explain "+c.Resource))
			}
		}
	}
	if len(left) > 0 {
		return session.Fail(api.CodeError, "some resources have not moved away:\n%s", strings.Join(left, "\n"))
	}
	return nil
}
