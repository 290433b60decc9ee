package service

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

const (
	niceness = 5
	// oomScore makes the kernel kill the web interface before a resource.
	oomScore = "500"
	idleTime = 5 * time.Second
	// releaseInterval repeats the release, because caches expire and periodic checks touch pages again.
	releaseInterval = time.Minute
)

// lowerPriority lets the daemons and the resources go first. Child processes inherit it.
func lowerPriority() {
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte(oomScore), 0) // an optimization, like the rest
	threads, _ := os.ReadDir("/proc/self/task")
	for _, thread := range threads { // on Linux each thread has its own niceness
		if tid, err := strconv.Atoi(thread.Name()); err == nil {
			_ = unix.Setpriority(unix.PRIO_PROCESS, tid, niceness)
		}
	}
}

// activity shrinks the process when it has had no requests for a while.
type activity struct {
	used atomic.Bool
	// program are the unmodified, read-only mappings of hcs.
	program [][2]uintptr
}

// newActivity needs /proc, so it has to be called outside the jail.
func newActivity() *activity {
	a := &activity{}
	a.used.Store(true)
	executable, _ := os.Executable()
	smaps, _ := os.ReadFile("/proc/self/smaps") // without it only the heap is released
	var mapping [2]uintptr
	isProgram := false
	for line := range strings.Lines(string(smaps)) {
		switch fields := strings.Fields(line); {
		case len(fields) >= 5 && strings.Contains(fields[0], "-"):
			_, err := fmt.Sscanf(fields[0], "%x-%x", &mapping[0], &mapping[1])
			isProgram = err == nil && fields[len(fields)-1] == executable && !strings.Contains(fields[1], "w")
		case isProgram && len(fields) > 1 && fields[0] == "Anonymous:" && fields[1] == "0": // no relocations in it
			a.program = append(a.program, mapping)
		}
	}
	return a
}

func (a *activity) track(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer a.used.Store(true)
		next.ServeHTTP(w, r)
	})
}

// releaseWhenIdle returns the free heap, and unmaps the pages of the program, most of which only its start has touched.
// They stay in the page cache, where the kernel can reclaim them first. It also calls expire regularly.
func (a *activity) releaseWhenIdle(ctx context.Context, expire func()) {
	tick := time.NewTicker(idleTime)
	defer tick.Stop()
	var released time.Time
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		expire()
		if a.used.Swap(false) {
			released = time.Time{}
		} else if time.Since(released) > releaseInterval {
			debug.FreeOSMemory()
			for _, m := range a.program {
				_, _, _ = unix.Syscall(unix.SYS_MADVISE, m[0], m[1]-m[0], unix.MADV_DONTNEED)
			}
			released = time.Now()
		}
	}
}
