package acl

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/xpath"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// scope explains permissions.
const scope = `A permission applies to the CIB elements that an XPath matches, or to the element with an id, and to
all their children. The more specific permission wins; among equally specific ones, deny overrides write, and write
overrides read.`

// wanted is a permission as it is written: read xpath //nodes.
type wanted struct {
	kind string
	on   build.Pair
}

func readPermissions(words []string) ([]wanted, error) {
	var list []wanted
	for rest := words; len(rest) > 0; rest = rest[3:] {
		if !slices.Contains([]string{"read", "write", "deny"}, rest[0]) {
			return nil, session.Fail(api.CodeUsage, "a permission begins with read, write or deny, not %q", rest[0])
		}
		if len(rest) < 3 || rest[1] != "xpath" && rest[1] != "id" {
			return nil, session.Fail(api.CodeUsage, "%s must be followed by xpath XPATH or id ID", rest[0])
		}
		w := wanted{rest[0], build.Pair{Name: "reference", Value: rest[2]}}
		if rest[1] == "xpath" {
			w.on.Name = "xpath"
			if _, err := xpath.Compile(rest[2]); err != nil {
				return nil, session.Fail(api.CodeUsage, "%v", err)
			}
		}
		list = append(list, w)
	}
	return list, nil
}

func makePermissions(conf *cibxml.Element, role string, list []wanted) ([]*cibxml.Element, error) {
	ids := build.NewIDs(conf)
	var made []*cibxml.Element
	for _, w := range list {
		if w.on.Name == "reference" && !ids.Used(w.on.Value) {
			return nil, session.Fail(api.CodeNoSuchObject, "nothing in the configuration has the id %q", w.on.Value)
		}
		made = append(made, build.Permission(ids, role, w.kind, []build.Pair{w.on}))
	}
	return made, nil
}

func completePermission(s *session.Session) complete.Words {
	return func(ctx context.Context, args []string) []string {
		switch last := args[len(args)-1]; {
		case slices.Contains([]string{"read", "write", "deny"}, last):
			return []string{"xpath", "id"}
		case last == "id":
			return complete.Resources(s)(ctx, args)
		case last == "xpath":
			return []string{"/cib", "//nodes", "//resources", "//constraints", "//status"}
		}
		return []string{"read", "write", "deny"}
	}
}

func permission(s *session.Session) *cobra.Command {
	add := verb.New(verb.Verb{
		Use: "add ROLE read|write|deny xpath XPATH|id ID ...", Short: "Add permissions to a role", Min: 4, Max: -1, Long: scope,
		Complete: complete.Each(names(s, "acl_role"), completePermission(s)),
		Run: func(ctx context.Context, args []string) error {
			wanted, err := readPermissions(args[1:])
			if err != nil {
				return err
			}
			_, err = s.Change(ctx, "Changed the role "+args[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				e, err := edit.Element(conf, "acls", args[0], "acl_role")
				if err != nil {
					return nil, err
				}
				made, err := makePermissions(conf, args[0], wanted)
				if err != nil {
					return nil, err
				}
				return edit.Replace(conf, e, e.WithChildren(slices.Concat(e.Children, made))), nil
			})
			return err
		},
	})
	remove := verb.New(verb.Verb{
		Use: "delete ID", Aliases: []string{"remove"}, Short: "Remove a permission from its role", Min: 1, Max: 1, Complete: complete.First(permissionIDs(s)),
		Long: "hcs acl config shows the ids.",
		Run: func(ctx context.Context, args []string) error {
			_, err := s.Change(ctx, "Removed the permission "+args[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				list, ids := permissions(conf)
				if i := slices.Index(ids, args[0]); i >= 0 {
					return edit.Replace(conf, list[i], nil), nil
				}
				return nil, edit.Missing("permission", args[0], ids)
			})
			return err
		},
	})
	return verb.Noun("permission", "Change what roles may do", "", add, remove)
}

// permissions are those of all roles, and their ids.
func permissions(conf *cibxml.Element) (list []*cibxml.Element, ids []string) {
	for r := range conf.Child("acls").Tags("acl_role") {
		for p := range r.Tags("acl_permission") {
			list, ids = append(list, p), append(ids, p.ID())
		}
	}
	return list, ids
}

func permissionIDs(s *session.Session) complete.Words {
	return complete.Found(s, func(conf *cibxml.Element) []string { _, ids := permissions(conf); return ids })
}
