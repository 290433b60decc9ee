package acl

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
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

func roles(s *session.Session) *cobra.Command {
	return verb.Noun("role", "Define roles and assign them to users and groups", "", createRole(s), removeRole(s),
		assign(s, "assign ROLE [to] [user|group] NAME", "Assign a role to a user or group", "to", give),
		assign(s, "unassign ROLE [from] [user|group] NAME", "Unassign a role from a user or group", "from", take))
}

func createRole(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "create ROLE [description=TEXT] [read|write|deny xpath XPATH|id ID]...", Short: "Create a role",
		Min: 1, Max: -1,
		Complete: complete.Each(complete.Fixed(), completePermission(s)), Long: scope,
		Examples: `  hcs acl role create operator description="may read everything and change resources" read xpath /cib write xpath //resources
  hcs acl user create anna operator`,
		Run: func(ctx context.Context, args []string) error {
			words, description := args[1:], ""
			if len(words) > 0 {
				if text, ok := strings.CutPrefix(words[0], "description="); ok {
					description, words = text, words[1:]
				}
			}
			wanted, err := readPermissions(words)
			if err != nil {
				return err
			}
			_, err = s.Change(ctx, "Created the role "+args[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				if err := edit.FreeID(conf, args[0]); err != nil {
					return nil, err
				}
				made, err := makePermissions(conf, args[0], wanted)
				if err != nil {
					return nil, err
				}
				return edit.Append(conf, "acls", build.Role(args[0], description, made...)), nil
			})
			return err
		},
	})
}

func removeRole(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "delete ROLE", Aliases: []string{"remove"}, Short: "Remove a role and all its assignments",
		Min: 1, Max: 1, Complete: complete.First(names(s, "acl_role")),
		Long:  "Users and groups that have no other role are removed too.",
		Flags: func(f *pflag.FlagSet) { verb.Accept(f, "autodelete") },
		Run: func(ctx context.Context, args []string) error {
			_, err := s.Change(ctx, "Removed the role "+args[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				e, err := edit.Element(conf, "acls", args[0], "acl_role")
				if err != nil {
					return nil, err
				}
				conf = edit.Replace(conf, e, nil)
				for who := range conf.Child("acls").Tags("acl_target", "acl_group") {
					left := without(who, args[0])
					if left != who && len(rolesOf(left)) == 0 {
						left = nil
					}
					conf = edit.Replace(conf, who, left)
				}
				return conf, nil
			})
			return err
		},
	})
}

// rolesOf are the roles that a user or group has.
func rolesOf(who *cibxml.Element) []string {
	list := []string{}
	for r := range who.Tags("role") {
		list = append(list, r.ID())
	}
	return list
}

// without takes a role from a user or group.
func without(who *cibxml.Element, role string) *cibxml.Element {
	for r := range who.Tags("role") {
		if r.ID() == role {
			return who.WithChild(r, nil)
		}
	}
	return who
}

func give(who *cibxml.Element, role string) (*cibxml.Element, error) {
	if slices.Contains(rolesOf(who), role) {
		return nil, session.Fail(api.CodeExists, "%s already has the role %s", who.ID(), role)
	}
	return who.WithChild(nil, cibxml.New("role", "id", role)), nil
}

func take(who *cibxml.Element, role string) (*cibxml.Element, error) {
	if left := without(who, role); left != who {
		return left, nil
	}
	return nil, session.Fail(api.CodeNoSuchObject, "%s does not have the role %s", who.ID(), role)
}

// assign makes a command that changes the roles of a user or group. filler is a word that may stand before it.
func assign(s *session.Session, use, short, filler string, change func(who *cibxml.Element, role string) (*cibxml.Element, error)) *cobra.Command {
	return verb.New(verb.Verb{
		Use: use, Short: short, Min: 2, Max: 4, Complete: complete.Each(names(s, "acl_role"), names(s, "acl_target", "acl_group")),
		Long: "If a user and a group have the same name, the user is meant unless you put \"group\" before the name.",
		Run: func(ctx context.Context, args []string) error {
			words, tags := args[1:], []string{user.tag, group.tag}
			if words[0] == filler {
				words = words[1:]
			}
			if len(words) == 2 {
				switch words[0] {
				case user.name:
					tags = []string{user.tag}
				case group.name:
					tags = []string{group.tag}
				default:
					return session.Fail(api.CodeUsage, "expected \"user\" or \"group\" before the name, not %q",
						words[0])
				}
				words = words[1:]
			}
			if len(words) != 1 {
				return session.Fail(api.CodeUsage, "usage: hcs acl role %s", use)
			}
			_, err := s.Change(ctx, "Changed the roles of "+words[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				if _, err := edit.Element(conf, "acls", args[0], "acl_role"); err != nil {
					return nil, err
				}
				who, err := find(conf, words[0], tags)
				if err != nil {
					return nil, err
				}
				changed, err := change(who, args[0])
				if err != nil {
					return nil, err
				}
				return edit.Replace(conf, who, changed), nil
			})
			return err
		},
	})
}

// find finds a user or group; the first tag wins.
func find(conf *cibxml.Element, name string, tags []string) (who *cibxml.Element, err error) {
	for _, tag := range tags {
		if who, err = edit.Element(conf, "acls", name, tag); err == nil {
			return who, nil
		}
	}
	if len(tags) > 1 {
		return nil, session.Fail(api.CodeNoSuchObject,
			"there is no user or group %q; create it with: hcs acl user create %s ROLE", name, name)
	}
	return nil, err
}
