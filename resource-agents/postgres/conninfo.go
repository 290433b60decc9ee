package postgres

import (
	"regexp"
	"slices"
	"strings"
)

// conninfoPair matches a setting in a libpq connection string: a key, and a value with or without quotes.
var conninfoPair = regexp.MustCompile(`(?s)([^\s=]+)\s*=\s*(?:'((?:[^'\\]|\\.)*)'|((?:[^\s\\]|\\.)*))`)

var conninfoEscape = regexp.MustCompile(`(?s)\\(.)`)

// readConninfoValue returns the last value of a key, which is the one that libpq uses.
func readConninfoValue(conninfo, key string) string {
	for _, pair := range slices.Backward(conninfoPair.FindAllStringSubmatch(conninfo, -1)) {
		if pair[1] == key {
			return conninfoEscape.ReplaceAllString(pair[2]+pair[3], "$1")
		}
	}
	return ""
}

// reservedConninfoKeys are ignored in the parameter conninfo. The agent chooses the server, the synchronous quorum goes
// by the node's name, and the check before a reconnect needs target_session_attrs.
var reservedConninfoKeys = []string{"host", "hostaddr", "application_name", "target_session_attrs"}

func removeConninfoKeys(conninfo string, keys ...string) string {
	return conninfoPair.ReplaceAllStringFunc(conninfo, func(pair string) string {
		if slices.Contains(keys, conninfoPair.FindStringSubmatch(pair)[1]) {
			return ""
		}
		return pair
	})
}

// findService returns the lines of a section in the text of a libpq service file.
func findService(file, name string) (section string, isFound bool) {
	for line := range strings.Lines(file) {
		switch line = strings.TrimSpace(line); {
		case !isFound:
			isFound = strings.HasPrefix(line, "["+name+"]")
		case strings.HasPrefix(line, "["):
			return section, true
		default:
			section += line + "\n"
		}
	}
	return section, isFound
}
