// Package constraint is the command "constraint".
package constraint

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/crm"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// Command is "constraint".
func Command(s *session.Session) *cobra.Command {
	return verb.Default(verb.Noun("constraint", "Manage location, order, colocation and ticket constraints", "",
		list(s, ""), location(s), order(s), colocation(s), ticket(s), ruleCommand(s), remove(s)), "list")
}

// maker makes constraints for a configuration.
type maker = func(conf *cibxml.Element, ids *build.IDs) ([]*cibxml.Element, error)

// of makes the command of a kind of constraints: it adds one, and below it are commands that list and remove them.
func of(s *session.Session, kind string, v verb.Verb, read func(args []string) (maker, error), remove *cobra.Command) *cobra.Command {
	c := add(s, v, read)
	count, make, show := c.Args, c.RunE, list(s, kind)
	c.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		return count(cmd, args)
	}
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return show.RunE(cmd, nil)
		}
		return make(cmd, args)
	}
	c.AddCommand(show, remove)
	return c
}

// add makes a command that adds constraints; read understands its words.
func add(s *session.Session, v verb.Verb, read func(args []string) (maker, error)) *cobra.Command {
	v.Max = -1
	again := false
	v.Flags = func(f *pflag.FlagSet) {
		f.BoolVar(&again, "force", false, "add it even if an identical constraint exists")
		verb.Wait(s, f)
	}
	v.Run = func(ctx context.Context, args []string) error {
		elements, err := read(args)
		if err != nil {
			return err
		}
		var ids, old, beside []string
		change := func(conf *cibxml.Element) (*cibxml.Element, error) {
			ids, old, beside = nil, nil, nil
			made, err := elements(conf, build.NewIDs(conf))
			if err != nil {
				return nil, err
			}
			for _, e := range made {
				if twin := same(conf, e); twin != "" && e.Get("node") == "" && !again {
					return nil, session.Fail(api.CodeExists, "an identical constraint already exists: %s", twin)
				}
				if other := same(conf, e, degrees...); other != "" && e.Name != "rsc_location" && !again {
					beside = append(beside, other)
				}
				for _, x := range replaced(conf, e) {
					old = append(old, x.ID())
					conf = edit.Replace(conf, x, nil)
				}
				ids = append(ids, e.ID())
				conf = edit.Append(conf, "constraints", e)
			}
			return conf, nil
		}
		// The ids are part of what is said afterwards.
		doc, err := s.Configuration(ctx)
		if err != nil {
			return err
		}
		if _, err := change(doc.Child("configuration")); err != nil {
			return err
		}
		said := "Added the constraint " + strings.Join(ids, ", ")
		if len(old) > 0 {
			said += " in place of " + strings.Join(old, ", ")
		}
		if _, err = s.Change(ctx, said+".", change); err != nil {
			return err
		}
		for _, id := range beside {
			s.Warn("%s applies to the same resources, and both are in effect; if it is obsolete: hcs constraint "+
				"delete %s", id, id)
		}
		return nil
	}
	return verb.New(v)
}

// replaced are the earlier scores of the same resource for the same node, and what has the id that is asked for. As in pcs the last
// word counts: scores add up, so that a node that was avoided would stay so whatever is said later.
func replaced(conf, e *cibxml.Element) []*cibxml.Element {
	var list []*cibxml.Element
	if e.Name != "rsc_location" || e.Get("node") == "" {
		return nil
	}
	for old := range conf.Child("constraints").Tags("rsc_location") {
		role := model.ParseRole(old.Get("role"))
		if old.ID() == e.ID() || old.Get("node") == e.Get("node") && old.Get("rsc") == e.Get("rsc") && old.Get("rsc-pattern") == e.Get("rsc-pattern") &&
			role != model.Promoted && role != model.Unpromoted {
			list = append(list, old)
		}
	}
	return list
}

// unsaid are the values that attributes of a constraint have when they are left out.
var unsaid = map[string]string{"kind": "Mandatory", "symmetrical": "true", "sequential": "true", "require-all": "true", "role": "Started", "rsc-role": "Started", "with-rsc-role": "Started"}

// degrees are the attributes that say how much a constraint counts, not what it is about.
var degrees = []string{"score", "kind", "symmetrical", "require-all", "influence", "node-attribute", "loss-policy"}

// same finds a constraint that says the same but for some attributes, "" when there is none.
func same(conf, e *cibxml.Element, but ...string) string {
	bare := func(e *cibxml.Element) string {
		c := e.Clone()
		c.Walk(func(x *cibxml.Element) bool {
			if x.Name != "resource_ref" {
				x.Unset("id")
			}
			if x.Get("first") != "" {
				x.Set("first-action", cmp.Or(x.Get("first-action"), "start"))
				x.Set("then-action", cmp.Or(x.Get("then-action"), x.Get("first-action")))
			}
			for name, v := range unsaid {
				if x.Get(name) == v {
					x.Unset(name)
				}
			}
			for _, name := range but {
				x.Unset(name)
			}
			slices.SortFunc(x.Attrs, func(a, b cibxml.Attr) int { return strings.Compare(a.Name, b.Name) })
			return true
		})
		return c.Compact()
	}
	for old := range conf.Child("constraints").Tags(e.Name) {
		if bare(old) == bare(e) {
			return old.ID()
		}
	}
	return ""
}

// known wants resources that a constraint can name.
func known(conf *cibxml.Element, ids ...string) error {
	for _, id := range ids {
		if id == "" {
			continue
		}
		for t := range conf.Child("tags").Tags("tag") {
			if t.ID() == id {
				return nil
			}
		}
		if _, err := edit.Resource(conf, id); err != nil {
			return err
		}
		for p := edit.Parent(conf, id); p != nil; p = edit.Parent(conf, p.ID()) {
			if p.Name == "clone" || p.Name == "master" || p.Name == "bundle" {
				return session.Fail(api.CodeUsage, "%s is part of the %s %s: use that in constraints",
					id, p.Name, p.ID())
			}
		}
	}
	return nil
}

// options reads NAME=VALUE words of which the names are given.
func options(words []string, names ...string) (map[string]string, error) {
	list, err := verb.Pairs(words)
	if err != nil {
		return nil, err
	}
	m := map[string]string{}
	for _, p := range list {
		if !slices.Contains(names, p.Name) {
			return nil, session.Fail(api.CodeUsage, "unknown option %s; use one of %s",
				p.Name, strings.Join(names, ", "))
		}
		p = today(p)
		if err := checkOption(p); err != nil {
			return nil, err
		}
		m[p.Name] = p.Value
	}
	return m, nil
}

// allowed are the values of the options that have few.
var allowed = map[string][]string{
	"kind": crm.Kinds, "role": crm.Roles, "action": crm.SetActions, "loss-policy": crm.LossPolicy, "resource-discovery": crm.Discoveries,
	"symmetrical": {"true", "false"}, "sequential": {"true", "false"}, "require-all": {"true", "false"}, "influence": {"true", "false"},
}

// capital writes infinity as the configuration has it.
func capital(score string) string {
	if strings.EqualFold(strings.TrimLeft(score, "+-"), "INFINITY") {
		return strings.ToUpper(score)
	}
	return score
}

// today gives a role the name that it has now: pcs still takes master and slave.
func today(p build.Pair) build.Pair {
	if p.Name == "score" {
		p.Value = capital(p.Value)
	}
	if r := model.ParseRole(p.Value); p.Name == "role" && r != model.RoleUnknown {
		p.Value = r.String()
	}
	return p
}

func checkOption(p build.Pair) error {
	if words := allowed[p.Name]; words != nil && !slices.Contains(words, p.Value) {
		return session.Fail(api.CodeUsage, "%s is %q, must be one of %s", p.Name, p.Value, strings.Join(words, ", "))
	}
	if p.Name == "score" {
		return checkScore(p.Value)
	}
	return nil
}

func checkScore(text string) error {
	if _, err := value.Score(text); err != nil {
		return session.Fail(api.CodeUsage, "%q is not a score: a whole number, INFINITY or -INFINITY", text)
	}
	return nil
}

// freeID wants an id that can be used, "" is one to be made.
func freeID(conf *cibxml.Element, id string) error {
	if id == "" {
		return nil
	}
	return edit.FreeID(conf, id)
}
