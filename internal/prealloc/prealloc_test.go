package prealloc

import (
	"os"
	"runtime"
	"sync"
	"syscall"
	"testing"
)

func countThreads(t *testing.T) int {
	tasks, err := os.ReadDir("/proc/self/task")
	if err != nil {
		t.Fatal(err)
	}
	return len(tasks)
}

// This also fails if a later Go runtime ends idle threads at a garbage collection.
func TestReserve_BlockedSystemCallsNeedNoNewThreads(t *testing.T) {
	Reserve()
	runtime.GC()
	before := countThreads(t)
	var pipe [2]int
	if err := syscall.Pipe(pipe[:]); err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(pipe[0])
	var started, readers sync.WaitGroup
	for range blocked / 2 {
		started.Add(1)
		readers.Go(func() {
			started.Done()
			_, _ = syscall.Read(pipe[0], make([]byte, 1))
		})
	}
	started.Wait()
	after := countThreads(t)
	syscall.Close(pipe[1])
	readers.Wait()
	if before < blocked || after != before {
		t.Errorf("%d threads after Reserve, and %d during the system calls", before, after)
	}
}
