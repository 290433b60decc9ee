package setup

import (
	"debug/buildinfo"
	"fmt"
	"os"
	"os/exec"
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
	if f.link != "" && !info.Mode().IsRegular() {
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

// packagesOf names the packages that files belong to, by the file's path; the others are left out. root is the top of the file system.
func packagesOf(root string, paths []string) map[string]string {
	owners := map[string]string{}
	if len(paths) == 0 {
		return owners
	}
	if admin := filepath.Join(root, "var/lib/dpkg"); isThere(filepath.Join(admin, "status")) {
		args := []string{"--admindir=" + admin, "--search"}
		for _, path := range paths {
			args = append(args, path, elsewhere(path))
		}
		// It fails when it does not know one of the files, and names the packages of the others.
		out, _ := exec.Command("dpkg-query", args...).Output()
		for line := range strings.Lines(string(out)) {
			owner, path, _ := strings.Cut(strings.TrimSpace(line), ": ")
			if strings.HasPrefix(owner, "diversion by ") {
				continue
			}
			owners[path], owners[elsewhere(path)] = owner, owner
		}
	}
	// Without a database, rpm would create one.
	hasDatabase := isThere(filepath.Join(root, "var/lib/rpm")) || isThere(filepath.Join(root, "usr/lib/sysimage/rpm"))
	if _, err := exec.LookPath("rpm"); err == nil && hasDatabase {
		for _, path := range paths {
			if out, err := exec.Command("rpm", "--root", root, "-qf", "--qf", `%{NAME}\n`, path).Output(); err == nil {
				owners[path], _, _ = strings.Cut(string(out), "\n")
			}
		}
	}
	return owners
}

// elsewhere is the other name of a file where /lib is a link to /usr/lib: a package may know it by either.
func elsewhere(path string) string {
	if short, ok := strings.CutPrefix(path, "/usr/"); ok {
		return "/" + short
	}
	return "/usr" + path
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
