package proc

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
)

// Service is the root process of a service, as the program that started it reports it to a supervisor.
type Service struct {
	PID   int    `json:"pid"`
	Start uint64 `json:"start"`
	// ChecksDisk means that the reporter detects a hung disk itself, so the supervisor must not act on state D.
	ChecksDisk bool `json:"checks_disk,omitempty"`
}

func servicePath(dir, name string) string {
	return filepath.Join(dir, "holdfast-service-"+strings.ReplaceAll(name, "/", "_")+".json")
}

// WriteService stores the report of a service in dir, which must be emptied at boot. The zero Service removes it.
func WriteService(dir, name string, s Service) error {
	path := servicePath(dir, name)
	if s.PID == 0 {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	if old, ok := ReadService(dir, name); ok && old == s {
		return nil
	}
	raw, err := json.Marshal(s)
	if err != nil {
		return fmt.Errorf("encode %s: %w", path, err)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	return atomicfile.Replace(path, raw, 0o600)
}

// ReadService returns the report of a service. The process may have exited since: compare its start time.
func ReadService(dir, name string) (s Service, ok bool) {
	raw, err := os.ReadFile(servicePath(dir, name))
	if err != nil || json.Unmarshal(raw, &s) != nil || s.PID <= 1 {
		return Service{}, false
	}
	return s, true
}

// wrappers are programs that run another program as a child and only wait for it.
var wrappers = []string{"sh", "dash", "bash", "ash", "ksh", "zsh", "su", "sudo", "runuser", "timeout", "flock", "time",
	"tini", "dumb-init"}

// IsWrapper reports whether a process is a shell or another wrapper. A shell script has its own name as Comm, so the
// executable counts too.
func IsWrapper(p Process) bool {
	if slices.Contains(wrappers, p.Comm) {
		return true
	}
	exe, err := os.Readlink("/proc/" + strconv.Itoa(p.PID) + "/exe")
	return err == nil && slices.Contains(wrappers, filepath.Base(strings.TrimSuffix(exe, " (deleted)")))
}

// Unwrap splits the top of a process tree into the programs that do the work, and the wrappers that wait for them.
// A pipeline has several programs. A wrapper without a child counts as a program. all must contain root's descendants.
func Unwrap(root Process, all []Process) (programs, wrapping []Process) {
	// The bound ends a cycle, which pid reuse can put into a list that was read over time.
	for queue := []Process{root}; len(queue) > 0 && len(wrapping) <= len(all); queue = queue[1:] {
		p, before := queue[0], len(queue)
		if IsWrapper(p) {
			for _, child := range all {
				if child.PPID == p.PID && !child.Gone() {
					queue = append(queue, child)
				}
			}
		}
		if len(queue) > before {
			wrapping = append(wrapping, p)
		} else {
			programs = append(programs, p)
		}
	}
	return programs, wrapping
}
