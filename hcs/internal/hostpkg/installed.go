package hostpkg

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Package is an installed package.
type Package struct {
	Name string
	// Depends has a list of alternatives for each dependency.
	Depends [][]Dependency
	// Automatic marks a deb that apt has installed only for other packages.
	Automatic bool
}

// Dependency is a package or capability, with an optional version constraint such as >= 2.0.
type Dependency struct{ Name, Operator, Version string }

func (d Dependency) String() string {
	return strings.TrimSpace(d.Name + " " + d.Operator + " " + d.Version)
}

// ListInstalled returns the debs and rpms of the system below root.
func ListInstalled(ctx context.Context, root string) ([]Package, error) {
	var all []Package
	if hasDpkg(root) {
		out, err := exec.CommandContext(ctx, "dpkg-query", "--admindir="+filepath.Join(root, dpkgDir), "--show",
			`--showformat=${db:Status-Status}\t${Package}\t${Pre-Depends},${Depends}\n`).Output()
		if err != nil {
			return nil, fmt.Errorf("cannot list the packages with dpkg-query: %w", err)
		}
		states, _ := os.ReadFile(filepath.Join(root, "var/lib/apt/extended_states")) // apt may never have run
		all = parseDebs(string(out), string(states))
	}
	if hasRPM(root) {
		out, err := exec.CommandContext(ctx, "rpm", "--root", root, "--query", "--all", "--queryformat",
			`%{NAME}[\t%{REQUIRENAME} %{REQUIREFLAGS:depflags} %{REQUIREVERSION}]\n`).Output()
		if err != nil {
			return nil, fmt.Errorf("cannot list the packages with rpm: %w", err)
		}
		all = append(all, parseRPMs(string(out))...)
	}
	return all, nil
}

var (
	debDependency = regexp.MustCompile(`^\s*([^\s:(]+)(?::\w+)?\s*(?:\(\s*([<=>]+)\s*([^)\s]+)\s*\))?`)
	automatic     = regexp.MustCompile(`(?m)^Package: (\S+)\n(?:.+\n)*?Auto-Installed: 1$`)
)

func parseDebs(list, extendedStates string) (all []Package) {
	isAutomatic := map[string]bool{}
	for _, m := range automatic.FindAllStringSubmatch(extendedStates, -1) {
		isAutomatic[m[1]] = true
	}
	for line := range strings.Lines(list) {
		fields := strings.Split(line, "\t")
		if len(fields) != 3 || fields[0] == "config-files" || fields[0] == "not-installed" {
			continue
		}
		p := Package{Name: fields[1], Automatic: isAutomatic[fields[1]]}
		for dependency := range strings.SplitSeq(fields[2], ",") {
			var alternatives []Dependency
			for text := range strings.SplitSeq(dependency, "|") {
				if m := debDependency.FindStringSubmatch(text); m != nil {
					alternatives = append(alternatives, Dependency{m[1], m[2], m[3]})
				}
			}
			if alternatives != nil {
				p.Depends = append(p.Depends, alternatives)
			}
		}
		all = append(all, p)
	}
	return all
}

func parseRPMs(list string) (all []Package) {
	for line := range strings.Lines(list) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		p := Package{Name: fields[0]}
		for _, text := range fields[1:] {
			// A rich dependency, in parentheses, keeps the parenthesis in its name and so matches no package.
			words := append(strings.Fields(text), "", "", "")
			p.Depends = append(p.Depends, []Dependency{{words[0], words[1], words[2]}})
		}
		all = append(all, p)
	}
	return all
}

var upstreamVersion = regexp.MustCompile(`^(?:(\d+):)?(\d+(?:\.\d+)*)(.*)$`)

// Accepts reports whether a plain version such as 3.0.2 meets the constraint.
func (d Dependency) Accepts(version string) bool {
	if d.Operator == "" {
		return true
	}
	m := upstreamVersion.FindStringSubmatch(d.Version)
	if m == nil {
		return false
	}
	order := slices.CompareFunc(strings.Split(version, "."), strings.Split(m[2], "."), func(a, b string) int {
		if len(a) != len(b) {
			return len(a) - len(b)
		}
		return strings.Compare(a, b)
	})
	switch epoch, suffix := strings.Trim(m[1], "0"), m[3]; {
	case epoch != "":
		order = -1
	case order == 0 && strings.HasPrefix(suffix, "~"):
		order = 1
	case order == 0 && suffix != "":
		order = -1
	}
	switch {
	case order < 0:
		return strings.Contains(d.Operator, "<")
	case order > 0:
		return strings.Contains(d.Operator, ">")
	}
	return strings.Contains(d.Operator, "=")
}
