package edit

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
)

// CheckExclusive refuses a change that puts a resource of ocf:holdfast:vg into a clone with several instances.
func CheckExclusive(before, after *cibxml.Element) error {
	was := clonedVolumeGroups(before)
	for _, id := range clonedVolumeGroups(after) {
		if !slices.Contains(was, id) {
			return fmt.Errorf("cannot clone %s: ocf:holdfast:vg activates a volume group on one node only; "+
				"a shared volume group needs vg_access_mode=lvmlockd", id)
		}
	}
	return nil
}

func clonedVolumeGroups(conf *cibxml.Element) (ids []string) {
	for clone := range conf.Child("resources").Tags("clone", "master") {
		if instances, _ := cib.Value(clone, "meta_attributes", "clone-max"); instances == "0" || instances == "1" {
			continue
		}
		clone.Walk(func(e *cibxml.Element) bool {
			mode, _ := cib.Value(e, "instance_attributes", "vg_access_mode")
			if mode != "lvmlockd" && e.IsTag("primitive") && e.Get("provider") == "holdfast" && e.Get("type") == "vg" {
				ids = append(ids, e.ID())
			}
			return true
		})
	}
	return ids
}
