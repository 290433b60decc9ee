package node

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

func attribute(s *session.Session) *cobra.Command {
	transient, only := false, ""
	return verb.New(verb.Verb{
		Use: "attribute [NODE] [NAME=VALUE]...", Short: "Show or set attributes of nodes", Min: 0, Max: -1, Complete: complete.First(complete.Nodes(s)),
		Long: `Rules can refer to node attributes; see hcs constraint location. An empty value (NAME=) removes an
attribute. With --transient the value is removed when the node leaves the cluster.`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&transient, "transient", false, "until the node leaves the cluster")
			f.StringVar(&only, "name", "", "show only the attribute of this `name`")
			verb.Accept(f, "force")
		},
		Run: func(ctx context.Context, args []string) error {
			if len(args) < 2 {
				return showAttributes(ctx, s, args, only)
			}
			pairs, err := verb.Pairs(args[1:])
			if err != nil {
				return err
			}
			if transient {
				return setTransient(ctx, s, args[0], pairs)
			}
			_, err = s.Change(ctx, "Changed node "+args[0]+".", s.Effective(func(conf *cibxml.Element) (*cibxml.Element, error) {
				return edit.SetNode(conf, args[0], false, pairs)
			}))
			return err
		},
	})
}

func setTransient(ctx context.Context, s *session.Session, node string, pairs []build.Pair) error {
	if s.CIBFile != "" {
		return session.Fail(api.CodeUsage, "transient attributes are not part of a CIB file; omit --cib")
	}
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	node = edit.NodeName(doc.Child("configuration"), node)
	if state.Read(doc, s.Now()).Node(node) == nil {
		_, err := edit.Node(doc.Child("configuration"), node)
		return err
	}
	crm := s.CRM()
	defer crm.Close()
	for _, p := range pairs {
		u := api.AttrUpdate{Op: "update", Name: p.Name, Node: node, Value: p.Value, Dampen: -1}
		if p.Value == "" {
			u.Op = "delete"
		}
		if err := crm.Call(ctx, http.MethodPost, api.PathAttrs, u, nil); err != nil {
			return err
		}
	}
	s.Say("Changed node %s until it leaves the cluster.", node)
	if s.JSON {
		return s.PrintJSON(map[string]string{"node": node})
	}
	return nil
}

// forget removes a transient attribute from nodes, from all when none is named. crm_standby and others set the modes
// of nodes until the next boot.
func forget(ctx context.Context, s *session.Session, nodes []string, name string) error {
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	crm := s.CRM()
	defer crm.Close()
	for n := range doc.Child("status").Tags("node_state") {
		node := n.Get("uname")
		if _, set := cib.Value(n.Child("transient_attributes"), "instance_attributes", name); !set || len(nodes) > 0 && !slices.Contains(nodes, node) {
			continue
		}
		if err := crm.Call(ctx, http.MethodPost, api.PathAttrs, api.AttrUpdate{Op: "delete", Name: name, Node: node, Dampen: -1}, nil); err != nil {
			return err
		}
		s.Say("Node %s also had %s as a transient attribute; it was removed too.", node, name)
	}
	return nil
}

func showAttributes(ctx context.Context, s *session.Session, nodes []string, only string) error {
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	st := state.Read(doc, s.Now())
	all := map[string]map[string]string{}
	for i, n := range nodes {
		nodes[i] = edit.NodeName(doc.Child("configuration"), n)
	}
	for _, n := range st.Nodes {
		if len(nodes) == 0 || n.Name == nodes[0] {
			all[n.Name] = maps.Clone(n.Attributes)
			maps.DeleteFunc(all[n.Name], func(name, _ string) bool { return only != "" && name != only })
		}
	}
	if len(all) == 0 && len(nodes) > 0 {
		_, err := edit.Node(doc.Child("configuration"), nodes[0])
		return err
	}
	if s.JSON {
		return s.PrintJSON(all)
	}
	t := render.NewTable(s, "node", "attribute", "value", "kept")
	for _, node := range slices.Sorted(maps.Keys(all)) {
		n, _ := edit.Node(doc.Child("configuration"), node) // remote nodes may have no entry
		for _, name := range slices.Sorted(maps.Keys(all[node])) {
			kept := "until the node leaves"
			if _, permanent := cib.Value(n, "instance_attributes", name); permanent {
				kept = "permanent"
			}
			t.Row(render.C(node), render.C(name), render.C(all[node][name]), render.T(render.Quiet, kept))
		}
	}
	if t.Empty() {
		s.Say("There are no attributes.")
		return nil
	}
	t.Write(s.Out)
	return nil
}
