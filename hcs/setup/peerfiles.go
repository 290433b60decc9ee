package setup

import (
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
)

// corosyncDirs come with the package corosync. pcs and scripts expect them, and pcs config fails without the first.
var corosyncDirs = []string{"/etc/corosync/uidgid.d", "/var/lib/corosync", "/var/log/corosync"}

// pacemakerDirs belong to hacluster, so that agents and members of haclient can write there. No package of Holdfast
// contains them, because packages of Pacemaker that stay installed may own them.
var pacemakerDirs = []string{
	"/var/lib/pacemaker", "/var/lib/pacemaker/cib", "/var/lib/pacemaker/pengine", "/var/log/pacemaker",
	"/var/log/pacemaker/bundles",
}

// createPeerDirectories creates the directories of the replaced packages where they are missing.
func createPeerDirectories(root string) error {
	for _, dir := range corosyncDirs {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o755); err != nil {
			return err
		}
	}
	owner, err := user.Lookup(member)
	if root != "/" || err != nil {
		return nil
	}
	uid, _ := strconv.Atoi(owner.Uid) // numeric on Linux
	gid, _ := strconv.Atoi(owner.Gid)
	for _, dir := range pacemakerDirs {
		if isThere(dir) {
			continue
		}
		if err := os.MkdirAll(dir, 0o750); err != nil {
			return err
		}
		if err := os.Chown(dir, uid, gid); err != nil {
			return err
		}
	}
	return nil
}

var serviceSection = regexp.MustCompile(`(?m)^\W*\[Service\]`)

// listAliasOverrides returns the administrator's files that change how the units in unitNames run.
func listAliasOverrides(root string) (found []string) {
	for _, alias := range unitNames {
		unit := filepath.Join(root, unitDirs[0], alias)
		if info, err := os.Lstat(unit); err == nil && info.Mode().IsRegular() {
			found = append(found, unit)
		}
		dropIns, _ := filepath.Glob(unit + ".d/*.conf") // the pattern is valid
		for _, path := range dropIns {
			if text, _ := os.ReadFile(path); serviceSection.Match(text) {
				found = append(found, path)
			}
		}
	}
	return found
}
