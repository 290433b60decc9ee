// Package collect holds the commands that put resources together: groups and clones.
package collect

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/hcs/agents"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Group is "resource group".
func Group(s *session.Session) *cobra.Command {
	return verb.Noun("group", "Put resources into groups",
		"The members of a group run on one node, start in order, and stop in reverse order.",
		groupList(s), groupAdd(s), groupRemove(s, "delete GROUP [ID]...", "remove"))
}

func groupList(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "list", Short: "List groups with their members", Min: 0, Max: 0,
		Run: func(ctx context.Context, _ []string) error {
			doc, err := s.Configuration(ctx)
			if err != nil {
				return err
			}
			conf, groups := doc.Child("configuration"), map[string][]string{}
			t := render.NewTable(s, "group", "members")
			for _, id := range edit.Resources(conf) {
				if g := edit.Find(conf, id); g.IsTag("group") {
					groups[id] = edit.Members(g)
					t.Text(id, strings.Join(groups[id], ", "))
				}
			}
			return t.Print(groups, "There are no groups.")
		},
	})
}

func groupAdd(s *session.Session) *cobra.Command {
	var at edit.Position
	return verb.New(verb.Verb{
		Use: "add GROUP ID...", Short: "Put resources into a group, in this order", Min: 2, Max: -1, Complete: complete.Each(complete.Resources(s)),
		Long: "The group is created if it does not exist. A resource that is in another group leaves that group. A " +
			"resource that is already in this group is moved only to match the given order, --before or --after.",
		Flags: func(f *pflag.FlagSet) {
			f.StringVar(&at.Before, "before", "", "before this `member` of the group")
			f.StringVar(&at.After, "after", "", "after this `member` of the group")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			if at.Before != "" && at.After != "" {
				return session.Fail(api.CodeUsage, "--before and --after are mutually exclusive")
			}
			said := "Put " + strings.Join(args[1:], ", ") + " into group " + args[0] + "."
			_, err := s.Change(ctx, said, func(conf *cibxml.Element) (*cibxml.Element, error) { return addAll(conf, args[0], args[1:], at) })
			return err
		},
	})
}

// addAll moves resources into a group one after the other. One that is there already and not before those named ahead of it stays where it
// is, unless a place is named.
func addAll(conf *cibxml.Element, group string, ids []string, at edit.Position) (*cibxml.Element, error) {
	last := ""
	for _, id := range ids {
		if id == at.Before || id == at.After {
			return nil, session.Fail(api.CodeUsage, "%s cannot be put before or after itself", id)
		}
		members := edit.Members(edit.Find(conf, group))
		if i := slices.Index(members, id); i >= 0 && (len(members) == 1 || at == (edit.Position{}) && i > slices.Index(members, last)) {
			last = id
			continue
		}
		last = id
		rest, e, gone, err := edit.TakeOut(conf, id)
		if err != nil {
			return nil, err
		}
		if len(gone) > 1 { // more than the group
			return nil, session.Fail(api.CodeUsage, "%s is the last member of %s; removing that group would also "+
				"remove: %s. Ungroup it first: hcs resource ungroup %s",
				id, gone[0], strings.Join(gone[1:], ", "), edit.Parent(conf, id).ID())
		}
		if conf, err = edit.Place(rest, group, e, at); err != nil {
			return nil, err
		}
		if at.Before != "" {
			at = edit.Position{After: id}
		} else if at.After != "" {
			at.After = id
		}
	}
	return conf, nil
}

func groupRemove(s *session.Session, use string, also ...string) *cobra.Command {
	return verb.New(verb.Verb{
		Use: use, Aliases: also, Short: "Remove resources from a group",
		Min: 1, Max: -1, Complete: complete.Each(complete.Resources(s)),
		Long: `Without further operands all members leave the group, and the group is removed. Constraints that
name an empty group are removed too. Members of a disabled or unmanaged group stay disabled or unmanaged.`,
		Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, args []string) error {
			doc, err := s.Configuration(ctx)
			if err != nil {
				return err
			}
			_, gone, err := takeAll(doc.Child("configuration"), args[0], args[1:])
			if err != nil {
				return err
			}
			said := "Changed group " + args[0] + "."
			if len(gone) > 0 {
				said = "Removed " + strings.Join(gone, ", ") + "."
			}
			_, err = s.Change(ctx, said, func(conf *cibxml.Element) (*cibxml.Element, error) {
				next, _, err := takeAll(conf, args[0], args[1:])
				return next, err
			})
			return err
		},
	})
}

// takeAll takes resources out of a group, without ids all of them. What goes with an empty group is returned too.
func takeAll(conf *cibxml.Element, group string, ids []string) (next *cibxml.Element, gone []string, err error) {
	g, err := edit.Resource(conf, group)
	if err != nil {
		return nil, nil, err
	}
	if g.Name != "group" {
		return nil, nil, session.Fail(api.CodeUsage, "%s is a %s, not a group", group, g.Name)
	}
	if len(ids) == 0 {
		ids = edit.Members(g)
	}
	for _, id := range ids {
		if p := edit.Parent(conf, id); p == nil || p.ID() != group {
			return nil, nil, session.Fail(api.CodeNoSuchObject, "%s is not in group %s", id, group)
		}
		rest, e, more, err := edit.TakeOut(conf, id)
		if err != nil {
			return nil, nil, err
		}
		conf, gone = edit.Append(rest, "resources", edit.Restrained(conf, e)), append(gone, more...)
	}
	return conf, gone, nil
}

// Ungroup is "resource ungroup".
func Ungroup(s *session.Session) *cobra.Command { return groupRemove(s, "ungroup GROUP [ID]...") }

// Clone is "resource clone" and "resource promotable".
func Clone(s *session.Session, promotable bool) *cobra.Command {
	name, short := "clone", "Run a resource or a group on several nodes"
	if promotable {
		name, short = "promotable", "Run a resource or a group on several nodes, some of them promoted"
	}
	return verb.New(verb.Verb{
		Use: name + " ID [CLONE] [NAME=VALUE]...", Short: short, Min: 1, Max: -1,
		Long: "CLONE is the id of the clone, ID-clone by default. The settings are meta attributes of the " +
			"clone, such as clone-max and interleave.\nConstraints that name the resource are changed to name the " +
			"clone.",
		Complete: complete.Each(complete.Resources(s), complete.Fixed(verb.Names(option.Clone)...)),
		Flags: func(f *pflag.FlagSet) {
			verb.Accept(f, "force") // what speaks against it is a warning
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			id, words := "", args[1:]
			if len(words) > 0 && words[0] != "meta" && !strings.Contains(words[0], "=") {
				id, words = words[0], words[1:]
			}
			// pcs allows the word meta anywhere here.
			meta, err := verb.Pairs(slices.DeleteFunc(slices.Clone(words), func(w string) bool { return w == "meta" }))
			if err != nil {
				return err
			}
			if err := verb.Check("meta attribute", option.Clone, meta); err != nil {
				return err
			}
			meta = verb.Given(meta)
			if promotable && build.Get(meta, "promotable") == "" {
				meta = append(meta, build.Pair{Name: "promotable", Value: "true"})
			}
			e, err := s.Change(ctx, "Cloned "+args[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				if promotable && edit.Find(conf, args[0]) == nil && edit.Find(conf, id) != nil { // as pcs 0.9 had them: master CLONE ID
					args[0], id = id, args[0]
				}
				return edit.Clone(conf, args[0], id, meta)
			})
			if e != nil {
				if why := agents.New(ctx, s.Getenv).Unfit(edit.Find(e.After.Child("configuration"), args[0]), meta); why != "" {
					s.Warn("%s", why)
				}
			}
			return err
		},
	})
}

// Unclone is "resource unclone".
func Unclone(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "unclone ID", Short: "Turn a clone back into a single resource or group", Min: 1, Max: 1, Complete: complete.First(complete.Resources(s)),
		Long: "ID is the clone or the resource in it. Constraints that name the clone are changed to name the " +
			"resource. The resource of a disabled or unmanaged clone stays disabled or unmanaged.",
		Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, args []string) error {
			doc, err := s.Configuration(ctx)
			if err != nil {
				return err
			}
			inner := args[0]
			if c := edit.Find(doc.Child("configuration"), inner); c != nil && c.Name != "group" {
				for e := range c.Tags("primitive", "group") {
					inner = e.ID()
				}
			}
			_, err = s.Change(ctx, "Uncloned "+inner+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				return edit.Unclone(conf, args[0])
			})
			return err
		},
	})
}
