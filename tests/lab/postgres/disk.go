package postgres

import (
	"context"

	"github.com/holdfast-ha/holdfast/tests/lab"
)

// evictFiles drops the files that every action of the agent reads from the page cache. A lab device serves reads until
// a write is stuck, so it first starts one.
const evictFiles = `cd "$1"
dd if=/dev/zero of=../stuck bs=4k count=1 conv=fsync >/dev/null 2>&1 &
until grep -q '(dd) D' /proc/$!/stat; do sleep 0.01; done
for file in postmaster.pid global/pg_control; do dd if=$file iflag=nocache count=0 >/dev/null 2>&1 & done`

// HangDisk hangs the volume with a node's Data. If that has HangsDevice, the agent's reads block too.
func HangDisk(ctx context.Context, n *lab.Node) error {
	if _, err := n.Exec(ctx, "sync", "-f", Data); err != nil { // dirty pages would stay in the cache
		return err
	}
	if err := n.HangVolume(); err != nil {
		return err
	}
	_, err := n.Exec(ctx, "sh", "-c", evictFiles, "sh", Data)
	return err
}
