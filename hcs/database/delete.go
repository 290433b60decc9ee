package database

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/removal"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// Deleted is what delete prints with --json.
type Deleted struct {
	Database   string   `json:"database"`
	Removed    []string `json:"removed"`
	Standalone string   `json:"standalone,omitempty"` // the node whose server works on its own now
}

func remove(s *session.Session) *cobra.Command {
	force := false
	return verb.New(verb.Verb{
		Use: "delete NAME", Short: "Remove a database from the cluster, and keep its data", Min: 1, Max: 1,
		Complete: complete.Each(complete.Found(s, databases)),
		Long: `The servers are stopped, and the database is removed from the cluster with its addresses and constraints.
No data is deleted. The primary becomes a standalone server that you can start by hand. The replicas stay standbys
without a source.`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&force, "force", false,
				"delete it even without a running primary; every server then stays a standby")
		},
		Run: func(ctx context.Context, args []string) error {
			if s.CIBFile != "" {
				return session.Fail(api.CodeUsage, "cannot stop servers in a CIB file; use hcs resource delete")
			}
			x, err := find(ctx, s, args[0])
			if err != nil {
				return err
			}
			if x.primary() == "" && !force {
				return session.Fail(api.CodeError, "cannot turn a server of %s into a standalone primary: no "+
					"primary is running. Start it first, or use --force", x.name)
			}
			if err := s.Confirm("Stop all servers of " + x.name + " and remove it from the cluster?"); err != nil {
				return err
			}
			done, err := x.takeOut(ctx, s)
			if err != nil {
				return err
			}
			if s.JSON {
				return s.PrintJSON(done)
			}
			s.Say("Removed %s.", strings.Join(done.Removed, ", "))
			if done.Standalone != "" {
				s.Say("The server on %s is stopped, and starts as a standalone primary.", done.Standalone)
			}
			return nil
		},
	})
}

func (x *set) takeOut(ctx context.Context, s *session.Session) (Deleted, error) {
	done := Deleted{Database: x.name}
	mark := func(ctx context.Context, value string) (*session.Edited, error) {
		return s.Edit(ctx, func(conf *cibxml.Element) (*cibxml.Element, error) {
			return edit.SetProperties(conf, []build.Pair{{Name: arbitration.ReleasedProperty(x.name), Value: value}}),
				nil
		})
	}
	if x.primary() != "" {
		if _, err := mark(ctx, "true"); err != nil {
			return done, err
		}
	}
	doc, err := s.Document(ctx)
	var next *cibxml.Element
	if err == nil {
		next, _, err = x.without(doc.Child("configuration"))
	}
	if err == nil {
		_, err = removal.Edit(ctx, s, doc, next, func(string) (string, error) {
			if now, err := find(ctx, s, x.name); err == nil && x.primary() != "" {
				if m := now.member(now.record.Primary); m != nil && m.Dead {
					done.Standalone = m.Node
				}
			}
			e, err := s.Edit(ctx, func(conf *cibxml.Element) (next *cibxml.Element, err error) {
				next, done.Removed, err = x.without(conf)
				return next, err
			})
			if err != nil {
				return "", err
			}
			return e.Version, nil
		})
	}
	if err != nil {
		if _, left := mark(context.WithoutCancel(ctx), ""); left != nil {
			s.Warn("cannot unset the property %s: %v", arbitration.ReleasedProperty(x.name), left)
		}
	}
	return done, err
}

// without returns a configuration without the database, its addresses and its properties.
func (x *set) without(conf *cibxml.Element) (next *cibxml.Element, removed []string, err error) {
	next = conf
	for _, id := range []string{x.name + "-ip", x.name + "-read-ip", x.name} {
		follows := slices.ContainsFunc(edit.Referring(conf, id), func(constraint string) bool {
			return slices.Contains(edit.Referring(conf, x.clone()), constraint)
		})
		if id != x.name && !follows {
			continue
		}
		var gone []string
		if next, gone, err = edit.Remove(next, id); err != nil {
			return nil, nil, err
		}
		removed = append(removed, gone...)
	}
	next, also := edit.Settle(conf, next)
	return edit.SetProperties(next, []build.Pair{
		{Name: arbitration.Property(x.name)}, {Name: arbitration.PausedProperty(x.name)},
		{Name: arbitration.HistoryProperty(x.name)}, {Name: arbitration.ReleasedProperty(x.name)},
		{Name: arbitration.ShutdownProperty(x.name)},
	}), append(removed, also...), nil
}
