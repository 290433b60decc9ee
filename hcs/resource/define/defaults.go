package define

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/clusterfile/rule"
	"github.com/holdfast-ha/holdfast/hcs/agents"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// defaults are the two sections of defaults.
type defaults struct {
	section, what string
	table         option.Table
	place         rule.Place
}

// Defaults is "resource defaults" and "resource op defaults", by the section.
func Defaults(s *session.Session, section string) *cobra.Command {
	d := defaults{section, "resource", option.Clone, rule.ResourceDefaults}
	if section == "op_defaults" {
		d = defaults{section, "operation", option.Operation, rule.OperationDefaults}
	}
	c := verb.New(verb.Verb{
		Use: "defaults [NAME=VALUE]...", Short: "Show or set " + d.what + " defaults", Min: 0, Max: -1,
		Long: "Without operands the defaults are shown. An empty value (NAME=) removes a default. Settings of " +
			"the " + d.what + " itself override the defaults.",
		Complete: complete.Each(complete.Fixed(verb.Names(d.table)...)),
		Flags: func(f *pflag.FlagSet) {
			verb.Accept(f, "force")
			verb.Accept(f, "all")
			verb.Accept(f, "no-expire-check")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			if len(args) == 0 {
				return d.show(ctx, s)
			}
			list, err := d.read(args)
			if err != nil {
				return err
			}
			_, err = s.Change(ctx, "Changed the "+d.what+" defaults.", s.Effective(func(conf *cibxml.Element) (*cibxml.Element, error) {
				return edit.SetDefaults(conf, section, list), nil
			}))
			return err
		},
	})
	c.AddCommand(verb.Noun("set", "Manage rule-based sets of "+d.what+" defaults",
		"", d.create(s), d.update(s), d.remove(s)))
	return c
}

func (d defaults) read(words []string) ([]build.Pair, error) {
	list, err := verb.Pairs(words)
	if err == nil {
		err = verb.Check(d.what+" default", d.table, list)
	}
	return list, err
}

// Set is a set of defaults as JSON.
type Set struct {
	ID     string            `json:"id"`
	Rule   string            `json:"rule,omitempty"`
	Score  string            `json:"score,omitempty"`
	Values map[string]string `json:"values"`
}

func (d defaults) show(ctx context.Context, s *session.Session) error {
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	sets := []Set{}
	t := render.NewTable(s, "default", "value", "where", "set")
	for e := range doc.Child("configuration").Child(d.section).Tags("meta_attributes") {
		set := Set{ID: e.ID(), Score: e.Get("score"), Values: map[string]string{}}
		if r := e.Child("rule"); r != nil {
			set.Rule, _ = rule.Format(r)
		}
		for nv := range e.Tags("nvpair") {
			set.Values[nv.Get("name")] = nv.Get("value")
			t.Row(render.C(nv.Get("name")), render.C(nv.Get("value")), render.C(set.Rule), render.T(render.Quiet, set.ID))
		}
		sets = append(sets, set)
	}
	return t.Print(sets, "No defaults are set.")
}

func (d defaults) create(s *session.Session) *cobra.Command {
	subject := map[string]string{"resource": "resource ::IPaddr2", "operation": "op monitor and resource ocf::"}[d.what]
	return verb.New(verb.Verb{
		Use: "create [id=ID] [score=NUMBER] meta NAME=VALUE... [rule EXPRESSION]", Short: "Add a set of defaults", Min: 1, Max: -1,
		Complete: complete.Fixed(append([]string{"id=", "score=", "meta", "rule"}, verb.Names(d.table)...)...),
		Long: `The expression is written as in hcs constraint location, but without node attributes. It can have
resource CLASS:PROVIDER:TYPE, where each part may be left out` + map[string]string{"operation": ", and op NAME [interval=TIME]"}[d.what] + `. If several sets apply, the one with the highest
score wins.`,
		Examples: "  hcs " + map[string]string{"resource": "resource", "operation": "resource op"}[d.what] + " defaults set create meta " +
			map[string]string{"resource": "resource-stickiness=10", "operation": "timeout=60s"}[d.what] + " rule " + subject,
		Flags: func(f *pflag.FlagSet) {
			verb.Accept(f, "force")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			var expression string
			if i := slices.Index(args, "rule"); i >= 0 {
				expression, args = rule.Join(args[i+1:]), args[:i]
				if _, err := d.place.Typed(expression, "x"); err != nil {
					return session.Fail(api.CodeUsage, "%v", err)
				}
			}
			var own, list []build.Pair
			for _, sec := range verb.Cut(args, "meta") {
				var err error
				if sec.Keyword == "" {
					own, err = verb.Pairs(sec.Words)
				} else {
					list, err = d.read(sec.Words)
				}
				if err != nil {
					return err
				}
			}
			for _, p := range own {
				if p.Name != "id" && p.Name != "score" {
					return session.Fail(api.CodeUsage, "a set takes only id and score; put %s after the word \"meta\"",
						p.Name)
				}
			}
			if !slices.Contains(args, "meta") {
				return session.Fail(api.CodeUsage, "a set needs settings: meta NAME=VALUE")
			}
			e, err := s.Change(ctx, "Added a set of "+d.what+" defaults.", func(conf *cibxml.Element) (*cibxml.Element, error) {
				id := build.Get(own, "id")
				if id == "" {
					id = build.NewIDs(conf).New(d.section + "-meta_attributes")
				}
				if err := edit.FreeID(conf, id); err != nil {
					return nil, err
				}
				return edit.Append(conf, d.section, ruled(build.Set("meta_attributes", id, verb.Given(list)), build.Get(own, "score"), expression)), nil
			})
			if err == nil && expression != "" {
				strangeAgents(ctx, s, e.After.Child("configuration").Child(d.section))
			}
			return err
		},
	})
}

// strangeAgents warns of agents in the rule of the last set of defaults that are not installed: the set would be for no resource.
func strangeAgents(ctx context.Context, s *session.Session, section *cibxml.Element) {
	catalogue := agents.New(ctx, s.Getenv)
	section.Children[len(section.Children)-1].Walk(func(x *cibxml.Element) bool {
		ref := agent.Ref{Class: x.Get("class"), Provider: x.Get("provider"), Type: x.Get("type")}
		if !x.IsTag("rsc_expression") || ref.Class == "" || ref.Type == "" || ref.Class == "ocf" && ref.Provider == "" {
			return true
		}
		if a, known := catalogue.Describe(ref); known && a == nil {
			s.Warn("%s", agent.Missing(catalogue, ref))
		}
		return true
	})
}

// ruled gives a set a score and a rule, where there are any.
func ruled(set *cibxml.Element, score, expression string) *cibxml.Element {
	if score != "" {
		set.Set("score", score)
	}
	if expression == "" {
		return set
	}
	r, _ := rule.Typed(expression, set.ID()+"-rule") // parsed before
	r.Set("score", "INFINITY")
	return set.WithChildren(append([]*cibxml.Element{r}, set.Children...))
}

func (d defaults) sets(s *session.Session) complete.Words { return complete.Elements(s, d.section) }

func (d defaults) update(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "update SET meta NAME=VALUE...", Short: "Change a set of defaults", Min: 2, Max: -1, Complete: complete.Each(d.sets(s), complete.Fixed(verb.Names(d.table)...)),
		Long: "An empty value (NAME=) removes a default.", Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, args []string) error {
			words := args[1:]
			if words[0] == "meta" {
				words = words[1:]
			}
			list, err := d.read(words)
			if err != nil {
				return err
			}
			_, err = s.Change(ctx, "Changed the set "+args[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				e, err := edit.Element(conf, d.section, args[0])
				if err != nil {
					return nil, err
				}
				return edit.Replace(conf, e, edit.SetIn(e, list)), nil
			})
			return err
		},
	})
}

func (d defaults) remove(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "delete SET...", Aliases: []string{"remove"}, Short: "Remove sets of defaults", Min: 1, Max: -1, Complete: complete.Each(d.sets(s)),
		Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, ids []string) error {
			_, err := s.Change(ctx, "Removed the set "+strings.Join(ids, ", ")+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				return edit.RemoveByID(conf, d.section, ids...)
			})
			return err
		},
	})
}
