// Package resource is the command "resource".
package resource

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/hcs/constraint"
	"github.com/holdfast-ha/holdfast/hcs/internal/inspect"
	"github.com/holdfast-ha/holdfast/hcs/resource/collect"
	"github.com/holdfast-ha/holdfast/hcs/resource/define"
	"github.com/holdfast-ha/holdfast/hcs/resource/operate"
	"github.com/holdfast-ha/holdfast/hcs/resource/place"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/utilization"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Command is "resource".
func Command(s *session.Session) *cobra.Command {
	c := verb.Default(verb.Noun("resource", "Create, change, move and show resources", "",
		operate.Status(s), define.Config(s, false), define.List(s, false), define.Describe(s, false),
		define.Create(s, false), define.Update(s, false), define.Meta(s, false), utilization.OfResources(s), define.Delete(s, false),
		define.Bundle(s), define.Op(s), define.Defaults(s, "rsc_defaults"),
		collect.Group(s), collect.Ungroup(s), collect.Clone(s, false), collect.Clone(s, true), collect.Unclone(s), constraint.Relations(s),
		place.Move(s), place.Ban(s), place.Clear(s), place.Relocate(s), inspect.Standards(s), inspect.Providers(s),
		operate.Enable(s), operate.Disable(s), operate.Manage(s), operate.Unmanage(s), operate.Restart(s),
		operate.Cleanup(s, false), operate.Cleanup(s, true), operate.FailCount(s)), "status")
	c.AddCommand(inspect.Debug(s)...)
	return c
}
