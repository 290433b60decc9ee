package crmshell

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/clusterfile/rule"
)

// set makes a set of pairs, such as instance_attributes: [$id=ID] [SCORE:] [rule EXPRESSION] NAME=VALUE..., or $id-ref=ID.
func (r *reader) set(o *object, tag, id string, words []string) *cibxml.Element {
	words, own := named(words, "id", "id-ref")
	if ref := own["id-ref"]; ref != "" {
		return cibxml.New(tag, "id-ref", ref)
	}
	if own["id"] != "" {
		id = own["id"]
	}
	set := cibxml.New(tag, "id", r.ids.New(id))
	if len(words) > 0 {
		if s, ok := scoreOf(words[0]); ok {
			set.Set("score", s)
			words = words[1:]
		}
	}
	for len(words) > 0 && strings.EqualFold(words[0], "rule") {
		var e *cibxml.Element
		if e, words = r.rule(o, set.ID()+"-rule", words[1:]); e == nil {
			return set
		}
		set.Append(e)
	}
	for _, w := range words {
		if r.begins(w) {
			r.problem(o, "%q begins another object; the line before it must not end in a backslash", w)
			return set
		}
		if strings.HasSuffix(w, ":") && !strings.Contains(w, "=") {
			r.problem(o, "%q is not NAME=VALUE. If a new object begins before it, put that object on its own line", w)
			return set
		}
		set.Append(r.pair(set.ID(), w))
	}
	return set
}

// pair makes NAME=VALUE, $ID:NAME=VALUE to which others refer, or @ID[:NAME], which refers to one.
func (r *reader) pair(set, word string) *cibxml.Element {
	if ref, ok := strings.CutPrefix(word, "@"); ok {
		id, name, renamed := strings.Cut(ref, ":")
		e := cibxml.New("nvpair", "id-ref", id)
		if renamed {
			e.Set("name", name)
		}
		return e
	}
	name, text, valued := strings.Cut(word, "=")
	id := ""
	if own, ok := strings.CutPrefix(name, "$"); ok {
		id, name, ok = strings.Cut(own, ":")
		if !ok {
			name = own
		}
	}
	if id == "" {
		id = set + "-" + name
	}
	e := cibxml.New("nvpair", "id", r.ids.New(id), "name", name)
	if valued {
		e.Set("value", text)
	}
	return e
}

// scoreOf reads SCORE: as the CIB writes it. ok is false when the word does not end in a colon.
func scoreOf(word string) (score string, ok bool) {
	text, ok := strings.CutSuffix(word, ":")
	if !ok || text == "" {
		return "", false
	}
	switch strings.ToLower(text) {
	case "inf", "+inf", "infinity", "+infinity", "mandatory":
		return "INFINITY", true
	case "advisory":
		return "0", true
	case "-inf", "-infinity":
		return "-INFINITY", true
	}
	return text, true
}

// dateWords are the names that belong to a date expression. All others behind a rule are pairs of the set.
var dateWords = []string{"start", "end", "hours", "monthdays", "weekdays", "yeardays", "yearsdays", "months", "weeks", "years", "weekyears", "moon"}

// rule makes a rule: [$id=ID] [$role=ROLE] [SCORE:] EXPRESSION. rest is what follows it.
func (r *reader) rule(o *object, id string, words []string) (e *cibxml.Element, rest []string) {
	role := ""
	for len(words) > 0 {
		key, v, ok := strings.Cut(strings.TrimPrefix(words[0], "$"), "=")
		if !ok || key != "id" && key != "id-ref" && key != "role" {
			break
		}
		words = words[1:]
		switch key {
		case "id-ref":
			return cibxml.New("rule", "id-ref", v), words
		case "id":
			id = v
		case "role":
			role = v
		}
	}
	score := "INFINITY"
	if len(words) > 0 {
		if s, ok := scoreOf(words[0]); ok {
			score, words = s, words[1:]
		}
	}
	text, rest, problem := expression(words)
	if problem != "" {
		r.problem(o, "rule: %s", problem)
		return nil, nil
	}
	e, err := rule.Parse(text, r.ids.New(id))
	if err != nil {
		r.problem(o, "%v", err)
		return nil, nil
	}
	if _, err := value.Score(score); err == nil {
		e.Set("score", score)
	} else {
		e.Set("score-attribute", score)
	}
	if role != "" {
		e.Set("role", role)
	}
	r.ids.Add(e)
	return e, rest
}

// expression translates the words of crmsh for an expression into those of pcs, which package rule reads.
func expression(words []string) (text string, rest []string, problem string) {
	var out []string
	for {
		if len(words) < 2 {
			return "", nil, "the expression is incomplete"
		}
		var simple []string
		switch word := strings.ToLower(words[0]); {
		case word == "defined" || word == "not_defined":
			simple, words = []string{word, quoted(words[1])}, words[2:]
		case word == "date":
			simple, words = date(words[1:])
		case len(words) > 2:
			operation := words[1:2]
			if kind, op, ok := strings.Cut(words[1], ":"); ok {
				operation = []string{op, kind}
			}
			simple, words = append(append([]string{quoted(words[0])}, operation...), quoted(words[2])), words[3:]
		}
		if simple == nil {
			return "", nil, "the expression is incomplete"
		}
		out = append(out, simple...)
		if len(words) == 0 || words[0] != "and" && words[0] != "or" {
			return strings.Join(out, " "), words, ""
		}
		out, words = append(out, words[0]), words[1:]
	}
}

func quoted(word string) string { return `"` + strings.ReplaceAll(word, `"`, "") + `"` }

// date translates lt END, gt START, in start=START end=END, in start=START DURATION, and spec FIELDS.
func date(words []string) (out, rest []string) {
	how := strings.ToLower(words[0])
	words = words[1:]
	if how != "in" && how != "spec" && how != "in_range" && how != "date_spec" {
		if len(words) == 0 {
			return nil, nil
		}
		return []string{"date", how, words[0]}, words[1:]
	}
	start, end := "", ""
	var fields []string
	for len(words) > 0 {
		key, v, ok := strings.Cut(words[0], "=")
		if !ok || !slices.Contains(dateWords, key) {
			break
		}
		switch key {
		case "start":
			start = v
		case "end":
			end = v
		default:
			fields = append(fields, words[0])
		}
		words = words[1:]
	}
	switch {
	case how == "spec" || how == "date_spec":
		return append([]string{"date-spec"}, fields...), words
	case end != "" && start == "":
		return []string{"date", "in_range", "to", end}, words
	case end != "":
		return []string{"date", "in_range", start, "to", end}, words
	}
	return append([]string{"date", "in_range", start, "to", "duration"}, fields...), words
}
