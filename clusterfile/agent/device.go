package agent

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/metadata"
	"github.com/holdfast-ha/holdfast/cib/value"
)

// checkDevice finds values of pcmk_* parameters with which a device could not fence, or two nodes would fence each other.
func checkDevice(a *metadata.Agent, params map[string]string) []Finding {
	var found []Finding
	if part := noDelay(params["pcmk_delay_base"]); part != "" {
		found = append(found, Finding{"pcmk_delay_base", fmt.Sprintf("is %q, but %s is not a duration such as 5s",
			params["pcmk_delay_base"], part)})
	}
	actions := make([]string, len(a.Actions))
	for i, x := range a.Actions {
		actions[i] = x.Name
	}
	for _, name := range sorted(params) {
		known := actions
		switch {
		case name == "pcmk_host_argument":
			known = append(paramNames(a), "none")
		case !strings.HasPrefix(name, "pcmk_") || !strings.HasSuffix(name, "_action"):
			continue
		}
		if near := misspelled(params[name], known); near != "" {
			found = append(found, Finding{name, fmt.Sprintf("is %q; did you mean %q?", params[name], near)})
		}
	}
	return found
}

// noDelay finds what is no time span in a delay, or in one for each node: n1:1s;n2:5s. It would count as no delay, with which two nodes
// fence each other.
func noDelay(text string) string {
	for _, part := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune("; \t\n", r) }) {
		if _, err := value.Duration(part[strings.LastIndexAny(part, ":=")+1:]); err != nil {
			return part
		}
	}
	return ""
}
