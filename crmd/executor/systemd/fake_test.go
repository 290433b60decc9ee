package systemd

import (
	"bufio"
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/coreos/go-systemd/v22/dbus"
	godbus "github.com/godbus/dbus/v5"
)

// startBus runs a private dbus-daemon and returns its address.
func startBus(t *testing.T) string {
	t.Helper()
	path, err := exec.LookPath("dbus-daemon")
	if err != nil {
		t.Skip("needs dbus-daemon (package dbus)")
	}
	cmd := exec.Command(path, "--session", "--nofork", "--print-address",
		"--address=unix:path="+filepath.Join(t.TempDir(), "bus"))
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Process.Kill(); cmd.Wait() })
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(line)
}

func dialer(address string) func(context.Context) (*godbus.Conn, error) {
	return func(ctx context.Context) (*godbus.Conn, error) {
		return godbus.Connect(address, godbus.WithContext(ctx))
	}
}

// fakeSystemd has the part of org.freedesktop.systemd1 that the client uses.
type fakeSystemd struct {
	mu      sync.Mutex
	units   map[string]*fakeUnit
	bus     *godbus.Conn
	reloads atomic.Int32
	drops   atomic.Int32 // how many property reads get no reply
	// subscribed is set by Subscribe. Like systemd, the fake sends no signals before.
	subscribed atomic.Bool
	hang       chan struct{} // when set, StartUnit waits for it
	// slowReload, when set, makes a reload wait for a value.
	slowReload chan struct{}
	// shutdown, when set, is the directory of the drop-ins. If a unit has a drop-in, its stop waits for the units that
	// are named there.
	shutdown atomic.Pointer[string]
}

type fakeUnit struct {
	active, result string
	load           string // "" is loaded
	unloadable     bool   // jobs are refused as for an unknown unit
	job, mainPID   uint32
	fails          bool // a start ends in the state failed
	stays          bool // a stop leaves it active
	// slow, when set, makes a job continue until finish is called. It gets a value when the job begins.
	slow chan struct{}
}

func startFake(t *testing.T, units map[string]*fakeUnit) (*fakeSystemd, *Client) {
	t.Helper()
	f := &fakeSystemd{units: units}
	return f, f.serve(t)
}

// serve connects the fake to a bus of its own. From then on, only its methods may change it.
func (f *fakeSystemd) serve(t *testing.T) *Client {
	t.Helper()
	address := startBus(t)
	conn, err := godbus.Connect(address)
	f.bus = conn
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	if err := conn.Export(f, "/org/freedesktop/systemd1", "org.freedesktop.systemd1.Manager"); err != nil {
		t.Fatal(err)
	}
	const units = "/org/freedesktop/systemd1/unit"
	if err := conn.ExportSubtree(unitObjects{f}, units, "org.freedesktop.DBus.Properties"); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.RequestName("org.freedesktop.systemd1", godbus.NameFlagDoNotQueue); err != nil {
		t.Fatal(err)
	}
	c := New(Options{Dial: dialer(address), DropIns: t.TempDir(), Before: []string{"crmd.service"}})
	t.Cleanup(c.Close)
	return c
}

func (f *fakeSystemd) job(name string, done func(*fakeUnit)) (godbus.ObjectPath, *godbus.Error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	u := f.units[name]
	if u == nil || u.unloadable {
		return "", godbus.NewError("org.freedesktop.systemd1.NoSuchUnit", []any{"Unit " + name + " not found."})
	}
	if u.slow != nil {
		u.job, u.active = 7, "activating"
		u.slow <- struct{}{}
	} else {
		done(u)
	}
	return "/org/freedesktop/systemd1/job/7", nil
}

// StartUnit is systemd's.
func (f *fakeSystemd) StartUnit(name, mode string) (godbus.ObjectPath, *godbus.Error) {
	if f.hang != nil {
		<-f.hang
	}
	return f.job(name, func(u *fakeUnit) {
		u.active = "active"
		if u.fails {
			u.active, u.result = "failed", "exit-code"
		}
	})
}

func (f *fakeSystemd) waits(unit string) bool {
	dir := f.shutdown.Load()
	if dir == nil {
		return false
	}
	raw, _ := os.ReadFile(filepath.Join(*dir, unit+".d", "50-holdfast.conf"))
	return strings.Contains(string(raw), "Before=")
}

// StopUnit is systemd's.
func (f *fakeSystemd) StopUnit(name, mode string) (godbus.ObjectPath, *godbus.Error) {
	if f.waits(name) && mode != "ignore-dependencies" {
		return f.job(name, func(u *fakeUnit) { u.job = 7 })
	}
	return f.job(name, func(u *fakeUnit) {
		u.job = 0 // a stop job that was waiting is merged with this one
		if !u.stays {
			u.active = "inactive"
		}
	})
}

// ListJobs is systemd's, for the jobs of a shutdown.
func (f *fakeSystemd) ListJobs() (jobs []dbus.JobStatus, _ *godbus.Error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for name, u := range f.units {
		if u.job != 0 && f.waits(name) {
			jobs = append(jobs, stopJob(name, "waiting"), stopJob("crmd.service", "running"))
		}
	}
	return jobs, nil
}

func stopJob(unit, status string) dbus.JobStatus {
	return dbus.JobStatus{Unit: unit, JobType: "stop", Status: status, JobPath: "/", UnitPath: "/"}
}

// Reload is systemd's.
func (f *fakeSystemd) Reload() *godbus.Error {
	f.reloads.Add(1)
	if f.slowReload != nil {
		<-f.slowReload
	}
	return nil
}

// ListUnitFiles is systemd's.
func (f *fakeSystemd) ListUnitFiles() ([]dbus.UnitFile, *godbus.Error) {
	return []dbus.UnitFile{{Path: "/lib/systemd/system/nginx.service"}, {Path: "/lib/systemd/system/Apache.service"},
		{Path: "/lib/systemd/system/a.target"}, {Path: "/etc/systemd/system/data.mount"}}, nil
}

// finish ends the job of a slow unit, once it has begun.
func (f *fakeSystemd) finish(name, active string) {
	<-f.units[name].slow
	f.mu.Lock()
	defer f.mu.Unlock()
	f.units[name].job, f.units[name].active = 0, active
}

// unitObjects answers for every unit path, as systemd does.
type unitObjects struct{ f *fakeSystemd }

// Get is org.freedesktop.DBus.Properties.Get.
func (o unitObjects) Get(msg godbus.Message, iface, name string) (godbus.Variant, *godbus.Error) {
	if o.f.drops.Add(-1) >= 0 {
		return godbus.Variant{}, godbus.NewError("org.freedesktop.DBus.Error.NoReply", nil)
	}
	path, _ := msg.Headers[godbus.FieldPath].Value().(godbus.ObjectPath)
	o.f.mu.Lock()
	defer o.f.mu.Unlock()
	var unit string
	var u *fakeUnit
	for n, x := range o.f.units {
		if strings.HasSuffix(string(path), "/"+dbus.PathBusEscape(n)) {
			unit, u = n, x
		}
	}
	if u == nil {
		u = &fakeUnit{active: "inactive", load: "not-found"}
	}
	switch name {
	case "LoadState":
		return godbus.MakeVariant(cmp.Or(u.load, "loaded")), nil
	case "ActiveState":
		return godbus.MakeVariant(u.active), nil
	case "Before":
		if o.f.waits(unit) {
			return godbus.MakeVariant([]string{"crmd.service"}), nil
		}
	case "Id":
		return godbus.MakeVariant(unit), nil
	case "MainPID":
		return godbus.MakeVariant(u.mainPID), nil
	case "Result":
		return godbus.MakeVariant(u.result), nil
	case "Description":
		return godbus.MakeVariant("The " + unit), nil
	case "Job":
		return godbus.MakeVariant(struct {
			N uint32
			P godbus.ObjectPath
		}{u.job, "/"}), nil
	}
	return godbus.Variant{}, godbus.NewError("org.freedesktop.DBus.Error.UnknownProperty", []any{name})
}
