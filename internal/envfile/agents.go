package envfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// PacemakerFiles have the environment of Pacemaker's agents, on rpm and on deb systems.
var PacemakerFiles = []string{"/etc/sysconfig/pacemaker", "/etc/default/pacemaker"}

// ownFiles override PacemakerFiles.
var ownFiles = []string{"/etc/sysconfig/holdfast", "/etc/default/holdfast"}

// Read parses a file below root. A missing file has no variables.
func Read(root, path string, getenv func(string) string) ([]Variable, []error) {
	text, err := os.ReadFile(filepath.Join(root, path))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, []error{fmt.Errorf("cannot read the environment file: %w", err)}
	}
	return Parse(path, string(text), getenv)
}

// IsReserved reports whether a variable belongs to the protocol between a daemon and its supervisor.
func IsReserved(name string) bool {
	return name == "NOTIFY_SOCKET" || name == "WATCHDOG_USEC" || name == "WATCHDOG_PID" ||
		name == "LISTEN_PID" || strings.HasPrefix(name, "LISTEN_FD")
}

// ReadAgentEnvironment returns the NAME=VALUE pairs of the environment files below root. Later pairs override earlier
// ones.
func ReadAgentEnvironment(root string) (pairs []string, problems []error) {
	assigned := map[string]string{}
	getenv := func(name string) string {
		if value, ok := assigned[name]; ok {
			return value
		}
		return os.Getenv(name)
	}
	for _, paths := range [][]string{PacemakerFiles, ownFiles} {
		for _, path := range paths {
			variables, skipped := Read(root, path, getenv)
			problems = append(problems, skipped...)
			for _, v := range variables {
				if !IsReserved(v.Name) {
					pairs, assigned[v.Name] = append(pairs, v.Name+"="+v.Value), v.Value
				}
			}
		}
	}
	return pairs, problems
}

// Merge joins lists of NAME=VALUE pairs, and keeps the last value of each name.
func Merge(lists ...[]string) (merged []string) {
	index := map[string]int{}
	for _, pair := range slices.Concat(lists...) {
		name, _, _ := strings.Cut(pair, "=")
		if i, ok := index[name]; ok {
			merged[i] = pair
		} else {
			index[name], merged = len(merged), append(merged, pair)
		}
	}
	return merged
}

// Apply adds the environment files to the environment of this process, which its agents inherit. The daemons do this
// themselves, and not their units, so that it also works without systemd. It returns an error for each skipped line.
func Apply(root string) []error {
	pairs, problems := ReadAgentEnvironment(root)
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		if err := os.Setenv(name, value); err != nil {
			problems = append(problems, fmt.Errorf("cannot set %s: %w", name, err))
		}
	}
	return problems
}
