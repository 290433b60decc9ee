package vg

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// internalVolume matches the names that LVM reserves for the parts of RAID, thin, cache and other volumes.
var internalVolume = regexp.MustCompile(
	`_(cdata|cmeta|corig|cpool|cvol|imeta|iorig|mimage|mlog|pmspare|rimage|rmeta|tdata|tmeta|vdata|vorigin|wcorig)`)

// checkComplete fails unless every logical volume is active that "vgchange -ay" should activate. LVM silently skips
// those that volume_list excludes.
func (l lvm) checkComplete(ctx context.Context, g *group, devices []device) error {
	var active []string
	for _, d := range devices {
		if !internalVolume.MatchString(d.volume) && !slices.Contains(active, d.volume) {
			active = append(active, d.volume)
		}
	}
	if len(active) >= g.volumes {
		return nil
	}
	out, err := l.run(ctx, "lvm", "lvs", "--noheadings", "--foreign", "--separator", "|",
		"-o", "lv_name,lv_attr", g.name)
	if err != nil {
		l.call.Logf("cannot list the logical volumes of %s: %v", g.name, err)
	}
	var inactive []string
	exempt := 0
	for line := range strings.Lines(out) {
		name, attr, ok := strings.Cut(strings.TrimSpace(line), "|")
		switch {
		case !ok || slices.Contains(active, name):
		case len(attr) >= 10 && (attr[9] == 'k' || attr[0] == 'C'): // marked to be skipped, or an unused cache pool
			exempt++
		default:
			inactive = append(inactive, name)
		}
	}
	if len(active) > 0 && len(active)+exempt >= g.volumes {
		return nil
	}
	return ocf.Errorf(ocf.ErrGeneric, "only %d of %d logical volumes of %s are active (inactive: %s); "+
		"check volume_list in /etc/lvm/lvm.conf, or exempt a volume with: lvchange --setactivationskip y",
		len(active), g.volumes, g.name, strings.Join(inactive, ", "))
}
