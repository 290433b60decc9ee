package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	godbus "github.com/godbus/dbus/v5"

	"github.com/holdfast-ha/holdfast/cib/lrm"
)

func within(t *testing.T, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

func wantAnswer(t *testing.T, what string, got, want Answer) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func TestUnit_Lifecycle(t *testing.T) {
	f, c := startFake(t, map[string]*fakeUnit{"web@1.service": {active: "inactive"}})
	ctx := within(t, 10*time.Second)
	dropIn := filepath.Join(c.o.DropIns, "web@1.service.d", "50-holdfast.conf")
	wantAnswer(t, "monitor stopped", c.Monitor(ctx, "web@1"), Answer{lrm.Done, lrm.RCNotRunning, "inactive"})
	wantAnswer(t, "start", c.Start(ctx, "web@1"), answerOK)
	raw, err := os.ReadFile(dropIn)
	if err != nil || !strings.Contains(string(raw), "Before=crmd.service") || !strings.Contains(string(raw), "Restart=no") {
		t.Errorf("drop-in %q, %v", raw, err)
	}
	wantAnswer(t, "start again", c.Start(ctx, "web@1"), answerOK)
	if n := f.reloads.Load(); n != 1 {
		t.Errorf("%d reloads for an unchanged drop-in", n)
	}
	wantAnswer(t, "monitor running", c.Monitor(ctx, "web@1"), answerOK)
	wantAnswer(t, "stop", c.Stop(ctx, "web@1"), answerOK)
	if _, err := os.Stat(dropIn); !os.IsNotExist(err) || f.reloads.Load() != 2 {
		t.Errorf("after the stop: %v, %d reloads", err, f.reloads.Load())
	}
	wantAnswer(t, "stop again", c.Stop(ctx, "web@1"), answerOK)
}

func TestUnit_StopDoesNotWaitForTheClusterAtShutdown(t *testing.T) {
	f, c := startFake(t, map[string]*fakeUnit{"web.service": {active: "inactive"}})
	f.shutdown.Store(&c.o.DropIns)
	ctx := within(t, 10*time.Second)
	wantAnswer(t, "start", c.Start(ctx, "web"), answerOK)
	if !f.waits("web.service") {
		t.Fatal("systemd is free to stop the unit before the cluster")
	}
	wantAnswer(t, "stop", c.Stop(ctx, "web"), answerOK)
}

func TestUnit_PacemakersDropInIsReplaced(t *testing.T) {
	f, c := startFake(t, map[string]*fakeUnit{
		"adopted.service": {active: "active"}, "unprobed.service": {active: "active"}, "manual.service": {active: "active"},
	})
	ctx := within(t, time.Minute)
	for _, unit := range []string{"adopted.service", "unprobed.service"} {
		path := c.pacemakerDropIn(unit)
		if err := errors.Join(os.Mkdir(filepath.Dir(path), 0o755), os.WriteFile(path, nil, 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		wantAnswer(t, "monitor", c.Monitor(ctx, "adopted"), answerOK)
		wantAnswer(t, "monitor", c.Monitor(ctx, "manual"), answerOK)
	}
	if n := f.reloads.Load(); n != 1 {
		t.Errorf("%d reloads for one new drop-in", n)
	}
	wantAnswer(t, "stop", c.Stop(ctx, "unprobed"), answerOK)
	left, _ := filepath.Glob(filepath.Join(c.o.DropIns, "*", "*"))
	if len(left) != 1 || left[0] != c.dropIn("adopted.service") {
		t.Errorf("drop-ins: %q", left)
	}
}

func TestUnit_Failures(t *testing.T) {
	_, c := startFake(t, map[string]*fakeUnit{"bad.service": {active: "inactive", fails: true}, "stuck.service": {active: "activating"}})
	ctx := within(t, 10*time.Second)
	missing := Answer{lrm.NotInstalled, lrm.RCNotInstalled, "systemd unit nope not found"}
	wantAnswer(t, "start of none", c.Start(ctx, "nope"), missing)
	wantAnswer(t, "monitor of none", c.Monitor(ctx, "nope"), missing)
	wantAnswer(t, "stop of none", c.Stop(ctx, "nope"), answerOK)
	wantAnswer(t, "start that fails", c.Start(ctx, "bad"),
		Answer{lrm.Done, lrm.RCError, "systemd unit bad.service is failed after its start (result exit-code)"})
	wantAnswer(t, "monitor of a failed unit", c.Monitor(ctx, "bad"), Answer{lrm.Done, lrm.RCNotRunning, "failed"})
	short := within(t, time.Second)
	wantAnswer(t, "monitor of a unit that never gets there", c.Monitor(short, "stuck"), Answer{lrm.Timeout, lrm.RCError,
		"Investigate reason for timeout, and adjust configured operation timeout if necessary"})
}

// The connection to its socket may start a unit again while it stops.
func TestStop_WaitsUntilTheUnitHasEnded(t *testing.T) {
	f, c := startFake(t, map[string]*fakeUnit{"web.service": {active: "active", stays: true}})
	wantAnswer(t, "stop of a unit that stays active", c.Stop(within(t, 3*time.Second), "web"), // enough for the job, on a busy machine too
		Answer{lrm.Timeout, lrm.RCError, "systemd unit web.service is still active after its stop"})
	done := make(chan Answer, 1)
	go func() { done <- c.Stop(within(t, 10*time.Second), "web") }()
	select {
	case a := <-done:
		t.Fatalf("answered %+v while the unit is active", a)
	case <-time.After(100 * time.Millisecond):
	}
	f.mu.Lock()
	f.units["web.service"].active = "inactive"
	f.mu.Unlock()
	wantAnswer(t, "stop of a unit that ends later", <-done, answerOK)
}

func TestStart_WaitsForTheJob(t *testing.T) {
	f, c := startFake(t, map[string]*fakeUnit{"db.service": {active: "inactive", slow: make(chan struct{}, 1)}})
	done := make(chan Answer, 1)
	ctx := within(t, 10*time.Second)
	go func() { done <- c.Start(ctx, "db") }()
	select {
	case a := <-done:
		t.Fatalf("answered %+v while the job runs", a)
	case <-time.After(200 * time.Millisecond):
	}
	f.finish("db.service", "active")
	wantAnswer(t, "start", <-done, answerOK)
}

func TestStart_TimesOutWhileSystemdHangs(t *testing.T) {
	f := &fakeSystemd{units: map[string]*fakeUnit{"a.service": {}, "b.service": {}}, hang: make(chan struct{})}
	c := f.serve(t)
	defer close(f.hang)
	begin := time.Now()
	ctx := within(t, 300*time.Millisecond)
	var wg sync.WaitGroup
	for _, unit := range []string{"a", "b", "a", "b"} {
		wg.Go(func() {
			if a := c.Start(ctx, unit); a.Status != lrm.Timeout {
				t.Errorf("%s: %+v", unit, a)
			}
		})
	}
	wg.Wait()
	if d := time.Since(begin); d > 20*time.Second {
		t.Errorf("operations waited for each other: %v", d)
	}
}

func TestStart_ManyShareAReload(t *testing.T) {
	units := map[string]*fakeUnit{}
	for i := range 10 {
		units[fmt.Sprintf("u%d.service", i)] = &fakeUnit{active: "inactive"}
	}
	f := &fakeSystemd{units: units, slowReload: make(chan struct{})}
	c := f.serve(t)
	ctx := within(t, 20*time.Second)
	var wg sync.WaitGroup
	for i := range 10 {
		wg.Go(func() { wantAnswer(t, "start", c.Start(ctx, fmt.Sprintf("u%d", i)), answerOK) })
	}
	for f.reloads.Load() == 0 { // the first waits for us, the others for it
		time.Sleep(time.Millisecond)
	}
	for deadline := time.Now().Add(10 * time.Second); ; time.Sleep(time.Millisecond) {
		files, _ := filepath.Glob(filepath.Join(c.o.DropIns, "*", "50-holdfast.conf"))
		if len(files) == 10 {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("%d drop-ins", len(files))
		}
	}
	close(f.slowReload)
	wg.Wait()
	if n := f.reloads.Load(); n > 5 {
		t.Errorf("%d reloads for 10 units", n)
	}
}

func TestClient_WithoutBusAndAfterItsRestart(t *testing.T) {
	var address atomic.Pointer[string] // a dial can outlast the call that began it
	c := New(Options{DropIns: t.TempDir(), Dial: func(ctx context.Context) (*godbus.Conn, error) {
		if address.Load() == nil {
			return nil, fmt.Errorf("no socket")
		}
		return dialer(*address.Load())(ctx)
	}})
	defer c.Close()
	wantAnswer(t, "no bus", c.Monitor(within(t, time.Second), "x"), Answer{lrm.Error, lrm.RCError, "No DBus connection"})
	address.Store(new(startBus(t)))
	if a := c.Monitor(within(t, time.Second), "x"); a.Reason == "No DBus connection" {
		t.Errorf("with a bus, but without systemd: %+v", a)
	}
	c.mu.Lock()
	c.conn.Close()
	c.mu.Unlock()
	if a := c.Monitor(within(t, time.Second), "x"); a.Reason == "No DBus connection" {
		t.Errorf("after a restart of the bus: %+v", a)
	}
}

func TestClient_ListsAndDescribes(t *testing.T) {
	_, c := startFake(t, map[string]*fakeUnit{"nginx.service": {active: "active"}})
	ctx := within(t, 10*time.Second)
	names, err := c.List(ctx)
	if err != nil || fmt.Sprint(names) != "[Apache data.mount nginx]" {
		t.Errorf("%v, %v", names, err)
	}
	text, err := c.Description(ctx, "nginx")
	if err != nil || text != "The nginx.service" {
		t.Errorf("%q, %v", text, err)
	}
	if _, err := c.Description(ctx, "nope"); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("%v", err)
	}
	if c.Known(ctx, "nope") || !c.Known(ctx, "nginx") {
		t.Error("Known is wrong")
	}
}

func TestUnit_StartsAndStopsWhenItsDropInCannotBeWritten(t *testing.T) {
	_, c := startFake(t, map[string]*fakeUnit{"web.service": {active: "inactive"}})
	// A file in place of the directory fails the write as a full /run does, also for root.
	if err := os.WriteFile(filepath.Join(c.o.DropIns, "web.service.d"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	ctx := within(t, time.Minute)
	wantAnswer(t, "start", c.Start(ctx, "web"), answerOK)
	wantAnswer(t, "monitor", c.Monitor(ctx, "web"), answerOK)
	wantAnswer(t, "stop", c.Stop(ctx, "web"), answerOK)
	wantAnswer(t, "monitor stopped", c.Monitor(ctx, "web"), Answer{lrm.Done, lrm.RCNotRunning, "inactive"})
}

func TestUnit_RunningWithoutItsFileIsNotAbsent(t *testing.T) {
	for load, stopped := range map[string]lrm.RC{"not-found": lrm.RCNotInstalled, "masked": lrm.RCNotRunning,
		"bad-setting": lrm.RCNotRunning, "error": lrm.RCNotRunning} {
		_, c := startFake(t, map[string]*fakeUnit{"web.service": {active: "active", load: load}})
		ctx := within(t, time.Minute)
		wantAnswer(t, load+": monitor", c.Monitor(ctx, "web"), answerOK)
		wantAnswer(t, load+": stop", c.Stop(ctx, "web"), answerOK)
		if got := c.Monitor(ctx, "web"); got.RC != stopped {
			t.Errorf("%s: monitor after the stop: %+v", load, got)
		}
	}
}

func TestStop_RefusedForAnActiveUnitIsNoSuccess(t *testing.T) {
	_, c := startFake(t, map[string]*fakeUnit{"web.service": {active: "active", load: "error", unloadable: true}})
	wantAnswer(t, "stop", c.Stop(within(t, time.Minute), "web"),
		Answer{lrm.Error, lrm.RCError, "systemd unit web.service: cannot load its file, but it is active"})
}

func TestMonitor_UnsettledUnitIsNotStopped(t *testing.T) {
	units := map[string]*fakeUnit{
		"starting.service": {active: "activating", load: "not-found"},
		"stopping.service": {active: "deactivating", load: "not-found"},
		"queued.service":   {active: "inactive", job: 7},
		"future.service":   {active: "unheard-of"},
	}
	_, c := startFake(t, units)
	for name := range units {
		if got := c.Monitor(within(t, 200*time.Millisecond), name); got.Status != lrm.Timeout {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestClient_RepeatsCallsThatAReexecDrops(t *testing.T) {
	f, c := startFake(t, map[string]*fakeUnit{"a.service": {active: "inactive"}})
	for i, op := range []func(context.Context, string) Answer{c.Start, c.Monitor, c.Stop} {
		f.drops.Store(3)
		wantAnswer(t, fmt.Sprint("operation ", i), op(within(t, time.Minute), "a"), answerOK)
	}
}
