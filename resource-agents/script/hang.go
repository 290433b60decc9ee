package script

import (
	"context"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// unwrap lists the programs behind the shell that started them, and then the shells themselves.
func unwrap(root proc.Process, all []proc.Process) []proc.Process {
	programs, wrapping := proc.Unwrap(root, all)
	return append(programs, wrapping...)
}

// watch fails when one of the processes was stuck, or the probe failed, in too many successive monitors.
func watch(ctx context.Context, c *ocf.Call, s *state, watched []proc.Process) error {
	before := *s
	err := countStuck(c, s, watched)
	if err == nil && c.Text("probe") != "" {
		err = countSilent(ctx, c, s)
	}
	if s.Stuck != before.Stuck || s.StuckPID != before.StuckPID || s.Silent != before.Silent {
		if serr := s.save(c); serr != nil {
			return serr
		}
	}
	return err
}

// countStuck checks the state of the processes. Z can also be a process whose first thread has ended while others are
// running. Only one and the same process counts, because a shell loop may run many that each wait for a disk briefly.
func countStuck(c *ocf.Call, s *state, watched []proc.Process) error {
	limit := c.Int("hang_checks")
	stuck := slices.DeleteFunc(watched, func(p proc.Process) bool { return !strings.ContainsRune("TDZ", rune(p.State)) })
	if limit == 0 || len(stuck) == 0 {
		s.Stuck, s.StuckPID = 0, 0
		return nil
	}
	i := slices.IndexFunc(stuck, func(p proc.Process) bool { return p.PID == s.StuckPID })
	if i < 0 {
		i, s.Stuck, s.StuckPID = 0, 0, stuck[0].PID
	}
	p := stuck[i]
	s.Stuck++
	if s.Stuck < limit {
		c.Logf("the program is stuck (%v), %d of %d times", p, s.Stuck, limit)
		return nil
	}
	return ocf.Errorf(ocf.ErrGeneric, "the program is stuck (%v), %d times in a row", p, s.Stuck)
}

func countSilent(ctx context.Context, c *ocf.Call, s *state) error {
	a, err := runShell(ctx, c, c.Text("probe"), c.Duration("probe_timeout"))
	if err != nil {
		return err
	}
	if a.ok() {
		s.Silent = 0
		return nil
	}
	limit := c.Int("probe_count")
	s.Silent++
	if s.Silent < limit {
		c.Logf("the probe %s, %d of %d times", a, s.Silent, limit)
		return nil
	}
	return ocf.Errorf(ocf.ErrGeneric, "the probe %v, %d times in a row", a.asError(), s.Silent)
}

// processOf reads a pid file. If no process with that pid is running, the result has no pid.
func processOf(pidfile string) proc.Process {
	if pidfile == "" {
		return proc.Process{}
	}
	raw, err := os.ReadFile(pidfile)
	if err != nil {
		return proc.Process{}
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(raw)))
	if err != nil {
		return proc.Process{}
	}
	p, err := proc.Read(pid)
	if err != nil {
		return proc.Process{}
	}
	return p
}
