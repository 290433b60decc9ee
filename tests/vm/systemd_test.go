package vm

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/vm/machine"
	"github.com/holdfast-ha/holdfast/tests/vm/order"
)

const (
	ordersUnit = `[Unit]
Description=Orders of the test
DefaultDependencies=no
[Service]
ExecStart=/init
StandardOutput=tty
`
	// webUnit is a service that knows nothing of a cluster.
	webUnit = `[Unit]
Description=Web server
[Service]
ExecStart=/bin/sleep infinity
`
	// lone is a cluster of one node.
	lone = `[cluster]
name = "single"

[[node]]
name = "s1"
id = 1
links = ["10.77.0.1"]

[properties]
stonith-enabled = false
`
	single = lone + `
[[resource]]
id = "web"
agent = "systemd:web"
op.monitor = { interval = "5s", timeout = "60s" }
op.start = { timeout = "60s" }
op.stop = { timeout = "60s" }
`
)

// masked are units of Debian that a test does not need and that take their time on an emulated processor.
var masked = []string{"getty.target", "apt-daily.timer", "apt-daily-upgrade.timer", "dpkg-db-backup.timer",
	"systemd-update-utmp.service", "systemd-pstore.service", "systemd-journal-catalog-update.service", "systemd-sysusers.service",
	"dev-hugepages.mount", "dev-mqueue.mount", "sys-kernel-debug.mount", "sys-kernel-tracing.mount", "sys-kernel-config.mount",
	"sys-fs-fuse-connections.mount", "proc-sys-fs-binfmt_misc.automount", "systemd-firstboot.service", "systemd-update-done.service",
	"systemd-machine-id-commit.service", "ldconfig.service", "e2scrub_all.timer", "fstrim.timer", "kmod-static-nodes.service",
	"logd.service"}

// debian is a disk with Debian, systemd and these files.
func debian(t *testing.T, name string, files ...machine.File) string {
	t.Helper()
	return debianFrom(t, debianRoot(t), name, files...)
}

// debianRoot returns the directory with Debian's files.
func debianRoot(t *testing.T) string {
	t.Helper()
	needMachines(t)
	if _, err := os.Stat(store + "/debian"); err != nil {
		t.Skipf("`tests/deps.sh vm` could not fetch a Debian with systemd: %v", err)
	}
	return store + "/debian"
}

// debianFrom is debian with another root directory.
func debianFrom(t *testing.T, dir, name string, files ...machine.File) string {
	t.Helper()
	for _, name := range masked {
		files = append(files, machine.File{Path: "/etc/systemd/system/" + name, Link: "/dev/null"})
	}
	files = append(files, []machine.File{
		{Path: "/init", From: filepath.Join(kit.bin, "guest")},
		{Path: "/etc/hostname", Text: name + "\n"},
		{Path: "/var/log/journal", Dir: true}, // which makes the journal outlive a boot
		{Path: "/etc/systemd/system/orders.service", Text: ordersUnit},
		{Path: "/etc/systemd/system/multi-user.target.wants/orders.service", Link: "../orders.service"},
		{Path: "/etc/systemd/system/web.service", Text: webUnit},
	}...)
	path := filepath.Join(t.TempDir(), "debian")
	if err := machine.WriteDisk(path, 2<<30, dir, files); err != nil {
		t.Fatal(err)
	}
	return path
}

// bootDisk boots the system on the first of these disks.
func bootDisk(t *testing.T, name string, disks ...string) *machine.Machine {
	t.Helper()
	return bootLinked(t, name, []machine.Link{{Addr: "10.77.0.1/24", Backend: machine.Cable(freePort(t))}}, disks...)
}

// bootLinked is bootDisk in a network with others.
func bootLinked(t *testing.T, name string, links []machine.Link, disks ...string) *machine.Machine {
	t.Helper()
	m := start(t, onDisk, machine.Options{Name: name, MemoryMB: 768, Init: "/lib/systemd/systemd", Disks: disks, Links: links})
	t.Cleanup(func() {
		if t.Failed() && m.Running() {
			log, err := m.Do(order.Order{Run: []string{"journalctl", "-o", "short-monotonic", "--no-pager", "-n", "300"}})
			t.Logf("journal of %s: %v\n%s", m.Name, err, log.Output)
		}
	})
	return m
}

// unitState is what systemd says of a unit.
type unitState struct {
	active   string
	pid      int
	restarts int
	result   string
}

func state(t *testing.T, m *machine.Machine, unit string) unitState {
	t.Helper()
	out := in(t, m, order.Order{Run: []string{"systemctl", "show", "-p", "ActiveState,MainPID,NRestarts,Result", unit}}).Output
	values := map[string]string{}
	for line := range strings.Lines(string(out)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		values[name] = value
	}
	pid, err := strconv.Atoi(values["MainPID"])
	if err != nil {
		t.Fatalf("systemd of %s says %q of %s", m.Name, out, unit)
	}
	restarts, _ := strconv.Atoi(values["NRestarts"])
	return unitState{values["ActiveState"], pid, restarts, values["Result"]}
}

// installed are the files of Holdfast, as a package installs them.
func installed() []machine.File {
	files := slices.Concat(dropIns, agentLinks)
	for _, name := range cluster {
		files = append(files, machine.File{Path: "/usr/sbin/" + name, From: filepath.Join(kit.bin, name)})
	}
	for _, name := range []string{"corosyncd", "crmd", "fenced"} {
		files = append(files, machine.File{Path: "/usr/libexec/holdfast/" + name, Link: "/usr/sbin/" + name})
	}
	units, _ := filepath.Glob(root + "/conf/systemd/*") // the pattern is valid
	for _, path := range units {
		files = append(files, machine.File{Path: "/usr/lib/systemd/system/" + filepath.Base(path), From: path})
	}
	return files
}

func TestSystemd_UnitsAreResourcesAndOurDaemonsAreWatched(t *testing.T) {
	m := bootDisk(t, "s1", debian(t, "s1", installed()...))
	in(t, m, order.Order{Write: "/root/cluster.toml", Data: []byte(single), Mode: 0o600})
	in(t, m, order.Order{Run: []string{"hcs", "cluster", "init", "-f", "/root/cluster.toml", "--limit", "100s"}})
	until := func(what string, holds func() (bool, error)) {
		t.Helper()
		(&pair{t: t}).until(what, holds)
	}
	runs := func(after int) func() (bool, error) {
		return func() (bool, error) {
			web := state(t, m, "web.service")
			text := string(in(t, m, order.Order{Run: []string{"crm_mon", "-1r"}}).Output)
			return web.active == "active" && web.pid > 0 && web.pid != after && strings.Contains(text, "Started s1"), fmt.Errorf("systemd says %+v, the cluster:\n%s", web, text)
		}
	}
	until("the unit is started", runs(0))
	first := state(t, m, "web.service")

	in(t, m, order.Order{Kill: first.pid, Signal: int(unix.SIGKILL)})
	until("the unit is started again after the monitor has found it dead", runs(first.pid))
	web := state(t, m, "web.service")

	// A daemon that hangs is ended by systemd's watchdog and started again; the resource goes on.
	daemons := []string{"corosyncd", "fenced", "crmd"}
	before := map[string]unitState{}
	for _, name := range daemons {
		before[name] = state(t, m, "holdfast-"+name+".service")
		if before[name].active != "active" || before[name].restarts != 0 {
			t.Fatalf("%s is %+v", name, before[name])
		}
	}
	for _, name := range daemons {
		in(t, m, order.Order{Kill: before[name].pid, Signal: int(unix.SIGSTOP)})
	}
	stopped := time.Now()
	for _, name := range daemons {
		until(name+" is started again", func() (bool, error) {
			s := state(t, m, "holdfast-"+name+".service")
			return s.active == "active" && s.pid != before[name].pid && s.restarts > 0, fmt.Errorf("%+v", s)
		})
		t.Logf("%s runs again %.1f s after it was stopped", name, time.Since(stopped).Seconds())
	}
	if said := string(in(t, m, order.Order{Run: []string{"journalctl", "-b", "--no-pager", "-u", "holdfast-*"}}).Output); strings.Count(said, "Watchdog timeout") != len(daemons) {
		t.Errorf("systemd does not say of each daemon that its watchdog was not fed:\n%s", said)
	}
	until("the cluster works again", runs(0))
	if now := state(t, m, "web.service"); now.pid != web.pid {
		t.Errorf("the resource has process %d and not %d any more: the restart of the daemons has hit it", now.pid, web.pid)
	}

	in(t, m, order.Order{Run: []string{"hcs", "resource", "disable", "web"}})
	until("the unit is stopped", func() (bool, error) {
		s := state(t, m, "web.service")
		return s.active == "inactive" && s.result == "success", fmt.Errorf("%+v", s)
	})
	in(t, m, order.Order{Run: []string{"hcs", "resource", "enable", "web"}})
	until("the unit is started", runs(0))

	// A guard without disks lives by the cluster's health. It must not take an orderly stop for a failure.
	in(t, m, order.Order{Run: []string{"systemctl", "start", "holdfast-sbd"}})
	counts := func() bool {
		return string(in(t, m, order.Order{Read: "/sys/class/watchdog/watchdog0/state"}).Output) == "active\n"
	}
	if s := state(t, m, "holdfast-sbd.service"); s.active != "active" || !counts() {
		t.Errorf("the guard is %+v, and the watchdog counts: %v", s, counts())
	}
	in(t, m, order.Order{Run: []string{"hcs", "cluster", "stop"}})
	for _, unit := range []string{"web.service", "holdfast-corosyncd.service", "holdfast-fenced.service", "holdfast-crmd.service"} {
		if s := state(t, m, unit); s.active != "inactive" || s.result != "success" {
			t.Errorf("after the stop of the node %s is %+v", unit, s)
		}
	}
	if end, err := m.Wait(2*watchdogTimeout + lag); err == nil {
		t.Fatalf("after the stop of the node the machine ended by %q", end.Reason)
	}
	if !counts() {
		t.Error("the guard has ended with the cluster")
	}
}
