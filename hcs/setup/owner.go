package setup

import (
	"debug/buildinfo"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// module is what every program of Holdfast says that it was built from.
const module = "github.com/holdfast-ha/holdfast"

// mark is in every text that is installed.
var mark = regexp.MustCompile(`(?i)\b(holdfast|hcs)\b`)

// ours reports whether what is at a path is an earlier state of f, and not something of somebody else under the same name.
func ours(at string, f *file) bool {
	info, err := os.Lstat(at)
	if err != nil {
		return false
	}
	if (f.link != "" || f.program != "") && !info.Mode().IsRegular() {
		to, err := os.Readlink(at)
		return err == nil && (filepath.Base(to) == filepath.Base(f.link) || slices.Contains(programs, filepath.Base(to)))
	}
	if !info.Mode().IsRegular() {
		return false
	}
	if f.program != "" || f.link != "" { // earlier versions had the daemons where their links are now
		built, err := buildinfo.ReadFile(at)
		return err == nil && built.Main.Path == module
	}
	text, err := os.ReadFile(at)
	return err == nil && mark.Match(text)
}

func isThere(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// conflicts collects files that may not be replaced, by the reason.
type conflicts struct {
	reasons []string
	files   map[string][]string
}

func (c *conflicts) add(reason, path string) {
	if c.files == nil {
		c.files = map[string][]string{}
	}
	if c.files[reason] == nil {
		c.reasons = append(c.reasons, reason)
	}
	c.files[reason] = append(c.files[reason], path)
}

// String has a line for each reason.
func (c *conflicts) String() string {
	var lines []string
	for _, reason := range c.reasons {
		paths := c.files[reason]
		what := paths[0]
		if n := len(paths) - 1; n > 0 {
			what += fmt.Sprintf(" and %d more", n)
		}
		lines = append(lines, what+": "+reason)
	}
	return strings.Join(lines, "\n")
}
