package verb

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// lenient are the commands for which an empty option says nothing: tools run them on many machines, with every option that they know, or
// it would only narrow down a list.
var lenient = []string{"hcs cluster", "hcs qdevice", "hcs node setup", "hcs node run", "hcs incidents"}

// filled refuses words and options without anything in them, as a variable of the shell leaves them that is not set. A command would go
// on without its file, node or group, and change the cluster, every node or a resource of its own.
func filled(cmd *cobra.Command, words []string) error {
	empty := func(what string) error {
		return session.Fail(api.CodeUsage, "%s: %s is empty; is a shell variable unset?", cmd.CommandPath(), what)
	}
	if at := slices.Index(words, ""); at == 0 {
		return empty("the first operand")
	} else if at > 0 {
		return empty("the operand after " + strings.TrimPrefix(words[at-1], shield))
	}
	var err error
	look := func(f *pflag.Flag) {
		if f.Changed && f.Value.Type() == "string" && f.Value.String() == "" && err == nil {
			err = empty("--" + f.Name)
		}
	}
	cmd.Root().Flags().VisitAll(look)
	if !slices.ContainsFunc(lenient, func(path string) bool { return strings.HasPrefix(cmd.CommandPath()+" ", path+" ") }) {
		cmd.Flags().VisitAll(look)
	}
	return err
}
