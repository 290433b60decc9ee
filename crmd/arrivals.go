package crmd

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/internal/diskspace"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/wakeup"
)

// arrivalsEvery is how often the node is looked at.
const arrivalsEvery = 2 * time.Second

// arrivals notices what comes to this node while crmd runs, such as an interface or a disk that is late at boot. Resources that
// were refused because it was missing are tried again then. Otherwise they would stay away from the node until somebody cleans up.
type arrivals struct {
	node      string
	inventory func() map[string]bool
	control   *control
	worker    *worker.Worker
	act       func([]worker.Output)
	reports   *reports
	timeline  *timeline
}

// run looks at the node until ctx ends.
func (a *arrivals) run(ctx context.Context) {
	tick := wakeup.NewTicker(arrivalsEvery)
	defer tick.Stop()
	losses := make(chan string)
	var watchers sync.WaitGroup
	defer watchers.Wait()
	watchers.Go(func() { watchLosses(ctx, netlink.LinkSubscribe, lostCarrier, losses) })
	watchers.Go(func() { watchLosses(ctx, netlink.AddrSubscribe, lostAddress, losses) })
	had, began := a.inventory(), time.Now()
	go a.watchDiskSpace(ctx, began) // not awaited, because it can block on a file system
	for {
		select {
		case <-tick.C:
		case thing := <-losses: // so it counts as new even if it returns before the next tick
			delete(had, thing)
			continue
		case <-ctx.Done():
			return
		}
		has := a.inventory()
		var come []string
		for thing := range has {
			if !had[thing] {
				come = append(come, thing)
			}
		}
		had = has
		if a.control.calls.Post(func(now time.Time) { a.tryAgain(now, now.Sub(began), come) }) != nil {
			return
		}
	}
}

// watchDiskSpace treats free space on a full or read-only file system as an arrival. It polls only while a resource is
// waiting for one, because statfs can fail a concurrent umount.
func (a *arrivals) watchDiskSpace(ctx context.Context, began time.Time) {
	tick := wakeup.NewTicker(arrivalsEvery)
	defer tick.Stop()
	hasRefusals := func() bool { return worker.HasRefusals(a.worker) }
	var earlier diskspace.Sample
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		var sample diskspace.Sample
		if isNeeded, _ := loop.Ask(ctx, a.control.calls, hasRefusals); isNeeded { // fails only at shutdown
			sample = diskspace.ReadSample()
		}
		if paths := sample.ListRepaired(earlier); len(paths) > 0 {
			arrived := []string{"free space on " + strings.Join(paths, ", ")}
			a.control.calls.Enqueue(func(now time.Time) { a.tryAgain(now, now.Sub(began), arrived) })
		}
		earlier = sample
	}
}

// watchLosses sends the inventory entries that netlink reports as gone, until ctx ends. It subscribes again after a
// failure or an overflow; meanwhile the inventory still shows every loss that lasts for a tick.
func watchLosses[U any](ctx context.Context, subscribe func(chan<- U, <-chan struct{}) error,
	lost func(U) (string, bool), losses chan<- string) {
	for ctx.Err() == nil {
		subscription, cancel := context.WithCancel(ctx)
		if updates := make(chan U); subscribe(updates, subscription.Done()) == nil {
			for u := range updates {
				if thing, ok := lost(u); ok {
					select {
					case losses <- thing:
					case <-ctx.Done():
					}
				}
			}
		}
		cancel()
		select {
		case <-time.After(arrivalsEvery):
		case <-ctx.Done():
		}
	}
}

func lostCarrier(u netlink.LinkUpdate) (string, bool) {
	return "carrier " + u.Attrs().Name, u.Flags&syscall.IFF_RUNNING == 0
}

func lostAddress(u netlink.AddrUpdate) (string, bool) {
	return "address " + u.LinkAddress.String(), !u.NewAddr
}

var instance = regexp.MustCompile(`:[0-9]+$`)

// tryAgain has the resources probed anew that were refused before something came, and forgets that they failed here. Only the
// loop calls it.
func (a *arrivals) tryAgain(now time.Time, uptime time.Duration, arrived []string) {
	come := ""
	for _, thing := range arrived {
		if !a.worker.HasParameter(func(value string) bool { return isNamedBy(thing, value) }) {
			come = thing
		}
	}
	if come != "" {
		a.worker.Arrived()
	}
	a.act(worker.RepeatProbes(a.worker, int64(uptime.Seconds()), a.control.machine.RunsElsewhere))
	tried := a.worker.TryAgain(int64(uptime.Seconds()), a.control.machine.RunsElsewhere)
	for _, rsc := range tried {
		text := fmt.Sprintf("retrying %s on %s, where it could not run: the missing prerequisite may be available now",
			rsc, a.node)
		if come != "" {
			text += "; most recently appeared: " + come
		}
		a.timeline.note(now, controller.Note{Kind: "try-again", Subject: rsc, Text: text})
		a.control.step(now, controller.AttrRequest{Update: api.AttrUpdate{Op: "delete", Node: a.node, Dampen: -1,
			Pattern: "^(fail-count|last-failure)-" + regexp.QuoteMeta(instance.ReplaceAllString(rsc, "")) + "(#.+_[0-9]+)?$"}})
	}
	if len(tried) > 0 {
		a.reports.now(now)
	}
}

// isNamedBy reports whether a thing of the inventory is what a resource's parameter names. If the cluster has started
// that resource, the thing is its own work and no news: a group would retry forever, because its address comes each time.
func isNamedBy(thing, value string) bool {
	switch kind, name, _ := strings.Cut(thing, " "); kind {
	case "address":
		have, _, _ := strings.Cut(name, "/")
		want, _, _ := strings.Cut(value, "/")
		return net.ParseIP(have) != nil && net.ParseIP(have).Equal(net.ParseIP(want))
	case "mount":
		return name == strings.ReplaceAll(filepath.Clean(value), " ", `\040`)
	case "disk": // device-mapper calls a logical volume VG-LV, with the hyphens in both names doubled
		rest, inGroup := strings.CutPrefix(name, strings.ReplaceAll(value, "-", "--")+"-")
		return inGroup && !strings.HasPrefix(rest, "-")
	}
	return false
}

// inventory is what resources may need of a node: interfaces that are up, carriers, addresses, mounts and disks.
func inventory() map[string]bool {
	out := make(map[string]bool)
	nics, _ := net.Interfaces() // without an answer nothing has come
	for _, nic := range nics {
		if nic.Flags&net.FlagUp != 0 {
			out["interface "+nic.Name] = true
		}
		if nic.Flags&net.FlagRunning != 0 {
			out["carrier "+nic.Name] = true
		}
	}
	addrs, _ := net.InterfaceAddrs()
	for _, a := range addrs {
		out["address "+a.String()] = true
	}
	mounts, _ := os.ReadFile("/proc/self/mountinfo")
	for line := range strings.Lines(string(mounts)) {
		if words := strings.Fields(line); len(words) > 4 {
			out["mount "+words[4]] = true
		}
	}
	devices, _ := os.ReadDir("/sys/class/block")
	for _, e := range devices {
		name := e.Name()
		if strings.HasPrefix(name, "dm-") {
			mapped, _ := os.ReadFile("/sys/class/block/" + name + "/dm/name") // it may be gone
			name = cmp.Or(strings.TrimSpace(string(mapped)), name)
		}
		out["disk "+name] = true
	}
	return out
}
