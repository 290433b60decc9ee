package script

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// processID identifies a process until the next reboot.
type processID struct {
	PID   int    `json:"pid"`
	Start uint64 `json:"start"`
}

// locateProgram loads the state, and adds copies of the program that the agent has not started. A single copy that has
// replaced the program is adopted. Any other copy may be unrelated, so it becomes a suspect.
func locateProgram(c *ocf.Call) (*state, error) {
	loaded, err := loadState(c)
	if err != nil {
		return nil, err
	}
	s := loaded
	if s == nil {
		s = newState()
	}
	ranHere := s.Seen != 0
	if _, running := s.leader(); running || !ranHere && !c.Probe {
		return loaded, nil
	}
	copies := findCopies(c, s)
	if len(copies) == 0 {
		return loaded, nil
	}
	// The lock keeps two resources with the same command from adopting the same process.
	if dir, err := os.Open(filepath.Dir(statePath(c))); err == nil {
		defer dir.Close()
		_ = unix.Flock(int(dir.Fd()), unix.LOCK_EX)
	}
	adopted := listAdopted(c)
	copies = slices.DeleteFunc(copies, func(id processID) bool { return slices.Contains(adopted, id) })
	switch {
	case len(copies) == 0:
		return loaded, nil
	case len(copies) > 1 || !ranHere || slices.Contains(s.Suspects, copies[0]):
		s.Suspects = copies
	default:
		c.Logf("adopted process %d, which was started outside the cluster", copies[0].PID)
		if len(s.family()) == 0 { // otherwise the monitor fails, and the stop covers both
			s.PID, s.Start = copies[0].PID, copies[0].Start
		}
		s.Tracked = append(s.Tracked, copies[0])
	}
	return s, s.save(c)
}

// listAdopted returns the processes that any resource of this agent has adopted.
func listAdopted(c *ocf.Call) (list []processID) {
	paths, _ := filepath.Glob(filepath.Join(filepath.Dir(statePath(c)), "script-*.json"))
	for _, path := range paths {
		var s state
		if raw, err := os.ReadFile(path); err == nil && json.Unmarshal(raw, &s) == nil && s.Boot == proc.BootID() {
			s.trackDescendants()
			list = append(list, s.Tracked...)
		}
	}
	return list
}

// recordRunning reports the program to the supervisor, and saves what identifies a later replacement of it.
func (s *state) recordRunning(c *ocf.Call) {
	c.ReportService(ocf.Service{PID: s.PID, Start: s.Start})
	now := proc.ReadClock()
	leader, running := s.leader()
	if !running {
		return
	}
	s.Seen = now
	if args := readProgramArgs(leader, c.Text("command")); len(args) > 0 {
		s.Args = args
	}
	s.trackDescendants()
	if err := s.save(c); err != nil { // a full /run must not fail a healthy program
		c.Logf("%v", err)
	}
}

// trackDescendants updates and returns the tracked processes. An adopted program may share its session and cgroup with
// an administrator's shell, so only descent counts. A tracked process stays tracked when its parent exits.
func (s *state) trackDescendants() (list []proc.Process) {
	known, visited := s.Tracked, map[int]bool{}
	s.Tracked = nil
	for _, id := range known {
		if visited[id.PID] || !proc.Alive(id.PID, id.Start) {
			continue
		}
		for _, p := range proc.Tree(id.PID, maxFamily) {
			if !visited[p.PID] {
				visited[p.PID] = true
				list, s.Tracked = append(list, p), append(s.Tracked, processID{p.PID, p.Start})
			}
		}
	}
	return list
}

// checkSuspects fails with the given code while a suspect is running.
func (s *state) checkSuspects(code ocf.Code) error {
	var pids []int
	for _, id := range s.Suspects {
		if proc.Alive(id.PID, id.Start) {
			pids = append(pids, id.PID)
		}
	}
	if len(pids) == 0 {
		return nil
	}
	return ocf.Errorf(code, "the command is running outside the cluster as PID %v: stop it, then clean up", pids)
}
