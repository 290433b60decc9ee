// Package hostpkg asks dpkg and rpm about the installed packages.
package hostpkg

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const dpkgDir = "var/lib/dpkg"

// FindOwners returns the package of each file below root that belongs to one.
func FindOwners(root string, paths []string) map[string]string {
	owners := map[string]string{}
	if len(paths) == 0 {
		return owners
	}
	if hasDpkg(root) {
		args := []string{"--admindir=" + filepath.Join(root, dpkgDir), "--search"}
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
	if hasRPM(root) {
		for _, path := range paths {
			out, err := exec.Command("rpm", "--root", root, "-qf", "--qf", `%{NAME}\n`, path).Output()
			if err == nil {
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

func hasDpkg(root string) bool { return exists(root, dpkgDir+"/status") }

// hasRPM also checks for a database, because a query would create one.
func hasRPM(root string) bool {
	_, err := exec.LookPath("rpm")
	return err == nil && (exists(root, "var/lib/rpm") || exists(root, "usr/lib/sysimage/rpm"))
}

func exists(root, path string) bool {
	_, err := os.Stat(filepath.Join(root, path))
	return err == nil
}
