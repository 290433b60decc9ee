package matrix

import (
	"fmt"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/postgres"
)

// These events are blackouts after which a part of each host is ready later than the cluster stack.

// runBootFault is the part of a node's boot that injects such a fault, once.
const runBootFault = "[ ! -e /var/boot ] || { mv /var/boot /run/boot; sh /run/boot; }"

// bootWithMount covers a directory with an empty file system for the first 30 s.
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
