// Package unitname maps the type of a resource to its systemd unit.
package unitname

import (
	"path"
	"slices"
	"strings"
)

// HasSuffix reports whether a name ends in one of the unit types that can be resources.
func HasSuffix(name string) bool {
	return slices.Contains([]string{".service", ".socket", ".mount", ".timer", ".path"}, path.Ext(name))
}

// Complete adds ".service" to a name without such a suffix.
func Complete(name string) string {
	if HasSuffix(name) {
		return name
	}
	return name + ".service"
}

// Template returns the template of an instance, or else the complete name.
func Template(name string) string {
	name = Complete(name)
	if prefix, _, isInstance := strings.Cut(name, "@"); isInstance {
		return prefix + "@" + path.Ext(name)
	}
	return name
}
