// Package prealloc lets a daemon outlast a host that is out of PIDs, or at its commit limit (vm.overcommit_memory=2).
// The Go runtime creates threads and maps memory on demand, and aborts the process if it cannot. But it releases
// neither, so both can be taken in advance.
package prealloc

import (
	"runtime"
	"runtime/debug"
	"sync"
)

const (
	// blocked is how many goroutines may be in system calls, or locked to a thread, without a need for new threads.
	blocked = 24
	// heapSize is mapped but never touched, so it is not resident.
	heapSize = 16 << 20
)

// Reserve is called once, after GOMAXPROCS and the scheduling class are set.
func Reserve() {
	createThreads()
	runtime.KeepAlive(make([]byte, heapSize))
	debug.FreeOSMemory()
}

func createThreads() {
	var locked, released sync.WaitGroup
	count := runtime.GOMAXPROCS(0) + blocked
	locked.Add(count)
	for range count {
		released.Go(func() {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			locked.Done()
			locked.Wait()
		})
	}
	released.Wait()
}
