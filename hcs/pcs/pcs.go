// Package pcs knows the commands of pcs that have another name in hcs. Users who type them get the same result, or are
// told which command to use.
package pcs

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/internal/inspect"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Words adds to hcs what users of pcs type: status xml, cluster verify, hidden commands for the table, and three
// options. -f is --cib; --full asks
// for what is always shown here, and --debug for what pcs does behind the scenes.
func Words(s *session.Session, root *cobra.Command) {
	root.TraverseChildren = true // -f before the command is another one than behind it
	root.Flags().StringVarP(&s.CIBFile, "file", "f", "", "the same as --cib")
	root.Flags().Lookup("file").Hidden = true
	root.PersistentFlags().Bool("full", false, "show everything")
	root.PersistentFlags().Bool("debug", false, "accepted for pcs compatibility; has no effect")
	root.PersistentFlags().Lookup("full").Hidden, root.PersistentFlags().Lookup("debug").Hidden = true, true
	acceptRedundant(root)
	below(root, "status").AddCommand(inspect.StatusXML(s))
	below(root, "cluster").AddCommand(inspect.Verify(s))
	for _, w := range Table {
		names := strings.Fields(w.Pcs)
		at := root
		for _, name := range names[:len(names)-1] {
			at = below(at, name)
		}
		at.AddCommand(w.command(root, names[len(names)-1]))
	}
}

// below is the command of that name below another one; it is made when only pcs has it.
func below(c *cobra.Command, name string) *cobra.Command {
	if sub := child(c, name); sub != nil {
		return sub
	}
	sub := verb.Noun(name, "Commands of pcs that have another name in hcs", "")
	sub.Hidden = true
	sub.RunE = func(cmd *cobra.Command, _ []string) error {
		var words []string
		for _, c := range cmd.Commands() {
			words = append(words, c.Name())
		}
		return session.Fail(api.CodeUsage, "%s exists only for pcs compatibility; its subcommands are: %s",
			cmd.CommandPath(), strings.Join(words, ", "))
	}
	c.AddCommand(sub)
	return sub
}

func (w Word) command(root *cobra.Command, name string) *cobra.Command {
	return &cobra.Command{Use: name, Hidden: true, DisableFlagParsing: true, RunE: func(cmd *cobra.Command, args []string) error {
		if w.Hcs == "" {
			return session.Fail(api.CodeUsage, "%s is a command of pcs. %s", strings.TrimPrefix(cmd.CommandPath(), "hcs "), w.Answer)
		}
		root.SetArgs(Anywhere(root, append(strings.Fields(w.Hcs), args...)))
		return root.ExecuteContext(cmd.Context())
	}}
}
