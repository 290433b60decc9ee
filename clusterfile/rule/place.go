package rule

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// Place is where a rule stands. Each knows only some conditions; with another one a rule is never true.
type Place struct {
	name  string
	knows []string
}

// The places of rules.
var (
	Location          = Place{"a location", []string{"expression", "date_expression"}}
	ResourceDefaults  = Place{"resource defaults", []string{"rsc_expression", "date_expression"}}
	OperationDefaults = Place{"operation defaults", []string{"rsc_expression", "op_expression", "date_expression"}}
)

// Parse is the function Parse for a rule in this place.
func (p Place) Parse(text, id string) (*cibxml.Element, error) { return p.check(text, id, Parse) }

// Typed is the function Typed for a rule in this place.
func (p Place) Typed(text, id string) (*cibxml.Element, error) {
	r, err := p.check(text, id, Typed)
	r.Walk(func(e *cibxml.Element) bool {
		if e.Name == "date_spec" && err == nil {
			err = possible(e)
		}
		return err == nil
	})
	if err != nil {
		return nil, err
	}
	return r, nil
}

func (p Place) check(text, id string, parse func(text, id string) (*cibxml.Element, error)) (*cibxml.Element, error) {
	r, err := parse(text, id)
	if err != nil {
		return nil, err
	}
	foreign := ""
	r.Walk(func(e *cibxml.Element) bool {
		if what := conditions[e.Name]; what != "" && foreign == "" && !slices.Contains(p.knows, e.Name) {
			foreign = what
		}
		return true
	})
	if foreign != "" {
		return nil, fmt.Errorf("rule %q: a rule for %s cannot test %s, and would never be true", text, p.name, foreign)
	}
	return r, nil
}

// conditions are the elements of a rule that compare something, by what they ask for.
var conditions = map[string]string{"expression": "node attributes",
	"date_expression": "the date", "rsc_expression": "the agent of a resource", "op_expression": "an operation"}
