package matrix

import (
	"fmt"
	"os"
	"os/exec"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
)

const (
	volumeSize     = 64 << 20
	dataVolumeSize = 400 << 20
)

// fillDisk also makes a large change, which uses up the space that is left in the last block of the daemons' files.
func (r *rig) fillDisk(n *lab.Node) {
	r.harm(n)
	r.mustRun(n, "cd "+r.stack.stateDir+` && for size in 1M 1k 1k; do
		dd if=/dev/zero bs=$size >>ballast; sync -f .; done; ! head -c 4096 /dev/zero >>ballast`)
	r.tryRun(r.dc, "crm_resource -Q -r app --meta -p padding -v $(head -c 6000 /dev/urandom | base64 -w0) >/dev/null")
	r.atRepair(func() { r.must(os.Remove(n.OnVolume("ballast"))) })
}

// writeProtectDisk covers the disk with a read-only mount. The immutable flag also fails writes to files that are
// already open, and outlasts a reboot.
func (r *rig) writeProtectDisk(n *lab.Node) {
	r.harm(n)
	const setFlag = `find "$1" \( -type d -o -type f \) -exec chattr "$2" {} +`
	r.await("the files are immutable", func() bool { return runInRoom(setFlag, n.OnVolume(""), "+i") == nil })
	r.mustRun(n, fmt.Sprintf("mount --bind -o ro %[1]s %[1]s && ! touch %[1]s/probe", r.stack.stateDir))
	r.atRepair(func() {
		r.await("the files are mutable", func() bool { return runInRoom(setFlag, n.OnVolume(""), "-i") == nil })
		r.await("the disk is writable", func() bool {
			return !n.Powered() || r.tryRun(n, "mount -o remount,bind,rw "+r.stack.stateDir)
		})
	})
}

// hangDisk blocks all writes until the repair, or until the node loses power.
func (r *rig) hangDisk(n *lab.Node) {
	r.harm(n)
	r.must(n.HangVolume())
	r.atRepair(func() { r.must(n.WorkVolume()) })
}

// syncSetup syncs only what the test has written: the daemons get no help.
func syncSetup(r *rig) {
	if r.hasDatabase {
		r.mustRun(r.owner, "sync "+postgres.Data+"/postgresql.conf "+postgres.Data+"/pg_hba.conf")
	}
}

// takeSnapshots copies the state of each node of an idle cluster.
func (r *rig) takeSnapshots() {
	for _, n := range r.nodes {
		r.await("there is a snapshot of "+n.Name, func() bool { // cp fails if a file is renamed meanwhile
			return r.tryRun(n, "rm -rf /var/snapshot && cp -a "+r.stack.stateDir+" /var/snapshot")
		})
	}
}

// restoreSnapshot replaces the state of a node that is off.
func (r *rig) restoreSnapshot(n *lab.Node) {
	r.must(runInRoom(`find "$2" -mindepth 1 -delete && cp -a "$1/." "$2"`,
		n.AtRest("/var/snapshot"), n.AtRest(r.stack.stateDir)))
	r.logf("restored the disk of %s", n.Name)
}

// runInRoom runs a script outside the nodes.
func runInRoom(script string, args ...string) error {
	if out, err := exec.Command("sh", append([]string{"-c", script, "sh"}, args...)...).CombinedOutput(); err != nil {
		return fmt.Errorf("cannot run %q: %w: %s", script, err, out)
	}
	return nil
}
