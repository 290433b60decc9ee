package systemd

import (
	"context"
	"os"
	"testing"
	"time"
)

// startAndKill returns a unit that the client has started and that has failed since.
func startAndKill(t *testing.T) (*fakeSystemd, *Client) {
	t.Helper()
	f, c := startFake(t, map[string]*fakeUnit{"app.service": {active: "inactive"}})
	if a := c.Start(t.Context(), "app"); a != answerOK {
		t.Fatalf("start: %+v", a)
	}
	f.killApp()
	return f, c
}

func (f *fakeSystemd) killApp() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.units["app.service"].active = "failed"
}

func hasDropIn(c *Client) bool {
	_, err := os.Stat(c.dropIn("app.service"))
	return err == nil
}

func TestRecovery_NeedsNoReloadAndLeavesNoDropIn(t *testing.T) {
	f, c := startAndKill(t)
	c.removalDelay = time.Hour
	stop, start := c.Stop(t.Context(), "app"), c.Start(t.Context(), "app")
	c.removals.flush()
	if n := f.reloads.Load(); stop != answerOK || start != answerOK || n != 1 || !hasDropIn(c) {
		t.Errorf("stop %+v, start %+v, %d reloads, drop-in %v", stop, start, n, hasDropIn(c))
	}
	f.killApp()
	c.Stop(t.Context(), "app")
	c.Close()
	if n := f.reloads.Load(); n != 2 || hasDropIn(c) {
		t.Errorf("after Close: %d reloads, drop-in %v", n, hasDropIn(c))
	}
}

func TestRecovery_DropInIsRemovedWithoutAStart(t *testing.T) {
	f, c := startAndKill(t)
	c.removalDelay = time.Millisecond
	c.Stop(t.Context(), "app")
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := poll(ctx, func() (bool, error) { return !hasDropIn(c) && f.reloads.Load() == 2, nil }); err != nil {
		t.Error("the drop-in stays")
	}
}

func TestRecovery_StopOfADeadUnitEndsDuringShutdown(t *testing.T) {
	f, c := startAndKill(t)
	f.shutdown.Store(&c.o.DropIns)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	a := c.Stop(ctx, "app")
	if c.Close(); a != answerOK || hasDropIn(c) {
		t.Errorf("stop %+v, drop-in %v", a, hasDropIn(c))
	}
}
