// Package tuning has the verbs that change the throttle's settings while the cluster runs.
package tuning

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/export"
	"github.com/holdfast-ha/holdfast/clusterfile/watch"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/internal/fileedit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

// AddThrottleVerbs adds mode, set and unset to the command that shows the throttle.
func AddThrottleVerbs(s *session.Session, noun *cobra.Command) *cobra.Command {
	noun.AddCommand(newModeVerb(s), newSetVerb(s), newUnsetVerb(s))
	noun.Args, noun.SuggestionsMinimumDistance = verb.Unknown, 2
	return noun
}

func addNodeFlag(node *string) func(*pflag.FlagSet) {
	return func(f *pflag.FlagSet) { f.StringVar(node, "node", "", "change the settings of this `node` only") }
}

func newModeVerb(s *session.Session) *cobra.Command {
	var node string
	return verb.New(verb.Verb{
		Use: "mode MODE", Short: "Disable the throttle, fix its mode, or let it follow the load", Min: 1, Max: 1,
		Long: `MODE is auto, off, or a fixed mode: negligible, low, medium, high or extreme. With off, load is ignored
and only the job limit of an idle node applies. A node's own setting overrides that of the cluster.`,
		Examples: `  hcs throttle mode off
  hcs throttle mode high --node n3
  hcs throttle mode auto`,
		Flags:    addNodeFlag(&node),
		Complete: complete.First(func(context.Context, []string) []string { return throttle.Settings() }),
		Run: func(ctx context.Context, args []string) error {
			return change(ctx, s, node, []clusterfile.Setting{{Key: "mode", Value: export.Quote(args[0])}})
		},
	})
}

// listKeys take a list, which is written with commas on the command line.
var listKeys = []string{"inputs", "exempt"}

func newSetVerb(s *session.Session) *cobra.Command {
	var node string
	return verb.New(verb.Verb{
		Use: "set KEY=VALUE...", Short: "Change settings of the throttle", Min: 1, Max: -1,
		Long: "The keys are those of [throttle] in cluster.toml(5). All of them are changed, or none.",
		Examples: `  hcs throttle set jobs_per_core=4 factors.high=3
  hcs throttle set inputs=load,cpu,memory --node n3`,
		Flags: addNodeFlag(&node),
		Run: func(ctx context.Context, args []string) error {
			var settings []clusterfile.Setting
			for _, arg := range args {
				key, value, _ := strings.Cut(arg, "=")
				if value == "" {
					return session.Fail(api.CodeUsage, "invalid setting %q: use KEY=VALUE", arg)
				}
				if slices.Contains(listKeys, key) && !strings.HasPrefix(value, "[") {
					value = formatList(value)
				}
				settings = append(settings, clusterfile.Setting{Key: key, Value: value})
			}
			return change(ctx, s, node, settings)
		},
	})
}

func formatList(commas string) string {
	var items []string
	for item := range strings.SplitSeq(commas, ",") {
		items = append(items, export.Quote(strings.TrimSpace(item)))
	}
	return "[" + strings.Join(items, ", ") + "]"
}

func newUnsetVerb(s *session.Session) *cobra.Command {
	var node string
	return verb.New(verb.Verb{
		Use: "unset KEY...", Short: "Remove settings of the throttle", Min: 1, Max: -1,
		Long:     "The cluster returns to the default, and a node to the setting of the cluster.",
		Examples: "  hcs throttle unset mode --node n3",
		Flags:    addNodeFlag(&node),
		Run: func(ctx context.Context, args []string) error {
			var settings []clusterfile.Setting
			for _, key := range args {
				settings = append(settings, clusterfile.Setting{Key: key})
			}
			return change(ctx, s, node, settings)
		},
	})
}

// change edits the cluster's file and reports what overrides the new settings.
func change(ctx context.Context, s *session.Session, node string, settings []clusterfile.Setting) error {
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	var file *clusterfile.File
	_, changed, err := fileedit.Change(ctx, s, "the throttle's settings", func(f *fileedit.File) (string, error) {
		text, parsed, err := applySettings(s, f.Text, node, settings)
		file = parsed
		return text, err
	})
	if !changed {
		return err
	}
	if node != "" {
		s.Say("Changed the throttle of %s.", node)
		return nil
	}
	s.Say("Changed the throttle of the cluster.")
	options := effective.New(doc, s.Now()).Options()
	for _, o := range watch.FindOverrides(file, options.Configured) {
		s.Warn("%s", o)
	}
	for _, n := range file.Nodes {
		for _, x := range settings {
			if key, _, _ := strings.Cut(x.Key, "."); n.Rest.Table("throttle").Has(key) {
				s.Warn("%s keeps its own %s; to remove it: hcs throttle unset %[2]s --node %[1]s", n.Name, key)
			}
		}
	}
	return nil
}

// applySettings returns the text of a cluster file with the settings, and the parsed file.
func applySettings(
	s *session.Session, text, node string, all []clusterfile.Setting,
) (string, *clusterfile.File, error) {
	for _, x := range all {
		next, err := export.SetThrottle(text, node, x.Key, x.Value)
		if err != nil {
			return "", nil, session.Fail(api.CodeUsage, "%v\nNothing was changed.", err)
		}
		if x.Value == "" && strings.TrimSpace(next) == strings.TrimSpace(text) {
			s.Warn("%s was not set", x.Key)
			continue
		}
		text = next
	}
	readWatch := func(f *clusterfile.File) { watch.Read(f) }
	file, err := clusterfile.Parse("the changed cluster file", []byte(text), readWatch)
	if err != nil {
		return "", nil, session.Fail(api.CodeConfig, "%v\nNothing was changed.", err)
	}
	return text, file, nil
}
