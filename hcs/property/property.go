// Package property is the command "property".
package property

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/clusteropt"
)

// Command is "property".
func Command(s *session.Session) *cobra.Command {
	return verb.Default(verb.Noun("property", "Show and change cluster properties",
		"", list(s), set(s), unset(s), describe(s)), "list")
}

// names completes property names, with a suffix.
func names(suffix string) complete.Words {
	var words []string
	for _, o := range option.Cluster {
		if !o.Own {
			words = append(words, o.Name+suffix)
		}
	}
	return complete.Each(complete.Fixed(words...))
}

// Value is a property as JSON.
type Value struct {
	Name    string `json:"name"`
	Value   string `json:"value"`
	Default string `json:"default,omitempty"`
	Set     bool   `json:"set"`
}

func list(s *session.Session) *cobra.Command {
	all := false
	return verb.New(verb.Verb{
		Use: "list [NAME]...", Aliases: []string{"config", "show", "get"}, Short: "Show properties", Min: 0, Max: -1, Complete: names(""),
		Long: "Without names, the properties that are set are shown.",
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&all, "all", false, "also show properties that have their default value")
			f.BoolVar(&all, "defaults", false, "the same, for pcs compatibility")
			f.Lookup("defaults").Hidden = true
		},
		Run: func(ctx context.Context, args []string) error {
			doc, err := s.Document(ctx)
			if err != nil {
				return err
			}
			values, err := values(doc.Child("configuration").Child("crm_config"), args, all)
			if err != nil {
				return err
			}
			if s.JSON {
				return s.PrintJSON(values)
			}
			if len(values) == 0 {
				s.Say("No property is set; see --all.")
				return nil
			}
			t := render.NewTable(s, "property", "value", "default")
			for _, v := range values {
				tone := render.Quiet
				if v.Set {
					tone = render.Strong
				}
				t.Row(render.C(v.Name), render.T(tone, v.Value), render.T(render.Quiet, v.Default))
			}
			t.Write(s.Out)
			return nil
		},
	})
}

func values(section *cibxml.Element, only []string, all bool) ([]Value, error) {
	list := []Value{}
	seen := map[string]bool{}
	wanted := func(name string) bool {
		for _, n := range only {
			if n == name {
				return true
			}
		}
		return len(only) == 0
	}
	for _, p := range edit.Pairs(section, cib.OptionSet) {
		if seen[p.Name] || !wanted(p.Name) {
			continue
		}
		seen[p.Name] = true
		v := Value{Name: p.Name, Value: p.Value, Set: true}
		if o := option.Cluster.Find(p.Name); o != nil {
			v.Default = o.Default
		}
		list = append(list, v)
	}
	for _, o := range option.Cluster {
		if !seen[o.Name] && (all && !o.Own || len(only) > 0) && wanted(o.Name) {
			seen[o.Name] = true
			list = append(list, Value{Name: o.Name, Value: o.Default, Default: o.Default})
		}
	}
	for _, n := range only {
		if !seen[n] {
			return nil, noSuch(n)
		}
	}
	return list, nil
}

func noSuch(name string) error {
	msg := "there is no property " + name
	if near := option.Cluster.Suggest(name); near != "" {
		msg += "; did you mean " + near + "?"
	}
	return session.Fail(api.CodeNoSuchObject, "%s", msg)
}

func set(s *session.Session) *cobra.Command {
	force, node := false, ""
	return verb.New(verb.Verb{
		Use: "set NAME=VALUE...", Short: "Set properties", Min: 1, Max: -1, Complete: names("="),
		Long:     "An empty value (NAME=) restores the default.",
		Examples: "  hcs property set no-quorum-policy=freeze stonith-timeout=90s",
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&force, "force", false, "set it even if the name is unknown, the cluster maintains it, or "+
				"fencing timeouts would contradict each other")
			ofNode(f, &node)
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			pairs, err := verb.Pairs(args)
			if err != nil {
				return err
			}
			if node != "" {
				return changeNode(ctx, s, node, pairs)
			}
			if !force {
				for _, p := range pairs {
					if option.Cluster.Find(p.Name) == nil && option.Resource.Find(p.Name) != nil {
						return session.Fail(api.CodeUsage, "%s is a resource option, not a cluster property; use: "+
							"hcs resource defaults %s=%s", p.Name, p.Name, p.Value)
					}
				}
				if err := verb.Check("property", option.Cluster, pairs); err != nil {
					return err
				}
				for _, p := range pairs {
					if option.Cluster.Find(p.Name).Own {
						return session.Fail(api.CodeUnsafe, "the cluster maintains %s; --force overrides it", p.Name)
					}
				}
			}
			for _, p := range pairs {
				if why := clusteropt.ExplainIgnored(p.Name, p.Value); why != "" {
					s.Warn("%s %s", p.Name, why)
				}
			}
			return change(ctx, s, force, said(pairs), pairs)
		},
	})
}

// said is what is told of pairs, of which those without a value go back to their defaults.
func said(pairs []build.Pair) string {
	var set, back, all []string
	for _, p := range pairs {
		if p.Value == "" {
			back = append(back, p.Name)
		} else {
			set = append(set, p.Name+"="+p.Value)
		}
	}
	if len(set) > 0 {
		all = append(all, "Set "+strings.Join(set, ", ")+".")
	}
	if len(back) > 0 {
		all = append(all, "Reset "+strings.Join(back, ", ")+" to the default.")
	}
	return strings.Join(all, " ")
}

func unset(s *session.Session) *cobra.Command {
	force, node := false, ""
	return verb.New(verb.Verb{
		Use: "unset NAME...", Short: "Reset properties to their defaults", Min: 1, Max: -1, Complete: names(""),
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&force, "force", false, "reset it even if fencing timeouts would contradict each other")
			ofNode(f, &node)
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			doc, err := s.Document(ctx)
			if err != nil {
				return err
			}
			var pairs []build.Pair
			for _, n := range args {
				if node != "" {
					pairs = append(pairs, build.Pair{Name: n})
					continue
				}
				_, there := cib.Value(cib.Section(doc, "crm_config"), cib.OptionSet, n)
				if !there && option.Cluster.Find(n) == nil && !force {
					return noSuch(n)
				}
				pairs = append(pairs, build.Pair{Name: n})
			}
			if node != "" {
				return changeNode(ctx, s, node, pairs)
			}
			return change(ctx, s, force, "Reset "+strings.Join(args, ", ")+" to the default.", pairs)
		},
	})
}

// ofNode gives a command the option with which pcs before 0.11 set attributes of nodes.
func ofNode(f *pflag.FlagSet, node *string) {
	f.StringVar(node, "node", "", "set an attribute of this `node` instead, like hcs node attribute")
	f.Lookup("node").Hidden = true
}

func changeNode(ctx context.Context, s *session.Session, node string, pairs []build.Pair) error {
	_, err := s.Change(ctx, "Changed node "+node+".", s.Effective(func(conf *cibxml.Element) (*cibxml.Element, error) {
		return edit.SetNode(conf, node, false, pairs)
	}))
	return err
}

func change(ctx context.Context, s *session.Session, force bool, said string, pairs []build.Pair) error {
	e, err := s.Change(ctx, said, s.Timely(ctx, force, s.Effective(func(conf *cibxml.Element) (*cibxml.Element, error) { return edit.SetProperties(conf, pairs), nil })))
	if err != nil {
		return err
	}
	for _, o := range s.FindOverrides(ctx, e.After.Child("configuration")) {
		if slices.ContainsFunc(pairs, func(p build.Pair) bool { return p.Name == o.Property }) {
			s.Warn("%s", o)
		}
	}
	return nil
}

// Description is a property as "describe" prints it with --json.
type Description struct {
	Name     string   `json:"name"`
	Type     string   `json:"type"`
	Default  string   `json:"default"`
	Values   []string `json:"values,omitempty"`
	Help     string   `json:"help"`
	Advanced bool     `json:"advanced,omitempty"`
}

func describe(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "describe [NAME]...", Short: "Explain what properties do", Min: 0, Max: -1, Complete: names(""),
		Run: func(_ context.Context, args []string) error {
			list := []Description{}
			for _, n := range args {
				if option.Cluster.Find(n) == nil {
					return noSuch(n)
				}
			}
			for _, o := range option.Cluster {
				if len(args) > 0 && !has(args, o.Name) || len(args) == 0 && o.Own {
					continue
				}
				list = append(list, Description{o.Name, o.TypeName(), o.Default, o.Values, o.Help, o.Advanced})
			}
			if s.JSON {
				return s.PrintJSON(list)
			}
			paint := render.NewPainter(s)
			for _, d := range list {
				name := paint.Paint(render.Strong, d.Name)
				if d.Advanced {
					name += paint.Paint(render.Quiet, " (advanced)")
				}
				s.Say("%s", name)
				for _, l := range render.Wrap(d.Help, 96) {
					s.Say("    %s", l)
				}
				s.Say("    %s", paint.Paint(render.Quiet, "Default: "+orNone(d.Default)+". Takes "+d.Type+"."))
			}
			return nil
		},
	})
}

func orNone(s string) string {
	if s == "" {
		return "none"
	}
	return s
}

func has(list []string, s string) bool {
	for _, x := range list {
		if x == s {
			return true
		}
	}
	return false
}
