// Package inventory watches what resources may need of a node: interfaces, carriers, addresses, mounts, disks and free
// space. A start that has failed for lack of one can be retried when it appears.
package inventory

import (
	"cmp"
	"net"
	"os"
	"path/filepath"
	"strings"
)

// FindExternal returns one of the new entries that no resource has added itself, or "". hasParameter searches the
// parameters of the resources that were started on the node.
func FindExternal(appeared []string, hasParameter func(matches func(value string) bool) bool) string {
	for _, entry := range appeared {
		if !hasParameter(func(value string) bool { return isNamedBy(entry, value) }) {
			return entry
		}
	}
	return ""
}

// isNamedBy reports whether a resource's parameter names an entry. Without that check, a group would be retried
// forever, because its address appears each time.
func isNamedBy(thing, value string) bool {
	switch kind, name, _ := strings.Cut(thing, " "); kind {
	case "address":
		have, _, _ := strings.Cut(name, "/")
		want, _, _ := strings.Cut(value, "/")
		return net.ParseIP(have) != nil && net.ParseIP(have).Equal(net.ParseIP(want))
	case "mount":
		return name == strings.ReplaceAll(filepath.Clean(value), " ", `\040`)
	case "disk": // device-mapper calls a logical volume VG-LV, with the hyphens in both names doubled
		rest, inGroup := strings.CutPrefix(name, strings.ReplaceAll(value, "-", "--")+"-")
		return inGroup && !strings.HasPrefix(rest, "-")
	}
	return false
}

// Read lists the interfaces that are up, carriers, addresses, mounts and disks.
func Read() map[string]bool {
	out := make(map[string]bool)
	nics, _ := net.Interfaces() // without an answer nothing has come
	for _, nic := range nics {
		if nic.Flags&net.FlagUp != 0 {
			out["interface "+nic.Name] = true
		}
		if nic.Flags&net.FlagRunning != 0 {
			out["carrier "+nic.Name] = true
		}
	}
	addrs, _ := net.InterfaceAddrs()
	for _, a := range addrs {
		out["address "+a.String()] = true
	}
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	for line := range strings.Lines(string(mounts)) {
		if words := strings.Fields(line); len(words) > 4 {
			out["mount "+words[4]] = true
		}
	}
	devices, _ := os.ReadDir("/sys/class/block")
	for _, e := range devices {
		name := e.Name()
		if strings.HasPrefix(name, "dm-") {
			mapped, _ := os.ReadFile("/sys/class/block/" + name + "/dm/name") // it may be gone
			name = cmp.Or(strings.TrimSpace(string(mapped)), name)
		}
		out["disk "+name] = true
	}
	return out
}
