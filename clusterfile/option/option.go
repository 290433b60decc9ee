// Package option knows the names and types of the options in a cluster's configuration: cluster properties, meta
// attributes, attributes of operations, and the parameters that every fence device has.
package option

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/internal/clusteropt"
)

// Kind is the type of an option's value.
type Kind uint8

const (
	Text       = Kind(clusteropt.Text)
	Boolean    = Kind(clusteropt.Boolean)
	Integer    = Kind(clusteropt.Integer)
	Score      = Kind(clusteropt.Score) // a number up to INFINITY
	Span       = Kind(clusteropt.Span)  // a time span; a number without a unit is in seconds
	Percentage = Kind(clusteropt.Percentage)
	Word       = Kind(clusteropt.Word) // one of Values; upper and lower case are the same
)

// Option is one option.
type Option struct {
	Name    string
	Kind    Kind
	Default string
	Values  []string // of a Word
	// Min is the lowest value of an Integer.
	Min int
	// Words are values that are accepted in addition to those of Kind, such as -1 for a time span.
	Words []string
	Help  string
	// Advanced options are for people who know exactly why they need them.
	Advanced bool
	// Own marks options that the cluster sets itself. Setting them has no effect or does harm.
	Own bool
	// Private options have values that are not shown.
	Private bool
}

// TypeName describes, for people, which values the option accepts.
func (o *Option) TypeName() string {
	switch o.Kind {
	case Boolean:
		return "true or false"
	case Integer:
		return "a whole number"
	case Score:
		return "a score: a whole number, INFINITY or -INFINITY"
	case Span:
		return "a duration such as 20s, 5min or 1h"
	case Percentage:
		return "a percentage such as 80%"
	case Word:
		return "one of " + strings.Join(o.Values, ", ")
	}
	return "a text"
}

// Check says what is wrong with a value. It returns nil when the value is valid.
func (o *Option) Check(text string) error {
	if slices.Contains(o.Words, text) {
		return nil
	}
	ok := true
	switch o.Kind {
	case Boolean:
		_, err := value.Bool(text)
		ok = err == nil
	case Integer:
		n, err := strconv.Atoi(strings.TrimSpace(text))
		if err == nil && n < o.Min {
			return fmt.Errorf("is %s, must be at least %d", text, o.Min)
		}
		ok = err == nil
	case Score:
		_, err := value.Score(text)
		ok = err == nil
	case Span:
		_, err := value.Duration(text)
		ok = err == nil
	case Percentage:
		n, err := strconv.Atoi(strings.TrimSuffix(strings.TrimSpace(text), "%"))
		ok = err == nil && n >= 0
	case Word:
		ok = slices.ContainsFunc(o.Values, func(v string) bool { return strings.EqualFold(v, text) })
	}
	if !ok {
		return fmt.Errorf("is %q, must be %s", text, o.TypeName())
	}
	return nil
}

// Table is a set of options.
type Table []Option

// replication is every property in which an agent keeps what is agreed about a replicated service.
var replication = Option{Name: cib.Agreement, Kind: Text, Own: true, Help: "Shared state of a replicated service. " +
	"Its agent sets it."}

// Find returns the option that has this name, or had it before Pacemaker 3, nil when there is none.
func (t Table) Find(name string) *Option {
	if strings.HasPrefix(name, replication.Name) {
		return &replication
	}
	for _, n := range cib.OptionNames(name) {
		for i := range t {
			if t[i].Name == n {
				return &t[i]
			}
		}
	}
	return nil
}

// Names lists the options.
func (t Table) Names() []string {
	names := make([]string, len(t))
	for i := range t {
		names[i] = t[i].Name
	}
	return names
}

// renamed has the names that other versions of Pacemaker use for options in these tables.
var renamed = map[string]string{
	"default-resource-stickiness": "resource-stickiness",
	"master-max":                  "promoted-max", "master-node-max": "promoted-node-max", "ordered_set": "ordered",
	"stickiness": "resource-stickiness", "managed": "is-managed", "failure_timeout": "failure-timeout",
	"stop-removed-actions": "stop-orphan-actions",
}

// Suggest returns the name that was probably meant, or "" when none is similar.
func (t Table) Suggest(name string) string {
	if o := clusteropt.Find(name); o != nil && t.Find(o.Name) != nil {
		return o.Name
	}
	if new, ok := renamed[name]; ok && t.Find(new) != nil {
		return new
	}
	dashed := strings.ReplaceAll(strings.ToLower(name), "_", "-")
	if t.Find(dashed) != nil {
		return dashed
	}
	return Nearest(name, t.Names())
}

// Nearest returns the word that is most similar to text, or "" when the difference is too big for a typing error.
func Nearest(text string, words []string) string {
	best, at := max(3, len(text)/4+1), ""
	for _, w := range words {
		if d := distance(text, w); d < best && d < len(text) {
			best, at = d, w
		}
	}
	return at
}

// distance is the Levenshtein distance: the lowest number of bytes that must be inserted, deleted or replaced. Upper and
// lower case count as the same.
func distance(a, b string) int {
	a, b = strings.ToLower(a), strings.ToLower(b)
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			replace := diagonal
			if a[i] != b[j] {
				replace++
			}
			diagonal = row[j+1]
			row[j+1] = min(replace, diagonal+1, row[j]+1)
		}
	}
	return row[len(b)]
}
