package pcs

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// redundant are options of pcs that ask for what a command of hcs does anyway, by command. hcs lists expired
// constraints and rules, always removes the constraint of a move, and has no pcsd to wait for.
var redundant = map[string][]string{
	"constraint":                 {"all"},
	"constraint list":            {"all"},
	"constraint location":        {"all"},
	"constraint location config": {"all"},
	"constraint rule add":        {"force"},
	"resource move":              {"autodelete"},
	"resource clone":             {"future"},
	"resource promotable":        {"future"},
	"resource refresh":           {"force"},
	"resource defaults":          {"all", "no-expire-check"},
	"resource op defaults":       {"all", "no-expire-check"},
	"stonith refresh":            {"force"},
}

// acceptRedundant adds the redundant options that a command does not have itself.
func acceptRedundant(root *cobra.Command) {
	root.PersistentFlags().String("request-timeout", "", "accepted for pcs compatibility; has no effect")
	root.PersistentFlags().Lookup("request-timeout").Hidden = true
	for words, names := range redundant {
		c, _, _ := root.Find(strings.Fields(words)) // a test looks for them
		for _, name := range names {
			if c.Flags().Lookup(name) == nil {
				verb.Accept(c.Flags(), name)
			}
		}
	}
}
