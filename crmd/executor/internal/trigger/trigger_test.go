package trigger

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

func TestSet_LimitsTheRateAcrossRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var fired atomic.Int32
		s := NewSet(func(string) { fired.Add(1) }, slog.New(slog.DiscardHandler))
		crash := Source{Watch: func(_ context.Context, notify func()) error { notify(); return nil }}
		for range 3 * burst {
			s.Forget("a")
			s.Watch(t.Context(), "a", crash)
			synctest.Wait()
		}
		if n := fired.Load(); n != burst {
			t.Errorf("%d monitors at once, want %d", n, burst)
		}
		s.Watch(t.Context(), "b", crash)
		<-time.After(refill)
		synctest.Wait()
		if n := fired.Load(); n != burst+2 {
			t.Errorf("%d monitors, want %d: the delayed one, and one of another resource", n, burst+2)
		}
	})
}

func TestSet_RetriesOnlyAFailedWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int32
		s := NewSet(func(string) { t.Error("a monitor without an event") }, slog.New(slog.DiscardHandler))
		for range 4 {
			s.Watch(t.Context(), "a", Source{Watch: func(context.Context, func()) error {
				if calls.Add(1) == 1 {
					return errors.New("no bus")
				}
				return nil
			}})
			synctest.Wait()
		}
		if n := calls.Load(); n != 2 {
			t.Errorf("%d watches, want 2", n)
		}
	})
}

func TestProcess_ReportsAReusedPIDButNotALiveProcess(t *testing.T) {
	cmd := exec.Command("sleep", "600")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { cmd.Process.Kill(); cmd.Wait() }()
	p, err := proc.Read(cmd.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for start, want := range map[uint64]bool{p.Start: false, p.Start + 1: true} {
		got := false
		if err := Process(p.PID, start).Watch(ctx, func() { got = true }); got != want {
			t.Errorf("start time %d instead of %d: notified %v, error %v", start, p.Start, got, err)
		}
	}
}

func TestAddresses_ReportsOnlyTheRemovedAddress(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root to make network namespaces")
	}
	runtime.LockOSThread() // never unlocked, so the namespace ends with the thread
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Skipf("cannot make network namespaces here: %v", err)
	}
	ip := func(args ...string) {
		if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
			t.Fatalf("ip %v: %s", args, out)
		}
	}
	var a Addresses
	events := make(chan string, 16)
	addresses := []string{"192.0.2.1", "2001:db8::1", "192.0.2.2"}
	for _, addr := range addresses {
		ip("addr", "add", addr, "dev", "lo")
		w := &addressWatcher{ip: netip.MustParseAddr(addr), notify: func() { events <- addr }}
		sub, err := a.subscribe(w)
		if err != nil {
			t.Fatal(err)
		}
		defer a.unsubscribe(sub, w)
		w.notifyIfMissing()
	}
	for _, addr := range []string{addresses[2], addresses[1]} {
		parsed := netip.MustParseAddr(addr)
		del := &netlink.Addr{IPNet: netlink.NewIPNet(parsed.AsSlice())}
		if err := netlink.AddrDel(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: 1}}, del); err != nil {
			t.Fatal(err)
		}
		select {
		case got := <-events:
			if got != addr {
				t.Errorf("event for %s, want %s", got, addr)
			}
		case <-time.After(time.Minute):
			t.Fatalf("no event for %s", addr)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := a.Source(netip.MustParseAddr(addresses[2])).Watch(ctx, cancel)
	if err != nil || !errors.Is(ctx.Err(), context.Canceled) {
		t.Errorf("no event for an address that was already gone: %v", err)
	}
}

func TestCrash_IgnoresACleanExit(t *testing.T) {
	const otherStart = 1 // so the process counts as exited, and its PID as reused
	dir := t.TempDir()
	for lockFile, want := range map[string]bool{dir: true, dir + "/removed": false} {
		var got bool
		err := Crash(os.Getpid(), otherStart, lockFile).Watch(t.Context(), func() { got = true })
		if err != nil || got != want {
			t.Errorf("%s: notified %t, error %v", lockFile, got, err)
		}
	}
}
