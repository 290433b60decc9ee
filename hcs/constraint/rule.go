package constraint

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/clusterfile/rule"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// wish is a rule as it is written: NAME=VALUE... EXPRESSION.
type wish struct {
	options map[string]string
	text    string
}

func readRule(words []string, names ...string) (wish, error) {
	cut := 0
	for cut < len(words) && strings.Contains(words[cut], "=") {
		cut++
	}
	names = append([]string{"id", "score", "score-attribute", "role"}, names...)
	for _, w := range words[:cut] {
		if name, value, _ := strings.Cut(w, "="); name != "" && !slices.Contains(names, name) && option.Nearest(name, names) == "" {
			return wish{}, session.Fail(api.CodeUsage, "unknown option %s; use one of %s. To compare a node "+
				"attribute: %s eq %s",
				name, strings.Join(names, ", "), name, cmp.Or(strings.TrimLeft(value, "="), "VALUE"))
		}
	}
	o, err := options(words[:cut], names...)
	if err != nil {
		return wish{}, err
	}
	if o["score"] != "" && o["score-attribute"] != "" {
		return wish{}, session.Fail(api.CodeUsage, "score and score-attribute are mutually exclusive")
	}
	text := rule.Join(words[cut:])
	r, err := rule.Location.Typed(text, "x")
	if err == nil {
		err = readable(r)
	}
	if err != nil {
		return wish{}, session.Fail(api.CodeUsage, "%v", err)
	}
	return wish{o, text}, nil
}

// readable refuses values that are no numbers although they are to be compared as such: the cluster would compare them as text.
func readable(r *cibxml.Element) error {
	var err error
	r.Walk(func(e *cibxml.Element) bool {
		var bad error
		switch value := e.Get("value"); e.Get("type") {
		case "integer":
			_, bad = strconv.ParseInt(value, 10, 64)
		case "number":
			_, bad = strconv.ParseFloat(value, 64)
		}
		if bad != nil {
			err = fmt.Errorf("%s is compared with %q, which is not of the type %s", e.Get("attribute"), e.Get("value"), e.Get("type"))
		}
		return err == nil
	})
	return err
}

// element makes the rule; its own id wins over the one given.
func (w wish) element(id string) *cibxml.Element {
	if w.options["id"] != "" {
		id = w.options["id"]
	}
	r, _ := rule.Typed(w.text, id) // parsed before
	switch {
	case w.options["score-attribute"] != "":
		r.Set("score-attribute", w.options["score-attribute"])
	case w.options["score"] != "":
		r.Set("score", w.options["score"])
	default:
		r.Set("score", "INFINITY")
	}
	if w.options["role"] != "" {
		r.Set("role", w.options["role"])
	}
	return r
}

func byRule(rsc string, words []string) (maker, error) {
	w, err := readRule(words, "resource-discovery", "constraint-id")
	if err != nil {
		return nil, err
	}
	return func(conf *cibxml.Element, ids *build.IDs) ([]*cibxml.Element, error) {
		for _, name := range []string{"id", "constraint-id"} {
			if err := freeID(conf, w.options[name]); err != nil {
				return nil, err
			}
		}
		l, err := subject(conf, rsc)
		if err != nil {
			return nil, err
		}
		l.ID, l.Discovery, l.Rule = w.options["constraint-id"], w.options["resource-discovery"], w.element
		return []*cibxml.Element{l.Element(ids)}, nil
	}, nil
}

// ruleCommand is "constraint rule".
func ruleCommand(s *session.Session) *cobra.Command {
	add := verb.New(verb.Verb{
		Use: "add CONSTRAINT [NAME=VALUE]... EXPRESSION", Short: "Add a rule to a location constraint", Min: 2, Max: -1,
		Complete: complete.First(complete.Elements(s, "constraints")),
		Long:     "With several rules, every rule that is true for a node counts. Options and expressions are those of hcs constraint location.",
		Flags: func(f *pflag.FlagSet) {
			verb.Accept(f, "force") // several of the same rule are allowed
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			w, err := readRule(args[1:])
			if err != nil {
				return err
			}
			_, err = s.Change(ctx, "Added a rule to "+args[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				e, err := edit.Element(conf, "constraints", args[0], "rsc_location")
				if err != nil {
					return nil, err
				}
				if e.Child("rule") == nil {
					return nil, session.Fail(api.CodeUsage, "%s is a constraint for node %s, and has no rules",
						args[0], e.Get("node"))
				}
				if err := freeID(conf, w.options["id"]); err != nil {
					return nil, err
				}
				return edit.Replace(conf, e, e.WithChild(nil, w.element(build.NewIDs(conf).New(args[0]+"-rule")))), nil
			})
			return err
		},
	})
	remove := removing(s, verb.Verb{Use: "delete RULE", Short: "Remove a rule; removing the last rule removes the " +
		"constraint", Min: 1, Max: 1},
		func(conf *cibxml.Element, args []string) (*cibxml.Element, error) {
			if rule, around := findRule(conf, args[0]); rule != nil {
				return withoutRule(conf, around, rule), nil
			}
			var ids []string
			for e := range conf.Child("constraints").Tags("rsc_location") {
				for r := range e.Tags("rule") {
					ids = append(ids, r.ID())
				}
			}
			return nil, edit.Missing("rule", args[0], ids)
		})
	return verb.Noun("rule", "Change the rules of location constraints", "", add, remove)
}

// findRule finds a rule and the constraint that it is in.
func findRule(conf *cibxml.Element, id string) (rule, around *cibxml.Element) {
	for e := range conf.Child("constraints").Tags("rsc_location") {
		for r := range e.Tags("rule") {
			if r.ID() == id {
				return r, e
			}
		}
	}
	return nil, nil
}

func withoutRule(conf, around, rule *cibxml.Element) *cibxml.Element {
	left := around.WithChild(rule, nil)
	if left.Child("rule") == nil {
		left = nil
	}
	return edit.Replace(conf, around, left)
}
