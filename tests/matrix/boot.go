package matrix

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
)

// runBootFault is the part of a node's boot that waits for delayBoot, and injects the fault of bootWithMount once.
const runBootFault = "[ ! -e /var/boot-delay ] || sleep $(cat /var/boot-delay); " +
	"[ ! -e /var/boot ] || { mv /var/boot /run/boot; sh /run/boot; }"

// delayBoot makes each node start its daemons that long after it has got power.
func delayBoot(span time.Duration) func(*rig) {
	return func(r *rig) {
		for _, n := range r.nodes {
			r.mustRun(n, fmt.Sprintf("echo %g >/var/boot-delay", span.Seconds()))
		}
	}
}

// bootDuringFence lets a node that was reset return after its fence has begun, and before the power switch acts.
func bootDuringFence(r *rig) {
	r.switchDelay = 5 * time.Second
	for _, n := range r.nodes {
		r.configureFenceDevice(n)
	}
	delayBoot(tolerance + time.Second)(r)
}

// bootWithMount is a blackout after which an empty file system covers a directory for the first 30 s.
func bootWithMount(options, dir string) action {
	return func(r *rig, dc *lab.Node) {
		for _, n := range r.listRunning() {
			r.tryRun(n, fmt.Sprintf("echo 'mount -t tmpfs -o %s none %s; (sleep 30; umount -l %[2]s) &' >/var/boot",
				options, dir))
		}
		cycleAllPower(func(_, _ *lab.Node) bool { return true })(r, dc)
		r.sleep(2*long - offFor)
	}
}

var (
	bootWithoutData     = bootWithMount("rw", filepath.Dir(postgres.Data))
	bootWithoutPrograms = bootWithMount("rw", postgres.Programs())
	bootWithoutAgents   = bootWithMount("rw", agentDir)
	bootWithoutLog      = bootWithMount("ro", filepath.Dir(databaseLog))
	bootWithoutMemory   = bootWithMount("size=4k", "/dev/shm")
)
