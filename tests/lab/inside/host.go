package main

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/tests/lab/room"
)

// vendorUnits are the only units of the distribution that start at boot. The others set up hardware or the kernel,
// which a node shares with the machine.
var vendorUnits = []string{
	"dbus.service", "dbus.socket", "systemd-journald.service", "systemd-journald.socket",
	"systemd-journald-dev-log.socket", "systemd-journal-flush.service",
}

// machineCapabilities affect the whole machine in spite of the namespaces, so no service of a node gets them.
var machineCapabilities = []uintptr{
	unix.CAP_SYS_TIME, unix.CAP_SYS_MODULE, unix.CAP_SYS_RAWIO, unix.CAP_SYSLOG, unix.CAP_WAKE_ALARM,
	unix.CAP_AUDIT_CONTROL, unix.CAP_AUDIT_READ, unix.CAP_AUDIT_WRITE, unix.CAP_MAC_ADMIN, unix.CAP_MAC_OVERRIDE,
}

// enterCgroup makes the node's cgroup the root of a new cgroup namespace. Namespaces belong to threads, so the calling
// goroutine has to be the one that calls execSystemd.
func enterCgroup(dir string) error {
	runtime.LockOSThread()
	if err := os.WriteFile(filepath.Join(dir, "cgroup.procs"), []byte("0"), 0); err != nil {
		return fmt.Errorf("cannot enter the node's cgroup: %w", err)
	}
	return unix.Unshare(unix.CLONE_NEWCGROUP)
}

// confineSystemd hides the machine's cgroups and makes the kernel's global settings read-only.
func confineSystemd() error {
	const cgroups = "/sys/fs/cgroup"
	_ = unix.Unmount(cgroups, unix.MNT_DETACH) // mounted only on machines with cgroup v1
	if err := mountAt("cgroup2", cgroups, "cgroup2", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""); err != nil {
		return err
	}
	// The network settings belong to the node's namespace. Their own mount stays writable.
	if err := bind("/proc/sys/net", "/proc/sys/net"); err != nil {
		return err
	}
	for _, path := range []string{"/proc/sys", "/proc/sysrq-trigger"} {
		if !exists(path) {
			continue
		}
		// Without sysrq, programs fall back to reboot(2), which only ends the node's PID namespace.
		err := errors.Join(unix.Mount(path, path, "", unix.MS_BIND|unix.MS_REC, ""),
			unix.Mount("", path, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, ""))
		if err != nil {
			return fmt.Errorf("cannot make %s read-only: %w", path, err)
		}
	}
	for _, capability := range machineCapabilities {
		if err := unix.Prctl(unix.PR_CAPBSET_DROP, capability, 0, 0, 0); err != nil {
			return fmt.Errorf("cannot drop capability %d: %w", capability, err)
		}
	}
	return nil
}

// resetSystemConfig turns the node's copy of the machine's configuration into that of a new host, on which nothing is
// enabled.
func resetSystemConfig() error {
	const units = "/etc/systemd/system"
	// The last two keep packages from starting services, and make every installation rebuild the index of man pages.
	for _, path := range []string{units, "/var/log/journal", "/usr/sbin/policy-rc.d", "/var/lib/man-db/auto-update"} {
		if err := os.RemoveAll(path); err != nil {
			return err
		}
	}
	id := make([]byte, 16)
	rand.Read(id)
	err := errors.Join(os.MkdirAll(units, 0o755), os.MkdirAll("/var/log/journal", 0o755),
		os.WriteFile("/etc/machine-id", fmt.Appendf(nil, "%x\n", id), 0o444), os.WriteFile("/etc/fstab", nil, 0o644))
	wanted, _ := filepath.Glob("/lib/systemd/system/*.target.wants/*") // the pattern is valid
	for _, link := range wanted {
		if !slices.Contains(vendorUnits, filepath.Base(link)) {
			err = errors.Join(err, os.Remove(link))
		}
	}
	return err
}

// prepareSystemd finishes the root file system of a node that runs systemd.
func prepareSystemd(n room.Machine) error {
	if err := confineSystemd(); err != nil || n.Boot > 1 {
		return err
	}
	return resetSystemConfig()
}

// execSystemd replaces this process with systemd. It returns only on failure.
func execSystemd(n room.Machine) error {
	// Generators would make units from the machine's disks, kernel command line and init scripts.
	env := append(slices.Clone(n.Env), "container=lab", "SYSTEMD_GENERATOR_PATH=/nonexistent")
	err := syscall.Exec(room.Systemd, []string{room.Systemd, "--unit=multi-user.target"}, env)
	return fmt.Errorf("cannot run %s: %w", room.Systemd, err)
}
