package vg

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// sysBlock is the directory in which the kernel shows its block devices.
const sysBlock = "/sys/block"

// withoutTools answers on a node without LVM. No volume group can be active there, unless LVM was removed while one was in
// use. That is an error, because without LVM nothing can be done about it.
func withoutTools(dir, group string) ([]device, error) {
	names, err := filepath.Glob(filepath.Join(dir, "dm-*", "dm", "name"))
	if err != nil {
		return nil, err
	}
	// The device mapper connects the names of group and volume with a dash, and doubles the dashes within them.
	prefix := strings.ReplaceAll(group, "-", "--") + "-"
	for _, path := range names {
		name, _ := os.ReadFile(path) // a device that has disappeared meanwhile is not active
		uuid, _ := os.ReadFile(filepath.Join(filepath.Dir(path), "uuid"))
		rest, ours := strings.CutPrefix(strings.TrimSpace(string(name)), prefix)
		if ours && !strings.HasPrefix(rest, "-") && strings.HasPrefix(string(uuid), "LVM-") {
			return nil, ocf.Errorf(ocf.ErrGeneric, // a probe's ErrInstalled counts as stopped
				"%s is active, but the LVM commands are no longer installed (package lvm2)", group)
		}
	}
	return nil, nil
}
