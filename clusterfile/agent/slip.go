package agent

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/cib/metadata"
)

var (
	// letters that are typed in place of digits: O for 0, l or I for 1
	almostNumber = pattern(`^-?[0-9oOlI]*[0-9][0-9oOlI]*$`)
	portName     = pattern(`(?i)(^|_)port$`)
	almostPort   = pattern(`^[0-9]+[a-zA-Z][0-9a-zA-Z]*$`)
	numberName   = pattern(`(?i)^(table|metric|portno|bwlimit|cipher)$`)
	deviceName   = pattern(`(?i)^(nic|interface|iface|dev)$`)
	almostDevice = pattern(`^(eth|ens|eno|bond|team|wlan|vlan)[0-9]*[oOlI][0-9oOlI]*$`)
)

var truths = []string{"true", "false", "yes", "no", "on", "off"}

// slip finds values that are almost certainly typing errors, in parameters that accept any text according to the agent.
// Most agents declare addresses in this way, and many also numbers.
func slip(p *metadata.Param, text string) string {
	if text == "" || text == p.Default || p.Type == "integer" || p.Type == "boolean" {
		return ""
	}
	if _, err := strconv.Atoi(p.Default); (err == nil || numberName().MatchString(p.Name)) && almostNumber().MatchString(text) {
		if _, err := strconv.Atoi(text); err != nil {
			return fmt.Sprintf("is %q, which is not a number: it has a letter in place of a digit", text)
		}
	}
	if _, err := strconv.Atoi(p.Default); err == nil && portName().MatchString(p.Name) && almostPort().MatchString(text) {
		return fmt.Sprintf("is %q, which is not a port number", text)
	}
	if deviceName().MatchString(p.Name) && almostDevice().MatchString(text) {
		return fmt.Sprintf("is %q, which looks like an interface name with a letter in place of a digit", text)
	}
	for _, word := range truths[:4] {
		if p.Default != word || len(text) < 3 || contains(truths, strings.ToLower(text)) {
			continue
		}
		for _, meant := range truths[:3] {
			if mangled(strings.ToLower(text), meant) {
				return fmt.Sprintf("is %q; did you mean %q?", text, meant)
			}
		}
	}
	// A relative path would depend on the directory in which the agent is started.
	if p.Name == "directory" && strings.Contains(text, "/") && !strings.HasPrefix(text, "/") {
		return fmt.Sprintf("is %q; did you mean %q?", text, "/"+text)
	}
	return wrongAddress(p.Name, text)
}

// mangled reports whether a text is a word whose letters are in another order, or that has one letter too few or too many.
func mangled(text, word string) bool {
	a, b := []byte(text), []byte(word)
	if len(a) == len(b) {
		slices.Sort(a)
		slices.Sort(b)
		return string(a) == string(b)
	}
	if len(a) > len(b) {
		a, b = b, a
	}
	for i := range b {
		if len(b) == len(a)+1 && string(slices.Delete(slices.Clone(b), i, i+1)) == string(a) {
			return true
		}
	}
	return false
}
