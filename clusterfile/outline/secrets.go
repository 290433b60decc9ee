package outline

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/BurntSushi/toml"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile"
	"github.com/holdfast-ha/holdfast/clusterfile/agent"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

// Secrets tells secret settings from others: by their name, or because an agent declares them private.
type Secrets struct {
	// Private are the parameter names that agents declare private.
	Private []string
}

// Has reports whether the value of a setting with this name must not be shown.
func (s Secrets) Has(name string) bool {
	return agent.LooksSecret(name) || slices.Contains(s.Private, name)
}

// Hide returns a tree with a placeholder for every secret.
func (s Secrets) Hide(e *cibxml.Element) *cibxml.Element {
	return s.replace(e, func(string) string { return redact.Placeholder })
}

// Values lists the secrets in a tree.
func (s Secrets) Values(e *cibxml.Element) (values []string) {
	s.replace(e, func(secret string) string {
		values = append(values, secret)
		return secret
	})
	return values
}

// ListPublicNames lists the ids, node names, agent types and user names in a tree. Readers see them anyway, so hiding
// a password that equals one of them in free text would reveal it.
func ListPublicNames(e *cibxml.Element) (names []string) {
	e.Walk(func(e *cibxml.Element) bool {
		names = append(names, e.ID(), e.Get("uname"), e.Get("type"))
		if redact.IsUserName(e.Get("name")) {
			names = append(names, e.Get("value"))
		}
		return true
	})
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

// A secret is replaced by its number between two private-use characters while configurations are compared.
var numbered = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile("\ue000[0-9]+\ue001") })

// Diff is the package's Diff with a placeholder for every secret. A secret that has changed is still listed.
func (s Secrets) Diff(old, new *cibxml.Element) []Change {
	numbers := map[string]string{}
	number := func(secret string) string {
		if numbers[secret] == "" {
			numbers[secret] = "\ue000" + strconv.Itoa(len(numbers)) + "\ue001"
		}
		return numbers[secret]
	}
	changes := Diff(s.replace(old, number), s.replace(new, number))
	for _, c := range changes {
		for i := range c.Settings {
			for _, v := range []*string{&c.Settings[i].Old, &c.Settings[i].New} {
				if strings.Contains(*v, "\ue000") {
					*v = numbered().ReplaceAllString(*v, redact.Placeholder)
				}
			}
		}
	}
	return changes
}

// replace returns a tree in which every secret is replaced. Subtrees without one are shared.
func (s Secrets) replace(e *cibxml.Element, with func(secret string) string) *cibxml.Element {
	if e == nil {
		return nil
	}
	out := e
	for _, a := range e.Attrs {
		var v string
		if a.Name == "value" && a.Value != "" && s.Has(e.Get("name")) {
			v = with(a.Value)
		} else {
			v = redact.Embedded(a.Value, with)
		}
		if v != a.Value {
			out = out.WithAttr(a.Name, v)
		}
	}
	var children []*cibxml.Element
	for i, child := range e.Children {
		if next := s.replace(child, with); next != child {
			if children == nil {
				children = slices.Clone(e.Children)
			}
			children[i] = next
		}
	}
	if children != nil {
		out = out.WithChildren(children)
	}
	return out
}

// fromFile matches a parameter of a cluster file whose value is read from a file: NAME = { file = ... } or NAME.file.
var fromFile = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`([\w-]+)["']?\s*(?:=\s*\{|\.|\]\s)\s*file\s*=`)
})

// WithFile also treats the parameters as private that a cluster file reads from files.
func (s Secrets) WithFile(text string) Secrets {
	private := slices.Clone(s.Private)
	if strings.Contains(text, "file") {
		for _, m := range fromFile().FindAllStringSubmatch(text, -1) {
			private = append(private, m[1])
		}
	}
	slices.Sort(private)
	return Secrets{Private: slices.Compact(private)}
}

// HideFile returns a cluster file with a placeholder for every secret, and the secrets. It is written again from its
// values, because comments may hold secrets too.
func (s Secrets) HideFile(text string) (hidden string, values []string, err error) {
	var tree map[string]any
	if _, err := toml.Decode(text, &tree); err != nil {
		var at toml.ParseError
		errors.As(err, &at) // its message may quote a secret
		return "", nil, fmt.Errorf("invalid TOML in line %d", at.Position.Line)
	}
	hide := func(secret string) string {
		values = append(values, secret)
		return redact.Placeholder
	}
	for key, v := range tree {
		if slices.Contains(clusterfile.Own, key) { // totem.token is a timeout
			tree[key] = Secrets{}.hideValue(key, v, func(string) bool { return false }, hide)
		} else {
			tree[key] = s.hideValue(key, v, s.Has, hide)
		}
	}
	var b strings.Builder
	enc := toml.NewEncoder(&b)
	enc.Indent = ""
	err = enc.Encode(tree)
	return b.String(), values, err
}

// hideValue replaces the secrets in a decoded TOML value.
func (s Secrets) hideValue(key string, v any, isSecret func(string) bool, hide func(string) string) any {
	switch v := v.(type) {
	case map[string]any:
		for k, item := range v {
			v[k] = s.hideValue(k, item, isSecret, hide)
		}
		return v
	case []map[string]any:
		for _, table := range v {
			s.hideValue(key, table, isSecret, hide)
		}
		return v
	case []any:
		for i, item := range v {
			v[i] = s.hideValue(key, item, isSecret, hide)
		}
		return v
	}
	text, isText := v.(string)
	switch {
	case isSecret(key):
		return hide(fmt.Sprint(v))
	case !isText:
		return v
	case !strings.HasPrefix(strings.TrimSpace(text), "<"):
		return redact.Embedded(text, hide)
	}
	e, err := cibxml.Parse(text)
	if err != nil {
		return hide(text)
	}
	return s.replace(e, hide).String()
}
