// Package sbdhost has a machine guarded by sbd: it knows the file with the settings, the watchdogs, the disks and the unit
// of systemd.
package sbdhost

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/sbd/sbdconf"
	"github.com/holdfast-ha/holdfast/sbd/sbddisk"
	"github.com/holdfast-ha/holdfast/sbd/sbdformat"
	"github.com/holdfast-ha/holdfast/sbd/watchdog"
)

// unit is what guards a machine.
const unit = "holdfast-sbd.service"

// Host is where a machine has what sbd needs.
type Host struct {
	// Files may have the settings: the first that exists does, and the first is made when none does.
	Files    []string
	Dev, Sys string
	PidFile  string
	// Systemctl is the program, "" where systemd does not run the daemons.
	Systemctl string
}

// This is the machine that the process runs on.
func This() Host {
	h := Host{Files: sbdconf.Files, Dev: "/dev", Sys: "/sys", PidFile: "/run/sbd.pid"}
	if _, err := os.Stat("/run/systemd/system"); err == nil && os.Getenv("HOLDFAST_NO_SYSTEMD") == "" && exec.Command("systemctl", "cat", unit).Run() == nil {
		h.Systemctl = "systemctl"
	}
	return h
}

// settings reads the file.
func (h Host) settings() (path, text string, err error) {
	for _, path := range h.Files {
		raw, err := os.ReadFile(path)
		if !errors.Is(err, fs.ErrNotExist) {
			return path, string(raw), err
		}
	}
	return h.Files[0], "", nil
}

// Guard tells how the machine is guarded.
func (h Host) Guard(ctx context.Context) (api.Guard, error) {
	g, err := h.Now()
	g.Enabled = err == nil && h.Systemctl != "" && exec.CommandContext(ctx, h.Systemctl, "is-enabled", "--quiet", unit).Run() == nil
	return g, err
}

// Now is Guard without Enabled, for which a program has to run.
func (h Host) Now() (api.Guard, error) {
	path, text, err := h.settings()
	if err != nil {
		return api.Guard{}, err
	}
	vars := sbdconf.Parse(text)
	for name := range vars {
		if !strings.HasPrefix(name, "SBD_") {
			delete(vars, name)
		}
	}
	s, _ := sbdconf.From(func(name string) string { return vars[name] }) // what is wrong has its default, also for sbd
	g := api.Guard{File: path, Settings: vars, Watchdog: s.WatchdogDevice, Devices: s.Devices,
		Timeout: s.WatchdogTimeout.Milliseconds(), Unmanaged: h.Systemctl == ""}
	g.Watcher, g.Running = h.watcher(&g)
	return g, nil
}

// Change has the guard start with the machine under a node's name, or not any more.
func (h Host) Change(ctx context.Context, node string, c api.GuardChange) error {
	if !c.Enable {
		if c.Check || h.Systemctl == "" {
			return nil
		}
		return h.systemctl(ctx, "disable")
	}
	path, text, err := h.settings()
	if err != nil {
		return err
	}
	old := sbdconf.Parse(text)
	vars := []sbdconf.Variable{{Name: "SBD_PACEMAKER", Value: "yes"}, {Name: "SBD_OPTS", Value: sbdconf.Named(old["SBD_OPTS"], node)}}
	for _, name := range Settings {
		if v, given := c.Settings[name]; given {
			vars = append(vars, sbdconf.Variable{Name: name, Value: v})
		}
	}
	if err := h.check(ctx, c, sbdconf.Parse(sbdconf.Edit(text, vars))); err != nil || c.Check {
		return err
	}
	if err := atomicfile.Write(path, []byte(sbdconf.Edit(text, vars)), 0o644); err != nil {
		return err
	}
	if h.Systemctl == "" {
		return nil
	}
	return h.systemctl(ctx, "enable")
}

// Settings are the variables that can be changed.
var Settings = []string{"SBD_DEVICE", "SBD_WATCHDOG_DEV", "SBD_WATCHDOG_TIMEOUT", "SBD_STARTMODE", "SBD_DELAY_START", "SBD_TIMEOUT_ACTION"}

func (h Host) systemctl(ctx context.Context, do string) error {
	out, err := exec.CommandContext(ctx, h.Systemctl, do, unit).CombinedOutput()
	if err != nil {
		return fmt.Errorf("systemctl %s %s: %w: %s", do, unit, err, strings.TrimSpace(string(out)))
	}
	return nil
}

// check names everything with which sbd would not start: the resource manager does not start without it then.
func (h Host) check(ctx context.Context, c api.GuardChange, vars map[string]string) error {
	var problems []error
	for name, v := range c.Settings {
		switch {
		case !slices.Contains(Settings, name):
			problems = append(problems, fmt.Errorf("unknown setting %s; use one of %s",
				name, strings.Join(Settings, ", ")))
		case strings.ContainsAny(v, "\"\\$`\n"):
			problems = append(problems, fmt.Errorf("%s may not contain quotes, \\ or $", name))
		}
	}
	s, err := sbdconf.From(func(name string) string { return vars[name] })
	problems = append(problems, err)
	if s.WatchdogDevice != "" && !c.AnyWatchdog {
		problems = append(problems, h.checkWatchdog(s.WatchdogDevice))
	}
	for _, path := range s.Devices {
		if !c.AnyDisk {
			problems = append(problems, checkDisk(ctx, path))
		}
	}
	return errors.Join(problems...)
}

func (h Host) checkWatchdog(path string) error {
	found, err := watchdog.Discover(h.Dev, h.Sys)
	if err != nil {
		return err
	}
	real, err := filepath.EvalSymlinks(path)
	if err != nil {
		real = path
	}
	var there []string
	for _, f := range found {
		if f.Path == path || f.Path == real {
			return nil
		}
		there = append(there, f.Path)
	}
	if len(there) == 0 {
		return fmt.Errorf("there is no watchdog %s, nor any other: load the hardware watchdog's driver, or softdog "+
			"as a last resort", path)
	}
	return fmt.Errorf("there is no watchdog %s; available: %s", path, strings.Join(there, ", "))
}

// diskTime bounds the reading of a header.
const diskTime = 5 * time.Second

func checkDisk(ctx context.Context, path string) error {
	ctx, cancel := context.WithTimeout(ctx, diskTime)
	defer cancel()
	_, err := Header(ctx, path)
	return err
}

// Header reads the header of a disk.
func Header(ctx context.Context, path string) (sbdformat.Header, error) {
	disk, err := sbddisk.Open(path, sbddisk.Options{})
	if err != nil {
		return sbdformat.Header{}, err
	}
	defer disk.Close()
	return disk.Header(ctx)
}
