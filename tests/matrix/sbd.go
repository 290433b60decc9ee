package matrix

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/blockdev"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

// sbdMode is how a cluster uses sbd. With sbd it has no power switch.
type sbdMode int

const (
	noSBD sbdMode = iota
	disklessSBD
	sharedDiskSBD
)

const (
	// watchdogTimeout is sbd's default.
	watchdogTimeout = 5 * time.Second
	// sbdTolerance is the default token, and the grace period that the watchdog's timeouts leave.
	sbdTolerance = 3800 * time.Millisecond
	sbdDisk      = "/dev/sbd-disk"
)

// startWatcher runs before the daemons, as holdfast-sbd.service does. A lab node has no watchdog device.
const startWatcher = "sbd %s -n $(hostname) -w /dev/null -p /run/sbd.pid watch </dev/null &\n" +
	"until [ -e /run/sbd.pid.state ]; do sleep 0.1; done"

const prepareDisk = `mknod %[1]s b %[2]d %[3]d
[ $(hostname) != n1 ] || sbd -d %[1]s dump >/dev/null 2>&1 || sbd -d %[1]s create >/dev/null
until sbd -d %[1]s dump >/dev/null 2>&1; do sleep 0.1; done
`

const diskXML = `<primitive id="disk" class="stonith" type="fence_sbd"><instance_attributes id="disk-params">
<nvpair id="disk-devices" name="devices" value="` + sbdDisk + `"/></instance_attributes></primitive>`

// formatWatcherStart returns the script that starts a node's sbd watcher.
func (r *rig) formatWatcherStart() string {
	if r.sbd == disklessSBD {
		return fmt.Sprintf(startWatcher, "")
	}
	var stat unix.Stat_t
	r.must(unix.Stat(blockdev.New(r.t, 1<<20, 0).Path, &stat))
	return fmt.Sprintf(prepareDisk, sbdDisk, unix.Major(stat.Rdev), unix.Minor(stat.Rdev)) +
		fmt.Sprintf(startWatcher, "-d "+sbdDisk)
}

// enableSBDFencing returns the XML of the fence devices.
func (r *rig) enableSBDFencing() string {
	r.background.Go(r.rebootResetNodes)
	if r.sbd == sharedDiskSBD {
		return diskXML
	}
	r.mustRun(r.dc, fmt.Sprint("hcs property set stonith-watchdog-timeout=", 2*watchdogTimeout))
	for _, n := range r.nodes { // under systemd, a watcher is armed before its node's fenced starts
		r.await(n.Name+" knows of the others' watchdogs", func() bool {
			s, err := holdfast.Fencing(r.ctx, n)
			return err == nil && len(s.Guarded) == len(r.nodes)-1
		})
	}
	return ""
}

// rebootResetNodes boots the nodes that have reset themselves, which the lab leaves off.
func (r *rig) rebootResetNodes() {
	for r.idle(pollInterval) {
		for _, n := range r.nodes {
			if !n.Powered() && !r.lost.has(n) {
				r.switchPower(n, true, "its firmware")
			}
		}
	}
}

// expireWatchdog resets a node that stays paused for the watchdog's timeout, as the hardware would.
func (r *rig) expireWatchdog(n *lab.Node) {
	boot := n.Boot()
	for end := r.readClock() + watchdogTimeout; r.readClock() < end; {
		if !r.idle(50*time.Millisecond) || !r.paused.has(n) || n.Boot() != boot {
			return
		}
	}
	r.switchPower(n, false, "its watchdog")
}

// expectSelfFencing tells the judge that no partition has quorum. Diskless sbd then resets every node.
func (r *rig) expectSelfFencing() {
	if r.sbd == disklessSBD {
		r.harm(r.nodes...)
		r.withEvidence(func(e *judge.Evidence) { e.MayFenceAll = true })
	}
}
