// Package acl is the command "acl".
package acl

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Command is "acl".
func Command(s *session.Session) *cobra.Command {
	return verb.Default(verb.Noun("acl", "Control who may read and change which part of the configuration",
		`A role has permissions; system users and groups have roles. root and hacluster may do everything. Other
users must be in the group haclient to reach the cluster at all. While access control is off they may do everything;
while it is on, only what their permissions allow.

Some operations are not part of the CIB, so no permission can name them. A user who may write /cib, and has no deny
permission, may also create join tokens, change the cluster key and the cluster file, fence nodes and confirm
fencing, stop nodes and daemons, set votes, record failures and remove nodes. A user who may read /cib can also see
the fencing history and devices, alarms, vitals and the cluster file. Incidents, hcs explain and metrics show each
user only the resources that the user may read. Everybody can see whether the cluster is running, and its members.

Cleaning up a resource deletes its history from the status section; write permission on the resource's id covers
that too. A transient node attribute is an nvpair in the status section. The attributes shutdown and terminate stop
or fence a node, so they need write permission on /cib.

While crmd is down on a node, corosyncd and fenced use the permissions that it last sent them. If crmd has not run
since the node booted, only root and hacluster may do anything there that needs a permission.`,
		config(s), on(s, "enable", "Turn access control on", "true"), on(s, "disable", "Turn access control off", "false"),
		roles(s), subject(s, user), subject(s, group), permission(s)), "config")
}

func on(s *session.Session, name, short, value string) *cobra.Command {
	return verb.New(verb.Verb{
		Use: name, Short: short, Min: 0, Max: 0, Long: "This sets the property enable-acl.",
		Run: func(ctx context.Context, _ []string) error {
			_, err := s.Change(ctx, "Access control is "+map[string]string{"true": "on", "false": "off"}[value]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				return edit.SetProperties(conf, []build.Pair{{Name: "enable-acl", Value: value}}), nil
			})
			return err
		},
	})
}

// kind is a kind of those who have roles.
type kind struct{ name, tag string }

var (
	user  = kind{"user", "acl_target"}
	group = kind{"group", "acl_group"}
)

// names suggests the names of elements of a section of rules.
func names(s *session.Session, tags ...string) complete.Words {
	return complete.Found(s, func(conf *cibxml.Element) []string {
		var ids []string
		for e := range conf.Child("acls").Tags(tags...) {
			ids = append(ids, e.ID())
		}
		return ids
	})
}

// subject is "acl user" or "acl group".
func subject(s *session.Session, k kind) *cobra.Command {
	create := verb.New(verb.Verb{
		Use: "create " + strings.ToUpper(k.name) + " [ROLE]...", Short: "Assign roles to a system " + k.name,
		Min: 1, Max: -1,
		Complete: complete.Each(complete.Fixed(), names(s, "acl_role")),
		Run: func(ctx context.Context, args []string) error {
			_, err := s.Change(ctx, "Created the "+k.name+" "+args[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				if _, err := edit.Element(conf, "acls", args[0], k.tag); err == nil {
					return nil, session.Fail(api.CodeExists, "the %s %s already exists; assign it a role with: hcs "+
						"acl role assign ROLE %s %s", k.name, args[0], k.name, args[0])
				}
				for i, r := range args[1:] {
					if _, err := edit.Element(conf, "acls", r, "acl_role"); err != nil {
						return nil, err
					}
					if slices.Contains(args[1:i+1], r) {
						return nil, session.Fail(api.CodeUsage, "the role %s is given twice", r)
					}
				}
				return edit.Append(conf, "acls", build.Subject(k.tag, args[0], args[1:])), nil
			})
			return err
		},
	})
	remove := verb.New(verb.Verb{
		Use: "delete " + strings.ToUpper(k.name), Aliases: []string{"remove"}, Short: "Remove all permissions from " +
			"a " + k.name, Min: 1, Max: 1,
		Complete: complete.First(names(s, k.tag)),
		Run: func(ctx context.Context, args []string) error {
			_, err := s.Change(ctx, "Removed the "+k.name+" "+args[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				e, err := edit.Element(conf, "acls", args[0], k.tag)
				if err != nil {
					return nil, err
				}
				return edit.Replace(conf, e, nil), nil
			})
			return err
		},
	})
	return verb.Noun(k.name, "Assign roles to system "+k.name+"s", "", create, remove)
}
