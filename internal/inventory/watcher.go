package inventory

import (
	"context"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/internal/diskspace"
	"github.com/holdfast-ha/holdfast/internal/wakeup"
)

const pollInterval = 2 * time.Second

// Watcher polls the inventory.
type Watcher struct {
	Read func() map[string]bool
	// NeedsDiskSpace enables the check for free space, whose statfs can fail a concurrent umount.
	NeedsDiskSpace func() bool
	// Report gets the new entries of each poll, even if there are none.
	Report func(appeared []string)
}

// Run polls until ctx ends.
func (w Watcher) Run(ctx context.Context) {
	tick := wakeup.NewTicker(pollInterval)
	defer tick.Stop()
	losses, repairs := make(chan string), make(chan string)
	var watchers sync.WaitGroup
	defer watchers.Wait()
	watchers.Go(func() { watchLosses(ctx, netlink.LinkSubscribe, lostCarrier, losses) })
	watchers.Go(func() { watchLosses(ctx, netlink.AddrSubscribe, lostAddress, losses) })
	go w.watchDiskSpace(ctx, repairs) // not awaited, because it can block on a file system
	for known := w.Read(); ; {
		select {
		case <-tick.C:
			current := w.Read()
			var appeared []string
			for entry := range current {
				if !known[entry] {
					appeared = append(appeared, entry)
				}
			}
			known = current
			w.Report(appeared)
		case entry := <-losses: // so it counts as new even if it returns before the next tick
			delete(known, entry)
		case entry := <-repairs:
			w.Report([]string{entry})
		case <-ctx.Done():
			return
		}
	}
}

// watchDiskSpace sends an entry when full or read-only file systems have become writable.
func (w Watcher) watchDiskSpace(ctx context.Context, repairs chan<- string) {
	tick := wakeup.NewTicker(pollInterval)
	defer tick.Stop()
	var earlier diskspace.Sample
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		var sample diskspace.Sample
		if w.NeedsDiskSpace() {
			sample = diskspace.ReadSample()
		}
		if paths := sample.ListRepaired(earlier); len(paths) > 0 {
			select {
			case repairs <- "free space on " + strings.Join(paths, ", "):
			case <-ctx.Done():
			}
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
		case <-time.After(pollInterval):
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
