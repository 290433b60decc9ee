// Package pgsettings reads and writes a list of PostgreSQL settings as one line: name='value' name='value'.
package pgsettings

import (
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"unicode"
)

// Settings maps the lower-case name of a setting to its value.
type Settings map[string]string

// reserved are the settings that cannot be set for all servers, with the reason.
var reserved = []struct{ names, why string }{
	{"primary_conninfo primary_slot_name synchronous_standby_names hot_standby allow_alter_system",
		"the agent sets it"},
	{"promote_trigger_file archive_cleanup_command", "the agent turns it off"},
	{"port config_file", "use the agent's parameter of the same name"},
	{"data_directory", "use the agent's parameter pgdata"},
	{"recovery_min_apply_delay", "use the agent's parameters delayed_nodes and apply_delay"},
	{"include include_dir include_if_exists", "it is a directive, not a setting"},
}

// CheckName returns an error for a name that is malformed or reserved.
func CheckName(name string) error {
	isValid := func(r rune) bool { return r == '_' || r == '.' || r >= 'a' && r <= 'z' || r >= '0' && r <= '9' }
	parts := strings.Split(name, ".")
	if strings.TrimFunc(name, isValid) != "" || len(parts) > 2 ||
		slices.ContainsFunc(parts, func(part string) bool { return part == "" || part[0] >= '0' && part[0] <= '9' }) {
		return fmt.Errorf("invalid setting name %q: use a form such as work_mem or auto_explain.log_format", name)
	}
	if strings.HasPrefix(name, "recovery_target") {
		return fmt.Errorf("cannot set %s: a recovery target would stop a standby, which normally replays all WAL", name)
	}
	for _, r := range reserved {
		if slices.Contains(strings.Fields(r.names), name) {
			return fmt.Errorf("cannot set %s: %s", name, r.why)
		}
	}
	return nil
}

// Add checks a setting and adds it. Names are case-insensitive, as in PostgreSQL.
func (s Settings) Add(name, value string) error {
	name = strings.ToLower(name)
	if err := CheckName(name); err != nil {
		return err
	}
	if strings.ContainsFunc(value, unicode.IsControl) {
		return fmt.Errorf("invalid value for %s: it contains a control character", name)
	}
	if _, exists := s[name]; exists {
		return fmt.Errorf("invalid settings: %s is given twice", name)
	}
	s[name] = value
	return nil
}

// Names returns the names in alphabetical order.
func (s Settings) Names() []string { return slices.Sorted(maps.Keys(s)) }

// String returns the line that Parse reads.
func (s Settings) String() string {
	var words []string
	for _, name := range s.Names() {
		words = append(words, name+"='"+strings.ReplaceAll(s[name], "'", "''")+"'")
	}
	return strings.Join(words, " ")
}

// Digest is a short value that changes with the settings.
func (s Settings) Digest() string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(s.String()))) }

// Parse reads a line. A value without spaces needs no quotes, and a quote inside quotes is doubled.
func Parse(line string) (Settings, error) {
	s := Settings{}
	for line = strings.TrimSpace(line); line != ""; line = strings.TrimSpace(line) {
		name, rest, found := strings.Cut(line, "=")
		if !found {
			return nil, fmt.Errorf("invalid setting %q: use NAME=VALUE", line)
		}
		value, rest, err := cutValue(rest)
		if err != nil {
			return nil, fmt.Errorf("invalid value for %s: %w", name, err)
		}
		if err := s.Add(name, value); err != nil {
			return nil, err
		}
		line = rest
	}
	return s, nil
}

func cutValue(text string) (value, rest string, err error) {
	rest, quoted := strings.CutPrefix(text, "'")
	if !quoted {
		value, rest, _ = strings.Cut(text, " ")
		return value, rest, nil
	}
	for {
		part, after, closed := strings.Cut(rest, "'")
		if !closed {
			return "", "", errors.New("the closing quote is missing")
		}
		value += part
		if rest, quoted = strings.CutPrefix(after, "'"); !quoted {
			return value, rest, nil
		}
		value += "'"
	}
}
