package sbdhost

import (
	"encoding/json"
	"errors"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// StateFile is where the watcher with the given pid file publishes its state.
func StateFile(pidFile string) string { return pidFile + ".state" }

// PublishWatcher writes a watcher's state. If that fails it removes the file, because an old state would be believed.
func PublishWatcher(pidFile string, w api.SBDWatcher) error {
	raw, err := json.Marshal(w)
	if err == nil {
		err = atomicfile.Write(StateFile(pidFile), raw, 0o644)
	}
	if err != nil {
		_ = os.Remove(StateFile(pidFile))
	}
	return err
}

// watcher returns the state of the process in the pid file, and whether it runs. settings is the fallback for a
// watcher that publishes nothing: that of the package sbd, or of an older version.
func (h Host) watcher(settings *api.Guard) (w *api.SBDWatcher, running bool) {
	raw, err := os.ReadFile(h.PidFile)
	pid, bad := strconv.Atoi(strings.TrimSpace(string(raw)))
	if err != nil || bad != nil || pid <= 0 {
		return nil, false
	}
	running = !errors.Is(syscall.Kill(pid, 0), syscall.ESRCH)
	w = &api.SBDWatcher{}
	if raw, err := os.ReadFile(StateFile(h.PidFile)); err == nil && json.Unmarshal(raw, w) == nil && w.PID == pid {
		if w.Crashed = !running; w.Crashed && w.Watchdog == "" {
			return nil, false
		}
		return w, running
	}
	w = &api.SBDWatcher{PID: pid, Assumed: true, Crashed: !running}
	if !changedAfter(settings.File, h.PidFile) {
		w.Watchdog, w.Timeout = settings.Watchdog, settings.Timeout
		for _, path := range settings.Devices {
			w.Disks = append(w.Disks, api.FenceDisk{Path: path})
		}
	}
	return w, running
}

func changedAfter(path, reference string) bool {
	a, errA := os.Stat(path)
	b, errB := os.Stat(reference)
	return errA == nil && errB == nil && a.ModTime().After(b.ModTime())
}
