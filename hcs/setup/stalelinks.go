package setup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// unitDirs are where systemd looks for units.
var unitDirs = []string{
	"/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system",
	"/lib/systemd/system",
}

// removeStaleLinks cleans up what "systemctl enable" made for packages that were removed without being purged. Through
// the aliases in unitNames these links apply to holdfast.service. It returns the removed links.
func removeStaleLinks(root string) (removed []string, err error) {
	config := filepath.Join(root, unitDirs[0])
	for _, alias := range unitNames {
		// A required unit that does not exist, such as sbd.service, keeps the node from starting.
		required, _ := filepath.Glob(filepath.Join(config, alias+".requires", "*")) // the patterns are valid
		for _, link := range required {
			if isUnitInstalled(root, filepath.Base(link)) {
				continue
			}
			if err := os.Remove(link); err != nil {
				return removed, err
			}
			removed = append(removed, link)
		}
		// These start the node at boot although "systemctl is-enabled holdfast" denies it. They get the unit's name.
		wanted, _ := filepath.Glob(filepath.Join(config, "*.target.wants", alias))
		for _, link := range wanted {
			if err := renameWantsLink(link); err != nil {
				return removed, err
			}
			removed = append(removed, link)
		}
	}
	return removed, nil
}

// renameWantsLink replaces a link that enables an alias with one that enables holdfast.service.
func renameWantsLink(link string) error {
	const unit = "holdfast.service"
	target, err := os.Readlink(link)
	if err != nil {
		return err
	}
	err = os.Symlink(filepath.Join(filepath.Dir(target), unit), filepath.Join(filepath.Dir(link), unit))
	if err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return os.Remove(link)
}

// isUnitInstalled reports whether the system below root has a unit file of this name, or the template of it.
func isUnitInstalled(root, name string) bool {
	if template, _, isInstance := strings.Cut(name, "@"); isInstance {
		name = template + "@" + filepath.Ext(name)
	}
	return slices.ContainsFunc(unitDirs, func(dir string) bool {
		path := filepath.Join(root, dir, name)
		target, _ := os.Readlink(path)
		_, err := os.Lstat(path)
		return err == nil && target != os.DevNull // some packages mask their units when they are removed
	})
}
