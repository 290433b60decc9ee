package vm

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/vm/machine"
	"github.com/holdfast-ha/holdfast/tests/vm/order"
)

// lvmHost is a machine with real LVM and a shared disk, on which the agent is run by hand.
type lvmHost struct{ *node }

// sh runs shell commands, which have to succeed.
func (h lvmHost) sh(script string) string {
	h.t.Helper()
	return string(in(h.t, h.Machine, order.Order{Run: []string{"/bin/sh", "-ec", script}}).Output)
}

// agent runs an action on the volume group "data". env are further variables.
func (h lvmHost) agent(code int, text, action string, env ...string) {
	h.t.Helper()
	h.expect(code, text, "/bin/sh", "-c", "OCF_RESKEY_vgname=data OCF_RESKEY_CRM_meta_timeout=100000 "+
		strings.Join(env, " ")+" /usr/lib/ocf/resource.d/holdfast/vg "+action)
}

func (h lvmHost) wantActive(want bool) {
	h.t.Helper()
	if list := h.sh("dmsetup ls"); strings.Contains(list, "data-") != want {
		h.t.Errorf("%s: active is not %v: %s", h.Name, want, list)
	}
}

// volumeList sets activation/volume_list, or removes it.
func (h lvmHost) volumeList(entries string) {
	h.t.Helper()
	if entries == "" {
		h.sh("rm -f /etc/lvm/lvmlocal.conf")
		return
	}
	h.sh("echo 'activation { volume_list = [" + entries + "] }' >/etc/lvm/lvmlocal.conf")
}

func TestVolumeGroup_AgentWithRealLVM(t *testing.T) {
	l := mounting(t)
	p := &pair{t: t}
	disks := []string{l.disks[0], diskFile(t, 32<<20)}
	boot := func(name string) lvmHost {
		options := machine.Options{Name: name, MemoryMB: 768, Disks: disks}
		return lvmHost{&node{pair: p, Machine: start(t, volumes, options)}}
	}
	n1, n2 := boot("n1"), boot("n2")
	const (
		deep    = "OCF_CHECK_LEVEL=10 OCF_RESKEY_CRM_meta_interval=60000"
		tagging = "OCF_RESKEY_vg_access_mode=tagging"
		partial = "OCF_RESKEY_partial_activation=true"
		// autoactivate is what udev does when the disks appear at boot.
		autoactivate = "lvm pvscan --cache -aay; vgchange -aay"
	)
	n1.agent(1, "LVM's devices file", "start")
	n1.sh("vgcreate data /dev/vda /dev/vdb; for v in one two; do lvcreate -y -an -Zn -L 8M -n $v data /dev/vda; done")

	t.Log("a volume group that was never started is activated at boot, and a probe puts an end to that")
	n1.sh(autoactivate)
	n1.wantActive(true)
	n1.agent(0, "disabled the autoactivation", "monitor")
	n1.agent(0, "", "stop")
	n1.sh("vgchange --setautoactivation y data")

	t.Log("its owner dies and boots at once, before the other node has taken over")
	n1.agent(0, "", "start")
	n1.Kill()
	n1 = boot("n1")
	n1.sh(autoactivate)
	n1.wantActive(false)

	t.Log("it is active on the old owner all the same")
	n1.sh("vgchange -ay data")
	n2.agent(0, "", "start")
	n1.agent(1, "belongs to the system ID n2", "monitor")
	n1.agent(0, "", "stop")
	n1.wantActive(false)

	t.Log("some volumes are not active")
	n2.agent(0, "", "monitor", deep)
	n2.sh("lvm lvchange -an data/two")
	n2.agent(1, "inactive: two", "monitor", deep)
	n2.agent(0, "", "stop")
	n2.volumeList(`"data/one"`)
	n2.agent(1, "inactive: two", "start")
	n2.agent(0, "", "stop")
	n2.volumeList("")

	t.Log("a thin pool has internal volumes, and a thin snapshot is skipped by default")
	n2.sh("lvcreate -y -Zn -L 8M --thinpool pool data /dev/vda; lvcreate -y -V 8M -n thin data/pool; " +
		"lvcreate -s -n copy data/thin; vgchange -an data")
	n2.agent(0, "", "start")
	n2.agent(0, "", "monitor", deep)
	n2.agent(0, "", "stop")
	n2.agent(2, "cannot run as a clone", "start", "OCF_RESKEY_CRM_meta_clone_max=2")

	t.Log("a physical volume is missing on the node that takes over")
	n1.sh("mv /dev/vdb /dev/.vdb; echo 'devices { filter = [\"r|vdb|\"] }' >/etc/lvm/lvmlocal.conf")
	n1.agent(1, "1 physical volumes of data are missing", "start")
	n1.agent(0, "", "start", partial)
	n1.agent(0, "", "monitor", partial)
	n1.agent(0, "", "stop", partial)
	n1.wantActive(false)
	n1.sh("mv /dev/.vdb /dev/vdb")
	n1.volumeList("")

	t.Log("tagging")
	n2.sh("vgchange -y --systemid '' data")
	n2.agent(2, "needs volume_list", "start", tagging)
	n2.volumeList(`"root", "data"`)
	n2.agent(2, "remove that entry", "start", tagging)
	n2.volumeList(`"root"`)
	n2.agent(0, "", "start", tagging)
	n1.sh(autoactivate)
	n1.wantActive(false)
	n2.agent(0, "", "monitor", tagging, deep)
	n2.agent(0, "", "stop", tagging)
	n2.wantActive(false)
}
