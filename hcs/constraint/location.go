package constraint

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

func location(s *session.Session) *cobra.Command {
	words := complete.Each(complete.Resources(s), complete.Fixed("prefers", "avoids", "rule"), complete.Nodes(s))
	return of(s, "location", verb.Verb{
		Use: "location RESOURCE prefers|avoids NODE[=SCORE]... | RESOURCE rule [NAME=VALUE]... EXPRESSION | add ID RESOURCE NODE SCORE", Short: "Prefer or avoid nodes", Min: 3, Complete: words,
		Long: `SCORE is INFINITY (the default) for a strict rule, or a number for a preference, which is added to
the other scores. RESOURCE can be a regular expression for ids, written regexp%PATTERN. An existing constraint for
the same resource and node, or with the same ID, is replaced.

A rule takes score, score-attribute, role, resource-discovery, id and constraint-id as NAME=VALUE, and then an expression:
  defined|not_defined ATTRIBUTE
  ATTRIBUTE lt|gt|lte|gte|eq|ne [string|integer|number|version] VALUE
  date gt|lt DATE, date in_range DATE to DATE|duration NAME=VALUE..., date-spec NAME=VALUE...
  EXPRESSION and|or EXPRESSION, ( EXPRESSION )
"and" and "or" are evaluated from left to right: a or b and c is (a or b) and c.`,
		Examples: `  hcs constraint location web prefers n1=100
  hcs constraint location db avoids n3
  hcs constraint location web rule score=-INFINITY not_defined pingd or pingd lte 0`,
	}, func(args []string) (maker, error) {
		turned(s, args)
		return readLocation(args)
	}, remove(s))
}

func readLocation(args []string) (maker, error) {
	switch args[1] {
	case "prefers", "avoids":
		return onNodes(args[0], args[2:], args[1] == "avoids"), nil
	case "rule":
		return byRule(args[0], args[2:])
	}
	if args[0] == "add" {
		return withID(args[1:])
	}
	return nil, session.Fail(api.CodeUsage, "expected prefers, avoids or rule after the resource, not %q", args[1])
}

// withID reads ID RESOURCE NODE [SCORE] [resource-discovery=WHEN].
func withID(words []string) (maker, error) {
	if len(words) < 3 {
		return nil, session.Fail(api.CodeUsage, "usage: hcs constraint location add ID RESOURCE NODE SCORE")
	}
	score, rest := "INFINITY", words[3:]
	if len(rest) > 0 && !strings.Contains(rest[0], "=") {
		score, rest = rest[0], rest[1:]
	}
	o, err := options(rest, "resource-discovery", "score")
	if err != nil {
		return nil, err
	}
	if o["score"] != "" && len(rest) < len(words[3:]) {
		return nil, session.Fail(api.CodeUsage, "the score is given twice: %s and score=%s", score, o["score"])
	}
	score = cmp.Or(o["score"], score)
	return func(conf *cibxml.Element, ids *build.IDs) ([]*cibxml.Element, error) {
		if conf.Child("constraints").Find("rsc_location", words[0]) == nil { // else it is replaced
			if err := freeID(conf, words[0]); err != nil {
				return nil, err
			}
		}
		e, err := onNode(conf, ids, words[1], words[2], score)
		if err != nil {
			return nil, err
		}
		e.Set("id", words[0])
		if d := o["resource-discovery"]; d != "" {
			e.Set("resource-discovery", d)
		}
		return []*cibxml.Element{e}, nil
	}, nil
}

// subject makes a location for a resource or for a pattern.
func subject(conf *cibxml.Element, name string) (build.Location, error) {
	if pattern, ok := strings.CutPrefix(name, "regexp%"); ok {
		if _, err := regexp.CompilePOSIX(strings.TrimPrefix(pattern, "!")); err != nil || pattern == "" {
			return build.Location{}, session.Fail(api.CodeUsage,
				"invalid regular expression %q: it would match no resource", pattern)
		}
		return build.Location{Pattern: pattern}, nil
	}
	if id, ok := strings.CutPrefix(strings.TrimPrefix(name, "resource"), "%"); ok { // pcs says resource%ID too
		name = id
	}
	if name == "" {
		return build.Location{}, session.Fail(api.CodeUsage, "the resource is missing")
	}
	return build.Location{Rsc: name}, known(conf, name)
}

// onNodes reads NODE[=SCORE]... What is there already is left out: a script may say it again.
func onNodes(rsc string, nodes []string, avoid bool) maker {
	return func(conf *cibxml.Element, ids *build.IDs) ([]*cibxml.Element, error) {
		var made []*cibxml.Element
		seen := map[string]bool{}
		for i, word := range nodes {
			node, score, given := strings.Cut(word, "=")
			if !given {
				score = "INFINITY"
			}
			if apart := lone(nodes[i:]); i > 0 && apart != "" && slices.Contains(edit.AllNodes(conf), nodes[i-1]) {
				return nil, session.Fail(api.CodeUsage, "write %s=%s, without spaces", nodes[i-1], apart)
			}
			if seen[strings.ToLower(node)] {
				return nil, session.Fail(api.CodeUsage, "%s is given twice", node)
			}
			seen[strings.ToLower(node)] = true
			if err := checkScore(score); err != nil {
				return nil, err
			}
			if avoid {
				score = negative(score)
			}
			e, err := onNode(conf, ids, rsc, node, score)
			if err != nil {
				return nil, err
			}
			if same(conf, e) == "" {
				made = append(made, e)
			}
		}
		return made, nil
	}
}

func onNode(conf *cibxml.Element, ids *build.IDs, rsc, node, score string) (*cibxml.Element, error) {
	if err := checkScore(score); err != nil {
		return nil, err
	}
	n, err := edit.Node(conf, node)
	if err != nil {
		return nil, err
	}
	l, err := subject(conf, rsc)
	if err != nil {
		return nil, err
	}
	l.Node, l.Score = n.Get("uname"), capital(score)
	return l.Element(ids), nil
}

// lone is the score with which words begin, where it stands apart from its node: n1 100 or n1 = 100. It is "" where none does.
func lone(words []string) string {
	text := strings.TrimPrefix(words[0], "=")
	if text == "" && len(words) > 1 {
		text = words[1]
	}
	if checkScore(text) != nil {
		return ""
	}
	return text
}

// turned warns of a negative score behind avoids, which is one for the node, as with pcs.
func turned(s *session.Session, args []string) {
	if len(args) < 3 || args[1] != "avoids" {
		return
	}
	for _, word := range args[2:] {
		if node, score, _ := strings.Cut(word, "="); strings.HasPrefix(score, "-") && checkScore(score) == nil {
			s.Warn("avoids %s means that %s prefers %s; to keep it off: %s", word, args[0], node, node+"="+score[1:])
		}
	}
}

// negative turns a score around.
func negative(score string) string {
	if rest, ok := strings.CutPrefix(score, "-"); ok {
		return rest
	}
	return "-" + strings.TrimPrefix(score, "+")
}
