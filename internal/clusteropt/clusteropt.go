// Package clusteropt is the table of cluster options: their names, aliases, types and defaults.
package clusteropt

// Kind is the type of an option's value.
type Kind uint8

// The kinds of values.
const (
	Text Kind = iota
	Boolean
	Integer
	Score
	Span
	Percentage
	Word
)

// Option is a row of the table.
type Option struct {
	// Name is the name in Pacemaker 2. Alias is the name in Pacemaker 3.0.2 if that differs; it wins if both are set.
	Name, Alias string
	// UpgradeRenames is set if an upgrade to the schema of Pacemaker 3 writes the alias.
	UpgradeRenames bool
	Kind           Kind
	// Default3 replaces Default under the schema of Pacemaker 3, unless it is "".
	Default, Default3 string
	// Values are those of a Word. They match in any case, unless ExactCase is set.
	Values    []string
	ExactCase bool
	// Min is the lowest Integer that editors accept. Words are values that they accept besides those of the kind.
	Min   int
	Words []string
	Help  string
	// Ignored says why the option has no effect on a Holdfast cluster. It is "" for all others.
	Ignored string
	// Advanced options are left out of short lists. Own options are set by the cluster.
	Advanced, Own bool
}

// Find returns the option with that name or alias, nil if there is none.
func Find(name string) *Option {
	for i := range All {
		if o := &All[i]; name != "" && (o.Name == name || o.Alias == name) {
			return o
		}
	}
	return nil
}

// ListNames returns all names of a property in their order of precedence.
func ListNames(name string) []string {
	if o := Find(name); o != nil && o.Alias != "" {
		return []string{o.Alias, o.Name}
	}
	return []string{name}
}

// ExplainIgnored says why Holdfast ignores a setting. It returns "" if the setting applies or repeats the default.
func ExplainIgnored(name, value string) string {
	if o := Find(name); o != nil && o.Ignored != "" && value != "" && value != o.Default {
		return "has no effect in Holdfast: " + o.Ignored
	}
	return ""
}
