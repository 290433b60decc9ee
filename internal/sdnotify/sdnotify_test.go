package sdnotify

import (
	"context"
	"net"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// supervisor is a socket where the states of this process arrive.
func supervisor(t *testing.T) (states func() []string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "notify")
	c, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	t.Setenv("NOTIFY_SOCKET", path)
	t.Setenv("WATCHDOG_USEC", "30000000")
	t.Setenv("WATCHDOG_PID", "")
	return func() (all []string) {
		buf := make([]byte, 100)
		for { // everything was sent before
			_ = c.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
			n, err := c.Read(buf)
			if err != nil {
				return all
			}
			all = append(all, string(buf[:n]))
		}
	}
}

func TestReport_ALoopThatHangsIsNotReadyAndNotAlive(t *testing.T) {
	states := supervisor(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		answers := make(chan bool)
		go Report(ctx, func(ctx context.Context) bool {
			select {
			case yes := <-answers:
				return yes
			case <-ctx.Done():
				return false
			}
		})
		time.Sleep(time.Minute) // the loop has not begun to work
		answers <- true
		for range 2 {
			answers <- true
		}
		time.Sleep(10 * time.Minute) // the loop hangs
		cancel()
	})
	if got, want := states(), []string{"READY=1", "WATCHDOG=1", "WATCHDOG=1", "STOPPING=1"}; !slices.Equal(got, want) {
		t.Errorf("the supervisor heard %q, want %q", got, want)
	}
}

func TestReport_NeedsNoFreeFileDescriptor(t *testing.T) {
	states := supervisor(t)
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
		defer cancel()
		go Report(ctx, func(context.Context) bool { return true })
		synctest.Wait()
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}); err != nil {
			t.Fatal(err)
		}
		defer syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)
		<-ctx.Done()
	})
	if got := states(); !slices.Contains(got, "WATCHDOG=1") {
		t.Errorf("the supervisor heard only %q", got)
	}
}
