package script

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/internal/atomicfile"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// state is what the agent remembers from one call to the next.
type state struct {
	Boot  string `json:"boot"`
	PID   int    `json:"pid,omitempty"`   // of the program; it leads a session if the agent has started it
	Start uint64 `json:"start,omitempty"` // clock ticks after boot
	// Mark is in the environment of the program and of everything that it starts.
	Mark   string `json:"mark,omitempty"`
	Cgroup string `json:"cgroup,omitempty"` // directory, "" without
	// Stuck counts the successive monitors that found the process stuck, and Silent those whose probe failed.
	Stuck  int `json:"stuck,omitempty"`
	Silent int `json:"silent,omitempty"`
	// StuckPID is the process that Stuck counts.
	StuckPID int `json:"stuck_pid,omitempty"`
	// Started is set when a service with its own commands has run here, according to its status command.
	Started bool `json:"started,omitempty"`
	// Adopted is set when only the status command says so: the agent has not run the start command.
	Adopted bool `json:"adopted,omitempty"`
	// Seen is when the program was last seen running, in clock ticks after boot, and Args its command line then.
	Seen uint64   `json:"seen,omitempty"`
	Args []string `json:"args,omitempty"`
	// Tracked are the processes of a program that was restarted by hand. They lack the mark and the cgroup.
	Tracked []processID `json:"tracked,omitempty"`
	// Suspects may be copies of the program. They are never signalled, and the resource is not stopped while they run.
	Suspects []processID `json:"suspects,omitempty"`
}

// markVariable is the environment variable with state.Mark.
const markVariable = "HOLDFAST_SCRIPT"

// newState makes the state for a program that is about to start.
func newState() *state { return &state{Boot: proc.BootID(), Mark: rand.Text()} }

func statePath(c *ocf.Call) string { return c.StateFile(".json") }

// loadState reads the state. It returns nil if there is none, or if it is from before the last reboot.
func loadState(c *ocf.Call) (*state, error) {
	raw, err := os.ReadFile(statePath(c))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the resource's state file: %w", err)
	}
	s := &state{}
	if err := json.Unmarshal(raw, s); err != nil {
		return nil, fmt.Errorf("%s is damaged (%w); stop the program by hand and remove the file", statePath(c), err)
	}
	if s.Boot != proc.BootID() {
		return nil, nil
	}
	return s, nil
}

func (s *state) save(c *ocf.Call) error {
	path := statePath(c)
	raw, err := json.Marshal(s)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(path), 0o755)
	}
	if err == nil {
		err = atomicfile.Write(path, raw, 0o600)
	}
	if err != nil {
		return fmt.Errorf("cannot write the resource's state file: %w", err)
	}
	return nil
}

func forgetState(c *ocf.Call) error {
	if err := os.Remove(statePath(c)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("cannot remove the resource's state file: %w", err)
	}
	return nil
}
