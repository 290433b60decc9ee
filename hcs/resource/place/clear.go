package place

import (
	"context"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/merge"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Clear is "resource clear".
func Clear(s *session.Session) *cobra.Command {
	expired := false
	return verb.New(verb.Verb{
		Use: "clear ID [NODE]", Short: "Remove the constraints that hcs resource move and ban left behind", Min: 1, Max: 2,
		Complete: complete.Each(complete.Resources(s), complete.Nodes(s)),
		Long:     "With NODE, only the constraints for that node.",
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&expired, "expired", false, "only constraints that have expired")
			verb.Accept(f, "promoted") // bans from being promoted go in any case
			verb.Accept(f, "master")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			node := ""
			if len(args) == 2 {
				node = args[1]
			}
			e, err := s.Change(ctx, "Cleared "+args[0]+": it may run wherever its other constraints allow it.", func(conf *cibxml.Element) (*cibxml.Element, error) {
				if _, err := edit.Resource(conf, args[0]); err != nil {
					return nil, err
				}
				next := clear(s, conf, args[0], node, expired)
				if _, err := edit.Node(conf, node); node != "" && err != nil && next == conf { // a node that has been removed may have left some
					return nil, err
				}
				return next, nil
			})
			if err != nil {
				return err
			}
			conf := e.After.Child("configuration")
			for p := edit.Parent(conf, args[0]); p != nil; p = edit.Parent(conf, p.ID()) {
				if clear(s, conf, p.ID(), node, expired) != conf {
					s.Warn("%s is in the %s %s, which has such constraints: hcs resource clear %s", args[0], p.Name, p.ID(), p.ID())
				}
			}
			edit.Find(conf, args[0]).Walk(func(m *cibxml.Element) bool {
				if m.ID() != args[0] && slices.Contains(edit.ResourceTags, m.Name) && clear(s, conf, m.ID(), node, expired) != conf {
					s.Warn("%s in %s has such constraints: hcs resource clear %s", m.ID(), args[0], m.ID())
				}
				return true
			})
			return nil
		},
	})
}

// clear removes the temporary constraints of a resource.
func clear(s *session.Session, conf *cibxml.Element, id, node string, expired bool) *cibxml.Element {
	node = edit.NodeName(conf, node)
	for e := range conf.Child("constraints").Tags("rsc_location") {
		if !merge.Temporary(e) || e.Get("rsc") != id {
			continue
		}
		on := e.Get("node")
		for x := range e.Child("rule").Tags() {
			if x.Get("attribute") == "#uname" {
				on = x.Get("value")
			}
		}
		if node != "" && on != node || expired && !state.Over(e, s.Now()) {
			continue
		}
		conf = edit.Replace(conf, e, nil)
	}
	return conf
}
