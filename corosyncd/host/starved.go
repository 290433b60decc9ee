// Package host tells the heartbeat daemon how its machine is: whether it may run too late, and how large packets may be.
package host

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/internal/realtime"
	"github.com/holdfast-ha/holdfast/internal/wakeup"
)

// Thresholds of the kernel's pressure stall information, in percent of the last ten seconds.
const (
	// cpuStarved: some task waited for a CPU this long. Below it a normal process still runs in time.
	cpuStarved = 40
	// memoryStarved: every task waited for memory this long.
	memoryStarved = 10
	// loadStarved is the load per processor that counts where the kernel tells no pressure.
	loadStarved  = 4
	samplePeriod = time.Second
)

// WatchPressure reports when the host begins and ends to be so short of CPU or memory that this process may be
// late, until ctx ends. A process with realtime priority and locked memory is not held up by either.
func WatchPressure(ctx context.Context, p realtime.Protection, report func(starved bool)) {
	if p.Realtime && p.Locked {
		return
	}
	t := wakeup.NewTicker(samplePeriod)
	defer t.Stop()
	was := false
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.C:
		}
		now := !p.Realtime && noProcessor("/proc") || !p.Locked && noMemory("/proc")
		if now != was {
			was = now
			report(now)
		}
	}
}

// noProcessor reports whether tasks wait long for a processor. Without pressure information the load tells it.
func noProcessor(proc string) bool {
	if raw, err := os.ReadFile(filepath.Join(proc, "pressure/cpu")); err == nil {
		return parsePressure(raw, "some") >= cpuStarved
	}
	raw, err := os.ReadFile(filepath.Join(proc, "loadavg"))
	if err != nil {
		return false
	}
	first, _, _ := bytes.Cut(raw, []byte(" "))
	load, err := strconv.ParseFloat(string(first), 64)
	return err == nil && load >= loadStarved*float64(runtime.NumCPU())
}

func noMemory(proc string) bool {
	raw, err := os.ReadFile(filepath.Join(proc, "pressure/memory"))
	return err == nil && parsePressure(raw, "full") >= memoryStarved
}

// parsePressure is the ten-second average of a line of a pressure file.
func parsePressure(raw []byte, line string) float64 {
	for l := range bytes.Lines(raw) {
		fields := bytes.Fields(l)
		if len(fields) < 2 || string(fields[0]) != line {
			continue
		}
		if v, ok := bytes.CutPrefix(fields[1], []byte("avg10=")); ok {
			n, err := strconv.ParseFloat(string(v), 64)
			if err == nil {
				return n
			}
		}
	}
	return 0
}
