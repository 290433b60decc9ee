// Package verb builds the commands of hcs, with their usage, help and completion.
package verb

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// Verb describes a command.
type Verb struct {
	// Use is the command's name with its operands: move RESOURCE [NODE].
	Use string
	// Aliases are other names that administrators know from pcs.
	Aliases []string
	Short   string
	Long    string
	// Examples are command lines with a remark above each.
	Examples string
	// Min and Max bound the number of operands; Max -1 does not.
	Min, Max int
	Run      func(ctx context.Context, args []string) error
	Flags    func(f *pflag.FlagSet)
	// Complete suggests words for the next operand; args are those before it.
	Complete func(ctx context.Context, args []string) []string
	// Named are options that may stand among the operands as NAME=VALUE, where pcs has them.
	Named []string
}

// New makes a command that does something.
func New(v Verb) *cobra.Command {
	c := &cobra.Command{Use: v.Use, Aliases: v.Aliases, Short: v.Short, Long: long(v.Short, v.Long), Example: v.Examples,
		DisableFlagsInUseLine: true, ValidArgsFunction: completion(v.Complete),
		Args: func(cmd *cobra.Command, args []string) error { return count(cmd, v, v.operands(args)) },
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, w := range args {
				if name, value, _ := strings.Cut(w, "="); v.named(w) {
					if err := cmd.Flags().Set(name, value); err != nil {
						return session.Fail(api.CodeUsage, "%s: %v", cmd.CommandPath(), err)
					}
				}
			}
			if err := filled(cmd, args); err != nil {
				return err
			}
			return v.Run(cmd.Context(), v.operands(args))
		}}
	if v.Flags != nil {
		v.Flags(c.Flags())
	}
	return c
}

// named reports whether a word is one of the options that may stand among the operands.
func (v *Verb) named(word string) bool {
	name, _, pair := strings.Cut(word, "=")
	return pair && slices.Contains(v.Named, name)
}

// operands are the words without those options.
func (v *Verb) operands(words []string) []string {
	list := slices.DeleteFunc(slices.Clone(words), v.named)
	for i, w := range list {
		list[i] = strings.TrimPrefix(w, shield)
	}
	return list
}

// shield stands before operands that look like options but are negative scores: -100, -INFINITY.
const shield = "\x00"

// Shield protects negative scores on a command line from being read as options.
func Shield(args []string) []string {
	list := slices.Clone(args)
	for i, a := range list {
		if rest, ok := strings.CutPrefix(a, "-"); ok && rest != "" && (slices.Contains([]string{"INFINITY", "INF"}, strings.ToUpper(rest)) || strings.Trim(rest, "0123456789") == "") {
			list[i] = shield + a
		}
	}
	return list
}

// Noun makes a command that only has commands below it.
func Noun(use, short, more string, below ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Long: long(short, more), DisableFlagsInUseLine: true, SuggestionsMinimumDistance: 2,
		Args: Unknown,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() }}
	c.AddCommand(below...)
	return c
}

// Default lets a noun without further words do what one of its commands does without operands.
func Default(noun *cobra.Command, name string) *cobra.Command {
	for _, c := range noun.Commands() {
		if c.Name() == name {
			noun.Long += "\n\nWithout a subcommand it runs " + name + "."
			noun.Flags().AddFlagSet(c.Flags())
			noun.RunE = c.RunE
		}
	}
	return noun
}

func long(short, more string) string {
	text := short + "."
	if more != "" {
		text += "\n\n" + strings.TrimSpace(more)
	}
	return text
}

// count checks the number of operands.
func count(cmd *cobra.Command, v Verb, args []string) error {
	switch {
	case len(args) < v.Min:
		operands := strings.Fields(v.Use)[1:]
		missing := "an operand"
		if len(args) < len(operands) {
			missing = strings.NewReplacer("[", "", "]", "").Replace(operands[len(args)])
		}
		return session.Fail(api.CodeUsage, "%s: %s is missing; usage: %s %s", cmd.CommandPath(), missing, cmd.CommandPath(), strings.Join(operands, " "))
	case v.Max >= 0 && len(args) > v.Max:
		return session.Fail(api.CodeUsage, "%s: %q is one operand too many; usage: %s", cmd.CommandPath(), args[v.Max], cmd.UseLine())
	}
	return nil
}

// Unknown says that there is no such command below a noun.
func Unknown(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	msg := "there is no command \"" + cmd.CommandPath() + " " + args[0] + "\""
	if near := cmd.SuggestionsFor(args[0]); len(near) > 0 {
		if best := slices.Index(near, option.Nearest(args[0], near)); best > 0 {
			near[0], near[best] = near[best], near[0]
		}
		msg += "; did you mean " + strings.Join(near, " or ") + "?"
	}
	return session.Fail(api.CodeUsage, "%s See: %s --help", dotted(msg), cmd.CommandPath())
}

func dotted(msg string) string {
	if strings.HasSuffix(msg, "?") {
		return msg
	}
	return msg + "."
}

func completion(words func(ctx context.Context, args []string) []string) func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	return func(cmd *cobra.Command, args []string, start string) ([]string, cobra.ShellCompDirective) {
		if words == nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		ctx := cmd.Context()
		if ctx == nil {
			ctx = context.Background()
		}
		ctx, cancel := context.WithTimeout(ctx, completionTimeout)
		defer cancel()
		list := words(ctx, args)
		if list == nil {
			return nil, cobra.ShellCompDirectiveDefault // files
		}
		var fit []string
		for _, w := range list {
			if strings.HasPrefix(w, start) {
				fit = append(fit, w)
			}
		}
		return fit, cobra.ShellCompDirectiveNoFileComp
	}
}

// completionTimeout bounds how long a shell waits for suggestions.
const completionTimeout = 3 * time.Second

// defaultWait is how long --wait without a time waits.
const defaultWait = 5 * time.Minute

// Wait gives a command the option --wait.
func Wait(s *session.Session, f *pflag.FlagSet) {
	Span(f, &s.Wait, "wait", "wait at most this `time` until the cluster has carried out the change")
	f.Lookup("wait").NoOptDefVal = defaultWait.String()
}

// Older gives an option of a command the name that it had in older pcs too.
func Older(f *pflag.FlagSet, name, old string) {
	f.AddFlag(&pflag.Flag{Name: old, Value: f.Lookup(name).Value, DefValue: "false", NoOptDefVal: "true", Hidden: true})
}

// Accept gives a command an option that pcs has, for what this command does anyway.
func Accept(f *pflag.FlagSet, name string) {
	f.Bool(name, true, "accepted for pcs compatibility; has no effect")
	f.Lookup(name).Hidden = true
}
