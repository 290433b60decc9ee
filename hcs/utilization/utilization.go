// Package utilization is the command "utilization". It sets the capacity of nodes and how much of it resources need.
package utilization

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// kind is what has a utilization.
type kind struct {
	noun, short string
	names       func(conf *cibxml.Element) []string
	find        func(conf *cibxml.Element, name string) (*cibxml.Element, error)
	set         func(conf *cibxml.Element, name string, pairs []build.Pair) (*cibxml.Element, error)
	complete    complete.Words
}

// OfNodes is "node utilization".
func OfNodes(s *session.Session) *cobra.Command {
	return command(s, kind{noun: "node", short: "Show or set the capacity of nodes", names: edit.AllNodes, find: edit.Node, complete: complete.Nodes(s),
		set: func(conf *cibxml.Element, name string, pairs []build.Pair) (*cibxml.Element, error) {
			return edit.SetNode(conf, name, true, pairs)
		}})
}

// OfResources is "resource utilization".
func OfResources(s *session.Session) *cobra.Command {
	return command(s, kind{noun: "resource", short: "Show or set the capacity that resources need", find: edit.Primitive, complete: complete.Resources(s),
		names: func(conf *cibxml.Element) []string {
			var ids []string
			for _, id := range edit.Resources(conf) {
				if edit.Find(conf, id).IsTag("primitive") {
					ids = append(ids, id)
				}
			}
			return ids
		},
		set: func(conf *cibxml.Element, name string, pairs []build.Pair) (*cibxml.Element, error) {
			e, err := edit.Primitive(conf, name)
			if err != nil {
				return nil, err
			}
			return edit.Replace(conf, e, edit.SetPairs(e, "utilization", name+"-utilization", pairs)), nil
		}})
}

func command(s *session.Session, k kind) *cobra.Command {
	only := ""
	who := strings.ToUpper(k.noun)
	return verb.New(verb.Verb{
		Use: "utilization [" + who + " [NAME=NUMBER]...]", Short: k.short, Min: 0, Max: -1, Complete: complete.First(k.complete),
		Long: "Capacities are used when the property placement-strategy is not default. You choose the units. " +
			"An empty value (NAME=) removes a value.",
		Examples: map[string]string{"node": "  hcs node utilization n1 cpu=8 memory=64000", "resource": "  hcs resource utilization db cpu=4 memory=16000"}[k.noun],
		Flags: func(f *pflag.FlagSet) {
			f.StringVar(&only, "name", "", "show only the value with this `name`")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			if len(args) < 2 {
				return show(ctx, s, k, args, only)
			}
			pairs, err := verb.Numbers(args[1:])
			if err != nil {
				return err
			}
			_, err = s.Change(ctx, "Changed "+k.noun+" "+args[0]+".", s.Effective(func(conf *cibxml.Element) (*cibxml.Element, error) { return k.set(conf, args[0], pairs) }))
			return err
		},
	})
}

func show(ctx context.Context, s *session.Session, k kind, names []string, only string) error {
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	conf := doc.Child("configuration")
	if len(names) == 0 {
		names = k.names(conf)
	}
	all := map[string]map[string]string{}
	t := render.NewTable(s, k.noun, "name", "number")
	for _, name := range names {
		e, err := k.find(conf, name)
		if err != nil {
			return err
		}
		for _, p := range edit.Pairs(e, "utilization") {
			if only != "" && p.Name != only {
				continue
			}
			if all[name] == nil {
				all[name] = map[string]string{}
			}
			all[name][p.Name] = p.Value
			t.Text(name, p.Name, p.Value)
		}
	}
	return t.Print(all, "No utilization is set.")
}
