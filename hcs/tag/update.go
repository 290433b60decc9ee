package tag

import (
	"context"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// move is what becomes of the resources of a tag.
type move struct {
	add, remove   []string
	before, after string
}

func update(s *session.Session) *cobra.Command {
	var m move
	return verb.New(verb.Verb{
		Use: "update TAG [add ID...] [remove ID...]", Short: "Add resources to a tag, or remove them", Min: 3, Max: -1,
		Complete: complete.Each(complete.Elements(s, "tags"), complete.Fixed("add", "remove"), complete.Resources(s)),
		Flags: func(f *pflag.FlagSet) {
			f.StringVar(&m.before, "before", "", "insert the added resources before this `resource` of the tag")
			f.StringVar(&m.after, "after", "", "insert the added resources after this `resource` of the tag")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			for _, sec := range verb.Cut(args[1:], "add", "remove", "delete") {
				switch {
				case sec.Keyword == "" && len(sec.Words) > 0:
					return session.Fail(api.CodeUsage, "expected add or remove after the tag, not %q", sec.Words[0])
				case sec.Keyword == "add":
					m.add = append(m.add, sec.Words...)
				default:
					m.remove = append(m.remove, sec.Words...)
				}
			}
			if (m.before != "" || m.after != "") && len(m.add) == 0 || m.before != "" && m.after != "" {
				return session.Fail(api.CodeUsage, "--before and --after can only be used with add")
			}
			_, err := s.Change(ctx, "Changed the tag "+args[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				e, err := edit.Element(conf, "tags", args[0])
				if err != nil {
					return nil, err
				}
				if err := taggable(conf, m.add); err != nil {
					return nil, err
				}
				ids, err := m.apply(args[0], edit.Tagged(e))
				if err != nil {
					return nil, err
				}
				return edit.Replace(conf, e, build.Tag(args[0], ids)), nil
			})
			return err
		},
	})
}

// apply changes the list of resources. What is added although it is there moves.
func (m move) apply(tag string, ids []string) ([]string, error) {
	for _, id := range m.remove {
		if !slices.Contains(ids, id) {
			return nil, session.Fail(api.CodeNoSuchObject, "tag %s does not contain %s", tag, id)
		}
	}
	gone := func(id string) bool { return slices.Contains(m.add, id) || slices.Contains(m.remove, id) }
	place := m.before + m.after
	if place == "" { // without a place, what is there already stays where it is
		gone = func(id string) bool { return slices.Contains(m.remove, id) }
	}
	left := slices.DeleteFunc(slices.Clone(ids), gone)
	at := len(left)
	if place != "" {
		if at = slices.Index(left, place); at < 0 {
			return nil, session.Fail(api.CodeNoSuchObject,
				"tag %s does not contain %s, or that resource is itself being added", tag, place)
		}
		if m.after != "" {
			at++
		}
	}
	add := slices.DeleteFunc(slices.Clone(m.add), func(id string) bool { return slices.Contains(left, id) })
	if left = slices.Insert(left, at, add...); len(left) == 0 {
		return nil, session.Fail(api.CodeUsage, "tag %s would be empty; remove it: hcs tag delete %s", tag, tag)
	}
	return left, nil
}
