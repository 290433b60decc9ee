package scsi

import (
	"testing"

	"github.com/holdfast-ha/holdfast/fenced/plan/device"
)

// fence_scsi has registered n2 and n3 by their positions 0 and 1, so that the new key of n2 is the old key of n3.
func TestUnfence_ChangeOfKeysDoesNotPreemptAnotherNode(t *testing.T) {
	l := newLab(t, "/dev/sda", "/dev/sdb")
	l.removed["n1"] = true
	l.want(l.run("n2", device.On, "n2", "key", "fe010000"), 0)
	l.want(l.run("n3", device.On, "n3", "key", "fe010001"), 0)
	for _, joining := range []string{"n2", "n3"} {
		l.join(joining)
		for _, host := range []string{"n2", "n3"} {
			for disk := range l.units {
				if err := l.write(host, disk); err != nil {
					t.Errorf("after the unfencing of %s, %s cannot write to %s: %v", joining, host, disk, err)
				}
			}
		}
	}
}
