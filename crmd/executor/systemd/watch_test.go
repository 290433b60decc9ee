package systemd

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/coreos/go-systemd/v22/dbus"
	godbus "github.com/godbus/dbus/v5"
)

func (f *fakeSystemd) Subscribe() *godbus.Error {
	f.subscribed.Store(true)
	return nil
}

func (f *fakeSystemd) signalState(t *testing.T, unit, state string) {
	t.Helper()
	if !f.subscribed.Load() {
		return
	}
	err := f.bus.Emit(godbus.ObjectPath("/org/freedesktop/systemd1/unit/"+dbus.PathBusEscape(unit)),
		"org.freedesktop.DBus.Properties.PropertiesChanged", "org.freedesktop.systemd1.Unit",
		map[string]godbus.Variant{"ActiveState": godbus.MakeVariant(state)}, []string{})
	if err != nil {
		t.Fatal(err)
	}
}

func TestWatch_ReportsStoppedUnitsAndReconnects(t *testing.T) {
	f, c := startFake(t, map[string]*fakeUnit{"my-app.service": {active: "inactive"}})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for range 2 {
		events, ended := make(chan struct{}, 8), make(chan error, 1)
		go func() { ended <- c.Watch(ctx, "my-app", func() { events <- struct{}{} }) }()
		await := func(what string) {
			select {
			case <-events:
			case err := <-ended:
				t.Fatalf("no event for %s: %v", what, err)
			}
		}
		await("a unit that was already inactive")
		f.signalState(t, "other.service", "failed")
		for _, state := range []string{"active", "reloading", "deactivating", "failed", "failed"} {
			f.signalState(t, "my-app.service", state)
		}
		await("a unit that has failed")
		c.events.Load().conn.Close()
		if err := <-ended; !errors.Is(err, errNoBus) || len(events) > 0 {
			t.Errorf("after the connection was closed: error %v, %d more events", err, len(events))
		}
	}
}
