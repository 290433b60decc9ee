// Package tag is the command "tag".
package tag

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
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Command is "tag".
func Command(s *session.Session) *cobra.Command {
	return verb.Default(verb.Noun("tag", "Manage tags: one name for several resources",
		"A tag can replace a resource in constraints, and in hcs resource status, enable, disable, manage and "+
			"unmanage. Otherwise the resources stay independent of each other.",
		config(s), create(s), update(s), remove(s)), "config")
}

// Tag is a tag as JSON.
type Tag struct {
	ID        string   `json:"id"`
	Resources []string `json:"resources"`
}

func config(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "config [TAG]...", Aliases: []string{"list", "show"}, Short: "Show tags and their resources",
		Min: 0, Max: -1,
		Complete: complete.Each(complete.Elements(s, "tags")),
		Run: func(ctx context.Context, ids []string) error {
			doc, err := s.Document(ctx)
			if err != nil {
				return err
			}
			conf := doc.Child("configuration")
			for _, id := range ids {
				if _, err := edit.Element(conf, "tags", id); err != nil {
					return err
				}
			}
			list := []Tag{}
			t := render.NewTable(s, "tag", "resources")
			for e := range conf.Child("tags").Tags("tag") {
				if len(ids) == 0 || slices.Contains(ids, e.ID()) {
					list = append(list, Tag{e.ID(), edit.Tagged(e)})
					t.Row(render.T(render.Strong, e.ID()), render.C(strings.Join(edit.Tagged(e), ", ")))
				}
			}
			switch {
			case s.JSON:
				return s.PrintJSON(list)
			case len(list) == 0:
				s.Say("There are no tags.")
			default:
				t.Write(s.Out)
			}
			return nil
		},
	})
}

func create(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "create TAG ID...", Short: "Create a tag for several resources", Min: 2, Max: -1,
		Complete: complete.Each(complete.Fixed(), complete.Resources(s)), Examples: "  hcs tag create shop web db",
		Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, args []string) error {
			_, err := s.Change(ctx, "The tag "+args[0]+" refers to "+strings.Join(args[1:], ", ")+".",
				func(conf *cibxml.Element) (*cibxml.Element, error) {
					if err := edit.FreeID(conf, args[0]); err != nil {
						return nil, err
					}
					if err := taggable(conf, args[1:]); err != nil {
						return nil, err
					}
					return edit.Append(conf, "tags", build.Tag(args[0], args[1:])), nil
				})
			return err
		},
	})
}

// taggable wants resources, each once.
func taggable(conf *cibxml.Element, ids []string) error {
	for i, id := range ids {
		if _, err := edit.Resource(conf, id); err != nil {
			return err
		}
		if slices.Contains(ids[:i], id) {
			return session.Fail(api.CodeUsage, "%s is given twice", id)
		}
	}
	return nil
}

func remove(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "delete TAG...", Aliases: []string{"remove"}, Short: "Remove tags; the resources stay", Min: 1, Max: -1,
		Complete: complete.Each(complete.Elements(s, "tags")), Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, ids []string) error {
			_, err := s.Change(ctx, "Removed the tag "+strings.Join(ids, ", ")+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				for _, id := range ids {
					if _, err := edit.Element(conf, "tags", id); err != nil {
						return nil, err
					}
					if users := edit.Referring(conf, id); len(users) > 0 {
						return nil, session.Fail(api.CodeUsage, "%s is used in constraints; remove them first: hcs "+
							"constraint delete %s", id, strings.Join(users, " "))
					}
				}
				return edit.RemoveByID(conf, "tags", ids...)
			})
			return err
		},
	})
}
