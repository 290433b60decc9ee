package agent

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
	"github.com/holdfast-ha/holdfast/internal/redact"
)

// Finding is a remark about a parameter. Name is "" when it concerns no single parameter.
type Finding struct{ Name, Message string }

// CheckParams finds three kinds of problems: parameters that the agent does not have, values that it cannot read, and
// required parameters that are missing. For fence devices, the pcmk_* parameters are accepted too.
func CheckParams(ref Ref, a *metadata.Agent, params map[string]string) []Finding {
	var found []Finding
	for _, name := range sorted(params) {
		if msg := checkParam(ref, a, name, params[name]); msg != "" {
			found = append(found, Finding{name, msg})
		}
	}
	for i := range a.Params {
		p := &a.Params[i]
		if _, given := params[p.Name]; given || !p.Required || p.HasDefault && p.Default != "" || FilledIn(ref, p.Name) ||
			replacedBy(a, p, params) || givenInOldForm(a, p, params) {
			continue
		}
		msg := fmt.Sprintf("agent %s needs the parameter %s", ref, p.Name)
		if p.Short != "" && !strings.EqualFold(p.Short, p.Name) {
			msg += fmt.Sprintf(" (%s)", oneLine(p.Short))
		}
		found = append(found, Finding{"", msg})
	}
	return found
}

func checkParam(ref Ref, a *metadata.Agent, name, text string) string {
	if ref.Class == "stonith" {
		if o := option.Fence.Find(name); o != nil {
			if err := o.Check(text); err != nil {
				return err.Error()
			}
			return ""
		}
	}
	p := a.Param(name)
	if p == nil && ref.Class == "ocf" && ref.Provider != "holdfast" && slices.Contains(tracing, name) {
		return ""
	}
	if p == nil {
		names := paramNames(a)
		if ref.Class == "stonith" {
			names = append(names, option.Fence.Names()...)
		}
		msg := fmt.Sprintf("agent %s has no parameter of this name", ref)
		if near := option.Nearest(name, names); near != "" {
			msg += fmt.Sprintf("; did you mean %q?", near)
		}
		return msg
	}
	if p.Type == "select" && len(p.Values) > 0 && !slices.Contains(p.Values, text) {
		return fmt.Sprintf("is %q, must be one of %s", text, strings.Join(p.Values, ", "))
	}
	// The types in metadata are not reliable. If an agent's own default does not fit the type, the type is ignored. So it is for a word
	// that the description explains, such as force_unmount=safe of Filesystem.
	if !fits(p.Type, text) && (p.Default == "" || fits(p.Type, p.Default)) && !(justLetters().MatchString(text) && hasWord(p.Long, text)) {
		return fmt.Sprintf("is %q, but agent %s expects %s", text, ref, p.Type)
	}
	return slip(p, text)
}

// tracing are parameters of every agent that is a shell script with the usual functions. None declares them.
var tracing = []string{"trace_ra", "trace_file", "trace_dir"}

var justLetters = pattern(`^[a-z]{3,}$`)

// fits reports whether a value has a type of the agent's metadata.
func fits(kind, text string) bool {
	var err error
	switch kind {
	case "boolean":
		_, err = value.Bool(text)
	case "integer":
		_, err = strconv.ParseInt(text, 10, 64)
	}
	return err == nil
}

// FilledIn reports whether a parameter does not have to be set. The cluster sets some parameters for each action of a fence
// agent, and a node knows others itself, such as its SBD_DEVICE.
func FilledIn(ref Ref, param string) bool {
	isPerAction := slices.Contains([]string{"action", "port", "plug", "nodename", "nodeid"}, param)
	return ref.Class == "stonith" && (isPerAction ||
		fencekind.Classify(ref.Type) == fencekind.SBD && param == "devices")
}

// replacedBy reports whether p is the old name of a parameter that is set, or that is reported as missing itself.
func replacedBy(a *metadata.Agent, p *metadata.Param, params map[string]string) bool {
	for _, n := range p.ReplacedBy {
		if _, ok := params[n]; ok || a.Param(n) != nil && a.Param(n).Required {
			return true
		}
	}
	// Some fence agents list old names as separate parameters, and do not say what replaces them.
	return p.Deprecated && len(p.ReplacedBy) == 0
}

// givenInOldForm reports whether p is set under an old name. A parameter may have been renamed more than once.
func givenInOldForm(a *metadata.Agent, p *metadata.Param, params map[string]string) bool {
	names := []string{p.Name}
	for i := 0; i < len(names); i++ {
		for _, old := range a.Params {
			if slices.Contains(old.ReplacedBy, names[i]) && !slices.Contains(names, old.Name) {
				names = append(names, old.Name)
			}
		}
	}
	return slices.ContainsFunc(names, func(name string) bool { _, given := params[name]; return given })
}

// Secret returns the names of the parameters whose values are not shown to people.
func Secret(a *metadata.Agent) []string {
	if a == nil {
		return nil
	}
	return a.SecureParams()
}

// IsSecret reports whether the value of a parameter must not be shown. That is so when the agent says it or when the name
// suggests it. a may be nil. A user name is not secret, although Pacemaker leaves it out of its digests together with the
// password.
func IsSecret(a *metadata.Agent, name string) bool {
	return LooksSecret(name) || name != "user" && slices.Contains(Secret(a), name)
}

// LooksSecret guesses from its name whether a parameter is secret. It is used when the agent is not installed.
func LooksSecret(name string) bool { return redact.IsSecretName(name) }

func paramNames(a *metadata.Agent) []string {
	names := make([]string, len(a.Params))
	for i := range a.Params {
		names[i] = a.Params[i].Name
	}
	return names
}

func sorted(m map[string]string) []string {
	names := make([]string, 0, len(m))
	for n := range m {
		names = append(names, n)
	}
	slices.Sort(names)
	return names
}

func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }
