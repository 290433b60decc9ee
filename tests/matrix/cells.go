package matrix

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"
)

// cell is one combination of the three tables.
type cell struct {
	cluster cluster
	state   state
	event   event
	hash    [sha256.Size]byte // of its name
}

func (c cell) String() string {
	return c.cluster.name + "/" + c.state.name + "/" + c.event.String()
}

// sample is what make test-all runs. No verdict in it depends on a race or on the speed of the machine.
var sample = []string{
	"two/unclean/restart-crmd-dc",
	"two/slow-stop/restart-crmd-other",
	"two/slow-stop-run-full/kill-crmd-other",
	"two/slow-stop-unrecorded/kill-crmd-other",
	"two/slow-start/kill-crmd-other",
	"two/slow-promote/restart-crmd-other",
	"two/slow-probe/standby-other",
	"two/survivor/blackout-together",
	"qdevice/healthy/power-loss-other",
	"three/unclean/configure",
	"three/unclean-off/refresh",
	"three/unclean-hung/remove",
	"watchdog/healthy/maintenance-stop-other",
	"two/fence-broken/partition-15s-other",
	"guest/vm-copying/restart-crmd-other",
	"vm/vm-sent-fails/restart-stack-target-in-maintenance",
}

// peerSampleSize is the size of the standard selection on Pacemaker.
const peerSampleSize = 30

func (c cell) isApplicable(peer bool) bool {
	running := c.cluster.nodes
	if c.state.down != nil {
		running -= c.state.down(running)
	}
	hasBrokenLink, breaksLink := strings.HasPrefix(c.state.name, "link"), c.event.family == "link"
	switch {
	case running < 2 && c.event.has(onOther|needsPair), running < c.cluster.nodes && c.event.has(needsAll):
		return false
	case (c.state.vm || c.event.has(needsVM)) && !c.cluster.vm,
		c.cluster.vm && (!c.state.vm && c.state.name != "healthy" || !slices.Contains(vmFamilies, c.event.family)):
		return false
	case c.cluster.remote && c.event.variant == "-target-in-maintenance": // a guest's connection cannot follow it there
		return false
	case c.state.volume && c.event.has(snapshots): // the restore would replace the broken disk
		return false
	case c.state.volume && c.event.has(dataVolume): // a node has one volume
		return false
	case c.state.volatile && c.event.has(snapshots|dataVolume): // they need the disks for themselves
		return false
	case strings.HasPrefix(c.state.name, "clock") && (peer || c.event.family == "clock"):
		return false
	case (hasBrokenLink || breaksLink) && c.cluster.links < 2, hasBrokenLink && breaksLink,
		c.cluster.links > 1 && peer:
		return false
	case c.cluster.database && hasBrokenLink && c.state.name != "link-down": // replication stays on a link that is up
		return false
	case c.state.name == "file-typo" && (peer || c.event.family == "restart-stack"): // hcs cluster start refuses it
		return false
	case c.event.has(onRemote) && !c.cluster.remote, c.event.has(needsArbiter) && !c.cluster.qdevice:
		return false
	case (c.event.has(needsDatabase) || c.state.database) && !c.cluster.database, c.cluster.database && peer:
		return false
	case c.cluster.database && c.cluster.nodes > 2 && c.state.name == "survivor": // it may lack commits
		return false
	case (c.cluster.unfencing || c.cluster.sbd != noSBD) && c.event.has(slowBMCs):
		return false
	case c.event.has(needsSBD) && c.cluster.sbd == noSBD, c.event.has(withoutSBD) && c.cluster.sbd != noSBD:
		return false
	case c.cluster.sbd != noSBD && (strings.HasPrefix(c.state.name, "unclean") || c.state.name == "fence-broken" ||
		c.state.name == "shut-down-no-bmc"):
		return false // there is no power switch to break
	case c.event.has(needsBundle) && !c.cluster.bundle, c.cluster.bundle && peer:
		return false
	case c.cluster.bundle && c.event.variant == "-late-agents": // a container keeps the mount that hides them
		return false
	case c.cluster.unfencing && c.state.name == "fence-broken": // a node that boots may run nothing
		return false
	case c.event.family == "stop-failure" && c.state.name == "fence-broken": // only a fence recovers from that
		return false
	case c.cluster.remote && (c.event.has(slowBMCs) || c.state.name == "slow-promote"):
		return false
	}
	return !peer || !c.cluster.qdevice && !c.cluster.remote && c.cluster.sbd == noSBD && !c.event.has(holdfastOnly)
}

// listCells returns the applicable cells, ordered by the hash of their names. That order mixes the rows, and a new
// row does not change it for the others.
func listCells(peer bool) []cell {
	var all []cell
	for _, cl := range clusters {
		for _, s := range states {
			for _, e := range events {
				if c := (cell{cluster: cl, state: s, event: e}); c.isApplicable(peer) {
					c.hash = sha256.Sum256([]byte(c.String()))
					all = append(all, c)
				}
			}
		}
	}
	slices.SortFunc(all, func(a, b cell) int { return bytes.Compare(a.hash[:], b.hash[:]) })
	return all
}

// coverageClass names the group of cells of which the standard selection needs one.
func (c cell) coverageClass() string {
	switch {
	case c.cluster.large && c.event.family != "link" && !c.event.has(needsBundle),
		c.cluster.remote && c.state.name != "healthy" && !c.event.has(onRemote):
		return c.cluster.name + " " + c.state.name
	case c.cluster.vm && !c.event.has(needsVM):
	case c.state.name == "healthy":
		return c.String()
	}
	return c.state.name + " " + c.event.family
}

// listStandardNames returns the sample and the first cell of each coverage class.
func listStandardNames(peer bool) []string {
	var names []string
	covered := map[string]bool{}
	for _, c := range listCells(false) {
		if (!covered[c.coverageClass()] || slices.Contains(sample, c.String())) && c.isApplicable(peer) {
			names = append(names, c.String())
		}
		covered[c.coverageClass()] = true
	}
	if peer {
		return names[:peerSampleSize]
	}
	return names
}

// selectCells returns the cells that match one of the space-separated patterns: "standard", "sample", a glob, or
// one that selectOverlaps takes.
func selectCells(patterns string, peer bool) ([]cell, error) {
	all := listCells(peer)
	sets := map[string][]string{"standard": listStandardNames(peer), "sample": sample}
	selected, byName := map[string]bool{}, map[string]cell{}
	for _, c := range all {
		byName[c.String()] = c
	}
	for _, pattern := range strings.Fields(patterns) {
		found := false
		for _, c := range selectOverlaps(pattern, byName) {
			if !selected[c.String()] {
				all = append(all, c)
			}
			selected[c.String()], found = true, true
		}
		for _, c := range all {
			// A malformed glob matches nothing.
			if ok, _ := path.Match(pattern, c.String()); ok || slices.Contains(sets[pattern], c.String()) {
				selected[c.String()], found = true, true
			}
		}
		if !found {
			return nil, fmt.Errorf("invalid pattern %q: no cell matches; LIST=1 CELLS='*/*/*' lists them", pattern)
		}
	}
	if len(selected) == 0 {
		return nil, fmt.Errorf("invalid pattern %q: use CLUSTER/STATE/EVENT", patterns)
	}
	return slices.DeleteFunc(all, func(c cell) bool { return !selected[c.String()] }), nil
}
