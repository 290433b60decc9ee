package rule

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/isotime"
)

// specParts and durationParts are the fields of a date-spec and of a duration.
var (
	specParts     = []string{"seconds", "minutes", "hours", "monthdays", "weekdays", "yeardays", "months", "weeks", "years", "weekyears", "moon"}
	durationParts = []string{"seconds", "minutes", "hours", "days", "weeks", "months", "years"}
)

// limits are the values that the fields of a date-spec can have.
var limits = map[string][2]int{"seconds": {0, 59}, "minutes": {0, 59}, "hours": {0, 23}, "monthdays": {1, 31}, "weekdays": {1, 7}, "yeardays": {1, 366},
	"months": {1, 12}, "weeks": {1, 53}, "moon": {0, 7}}

// possible refuses a date-spec that no time fits, or that every time fits because it cannot be read.
func possible(spec *cibxml.Element) error {
	for _, name := range specParts {
		text, given := spec.Lookup(name)
		if !given {
			continue
		}
		bounds, ok := limits[name]
		if !ok {
			bounds = [2]int{0, 9999}
		}
		from, to, isRange := strings.Cut(text, "-")
		low, lowErr := strconv.Atoi(from)
		high, highErr := strconv.Atoi(to)
		switch {
		case !isRange:
			high, highErr = low, lowErr
		case from == "" && to != "":
			low, lowErr = bounds[0], nil
		case to == "" && from != "":
			high, highErr = bounds[1], nil
		}
		if lowErr != nil || highErr != nil || low < bounds[0] || high > bounds[1] || low > high {
			return fmt.Errorf("invalid date-spec %s=%s: use a number or an ascending range between %d and %d",
				name, text, bounds[0], bounds[1])
		}
	}
	return nil
}

func (p *parser) date() (func(id string) *cibxml.Element, error) {
	operation, err := p.take("gt, lt or in_range after date")
	if err != nil {
		return nil, err
	}
	switch operation {
	case "gt", "lt":
		attr := map[string]string{"gt": "start", "lt": "end"}[operation]
		when, err := p.moment("the date after date " + operation)
		if err != nil {
			return nil, err
		}
		return func(id string) *cibxml.Element {
			return cibxml.New("date_expression", "id", id, "operation", operation, attr, when)
		}, nil
	case "in_range":
		return p.dateRange()
	}
	return nil, fmt.Errorf("%q cannot follow date, only gt, lt and in_range", operation)
}

// moment reads a date, a time or both. With one that means nothing a rule is never true.
func (p *parser) moment(what string) (string, error) {
	text, err := p.take(what)
	if err != nil {
		return "", err
	}
	if _, ok := isotime.Parse(text, isotime.Time{Year: 2000, YearDay: 1}); !ok {
		return "", fmt.Errorf("%q is not a date; write 2026-12-31 or \"2026-12-31 23:59:00\"", text)
	}
	return text, nil
}

func (p *parser) dateRange() (func(id string) *cibxml.Element, error) {
	start := ""
	if !p.is("to") {
		var err error
		if start, err = p.moment("the start after in_range"); err != nil {
			return nil, err
		}
		if !p.is("to") {
			return nil, fmt.Errorf("date in_range %s must be followed by \"to END\" or \"to duration ...\"", start)
		}
	}
	if p.is("duration") {
		parts, err := p.settings("duration", durationParts)
		if err != nil {
			return nil, err
		}
		return func(id string) *cibxml.Element {
			return cibxml.New("date_expression", "id", id, "operation", "in_range", "start", start).
				Append(withSettings(cibxml.New("duration", "id", id+"-duration"), parts))
		}, nil
	}
	end, err := p.moment("the end of the range")
	if err != nil {
		return nil, err
	}
	from, _ := isotime.Parse(start, isotime.Time{})
	if to, _ := isotime.Parse(end, isotime.Time{}); start != "" && to.Before(from) {
		return nil, fmt.Errorf("the range ends (%s) before it begins (%s)", end, start)
	}
	return func(id string) *cibxml.Element {
		e := cibxml.New("date_expression", "id", id, "operation", "in_range")
		if start != "" {
			e.Set("start", start)
		}
		e.Set("end", end)
		return e
	}, nil
}

func (p *parser) dateSpec() (func(id string) *cibxml.Element, error) {
	parts, err := p.settings("date-spec", specParts)
	if err != nil {
		return nil, err
	}
	return func(id string) *cibxml.Element {
		return cibxml.New("date_expression", "id", id, "operation", "date_spec").
			Append(withSettings(cibxml.New("date_spec", "id", id+"-datespec"), parts))
	}, nil
}

// settings reads at least one word of the form name=value.
func (p *parser) settings(what string, names []string) ([]cibxml.Attr, error) {
	var list []cibxml.Attr
	for p.more() && strings.Contains(p.words[p.pos].text, "=") && !p.words[p.pos].quoted {
		name, value, _ := strings.Cut(p.words[p.pos].text, "=")
		if !slices.Contains(names, name) || value == "" {
			return nil, fmt.Errorf("%q is not a field of a %s; use one of %s",
				p.words[p.pos].text, what, strings.Join(names, ", "))
		}
		list = append(list, cibxml.Attr{Name: name, Value: value})
		p.pos++
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("%s must be followed by at least one NAME=VALUE, where NAME is one of %s",
			what, strings.Join(names, ", "))
	}
	return list, nil
}

func withSettings(e *cibxml.Element, list []cibxml.Attr) *cibxml.Element {
	for _, a := range list {
		e.Set(a.Name, a.Value)
	}
	return e
}

// resource reads CLASS:PROVIDER:TYPE. Each part may be empty.
func (p *parser) resource() (func(id string) *cibxml.Element, error) {
	text, err := p.take("the agent after resource")
	if err != nil {
		return nil, err
	}
	parts := strings.Split(text, ":")
	if len(parts) > 3 || strings.Trim(text, ":") == "" {
		return nil, fmt.Errorf("%q is not an agent; write CLASS:PROVIDER:TYPE, where each may be empty", text)
	}
	names := []string{"class", "provider", "type"}
	if len(parts) == 2 { // class:type, as systemd:nginx
		names = []string{"class", "type"}
	}
	return func(id string) *cibxml.Element {
		e := cibxml.New("rsc_expression", "id", id)
		for i, v := range parts {
			if v != "" {
				e.Set(names[i], v)
			}
		}
		return e
	}, nil
}

// operation reads NAME [interval=TIME].
func (p *parser) operation() (func(id string) *cibxml.Element, error) {
	name, err := p.take("the operation after op")
	if err != nil {
		return nil, err
	}
	interval := ""
	if p.more() && strings.HasPrefix(p.words[p.pos].text, "interval=") {
		interval = strings.TrimPrefix(p.words[p.pos].text, "interval=")
		p.pos++
	}
	return func(id string) *cibxml.Element {
		e := cibxml.New("op_expression", "id", id, "name", name)
		if interval != "" {
			e.Set("interval", interval)
		}
		return e
	}, nil
}
