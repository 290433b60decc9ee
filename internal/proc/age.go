package proc

import (
	"time"

	"golang.org/x/sys/unix"
)

// ClockTick is the unit of Process.Start on all supported architectures.
const ClockTick = 10 * time.Millisecond

// ReadClock returns the Start of a process that would begin now.
func ReadClock() uint64 {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &now) // every supported kernel has it
	return uint64(time.Duration(now.Nano()) / ClockTick)
}

// ReadAge returns the time since the process began.
func (p Process) ReadAge() time.Duration { return time.Duration(ReadClock()-p.Start) * ClockTick }
