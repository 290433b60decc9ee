package identity

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/sbd/sbdformat"
)

// CompareWatcher decides whether a watcher is certain to see a message in the given slot of the given disks. A watcher
// survives the loss of some of its disks, so the message has to be on a majority of them. For Different it also
// returns the reason and the remedy.
func CompareWatcher(slot string, disks []api.FenceDisk, w *api.SBDWatcher) (Match, string) {
	if w == nil || w.Assumed {
		return Unknown, ""
	}
	if len(w.Disks) == 0 {
		return Different, "its running sbd watcher reads no disk; set SBD_DEVICE and restart its stack"
	}
	if !sbdformat.SameName(slot, w.Slot) {
		return Different, fmt.Sprintf("its sbd watcher reads the slot %q, not %q; name that slot in pcmk_host_map",
			w.Slot, slot)
	}
	usable := slices.DeleteFunc(slices.Clone(disks), func(d api.FenceDisk) bool { return d.Error != "" })
	shared, possible := 0, 0
	for _, theirs := range w.Disks {
		same := func(d api.FenceDisk) bool { return d.ID != "" && d.ID == theirs.ID }
		unknown := func(d api.FenceDisk) bool { return d.ID == "" || theirs.ID == "" }
		switch {
		case slices.ContainsFunc(usable, same):
			shared++
		case slices.ContainsFunc(usable, unknown):
			possible++
		}
	}
	switch {
	case sbdformat.Delivered(shared, len(w.Disks)):
		return Same, ""
	case sbdformat.Delivered(shared+possible, len(w.Disks)):
		return Unknown, ""
	}
	return Different, fmt.Sprintf("messages go to %s, but its running sbd watcher reads %s; "+
		"correct the parameter devices, or restart its stack with these disks", ListDisks(usable), ListDisks(w.Disks))
}

// ListDisks names disks in a message.
func ListDisks(disks []api.FenceDisk) string {
	var list []string
	for _, d := range disks {
		if d.ID == "" {
			list = append(list, d.Path)
		} else {
			list = append(list, d.Path+" ("+d.ID+")")
		}
	}
	return strings.Join(list, ", ")
}
