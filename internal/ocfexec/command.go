// Package ocfexec runs agents as child processes. Each one has its own process group, a deadline and bounded output. There
// is a note about it on the disk, so that a restarted daemon can find and end what its predecessor has left running.
package ocfexec

import (
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// Command is one run of a program.
type Command struct {
	Path string   // absolute
	Args []string // after the program's own name
	Env  []string // NAME=value; the child inherits nothing else
	// Timeout is the time after which the child is killed; 0 means never.
	Timeout time.Duration
	// Stdin is the child's input; with "" it is /dev/null.
	Stdin string
	// Grace is the time between SIGTERM and SIGKILL when the child is ended; with 0 it is killed at once.
	Grace time.Duration
	// EndGroup kills the processes that the child leaves running when it ends by itself.
	EndGroup bool
	// LeaderOnly kills, at the timeout, only the child itself and not the processes that it has started.
	LeaderOnly bool
	// Limit bounds stdout and stderr, in bytes each; 0 means DefaultLimit. If there is more, the end is kept, because the
	// reason of a failure is usually there.
	Limit int
	// StderrLine, if set, is called with each line of stderr as it arrives, from one goroutine at a time.
	StderrLine func(line string)
	// As is the user as whom the child runs; nil means the user of this process.
	As *syscall.Credential
	// ChangesState is set for a child such as a start or stop. If it cannot be recorded, package unrecorded is told.
	ChangesState bool
	// Shortage applies while the host is out of resources. With nil, only the start is retried, for Timeout.
	Shortage *ShortagePolicy
	// Label is stored in the note and says for whom the command runs.
	Label string
}

// DefaultLimit is how much of stdout and of stderr is kept.
const DefaultLimit = 64 << 10

// Exit is how a command ended.
type Exit struct {
	Code   int            // exit code; -1 when it did not exit by itself
	Signal syscall.Signal // that ended it; 0 when none did
	// TimedOut: the child was killed at its timeout. Cancelled: it was killed because the context had ended.
	TimedOut, Cancelled bool
	Stdout, Stderr      []byte
	Truncated           bool // the beginning of an output was dropped
	Started             time.Time
	Elapsed             time.Duration
	// Hang contains the child and the processes that it had started, as they were just before they were killed at the
	// timeout. It has at most maxHang processes.
	Hang []proc.Process
	// Rest contains the processes that the child left running and that EndGroup has killed, if they still held its outputs
	// open.
	Rest []proc.Process
	// Gone is nil when no process of the killed group is left. Otherwise a process is in the kernel and cannot die (state
	// D). Gone is closed when the last such process has died.
	Gone <-chan struct{}
}

const (
	// killGrace is how long a killed group may take to die before Exec returns anyway. Pacemaker logs a warning after the
	// same time.
	killGrace = 5 * time.Second
	// maxHang bounds how many processes of a hanging agent are examined, because this delays their kill.
	maxHang = 16
)
