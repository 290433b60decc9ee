package cluster

import (
	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// BenchmarkRemoteNodes reports what remote nodes cost the DC of three cluster nodes: the CPU time of its controller and
// of its scheduler in each phase, and the controller's heap. Ten of them run a resource.
//
//	go test -run '^$' -bench RemoteNodes -benchtime 1x ./tests/cluster
func BenchmarkRemoteNodes(b *testing.B) {
	for _, count := range []int{100, 300, 1000} {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			for b.Loop() {
				controller := measureRemoteNodes(b, count).leader().machine
				with := measureHeap()
				runtime.KeepAlive(controller)
				b.ReportMetric(float64(with-measureHeap())/float64(count), "heap-B/node")
			}
		})
	}
}

func measureRemoteNodes(b *testing.B, count int) *Cluster {
	s := site{nodes: 3, size: 3, reboots: true, remoteSite: remoteSite{exclusive: true}}
	for i := range count {
		name := fmt.Sprintf("far%d", i+1)
		if s.remotes = append(s.remotes, remoteSpec{name: name}); i < 10 {
			s.resources = append(s.resources, &resource{id: fmt.Sprintf("r%d", i+1), agent: "Service", home: name})
		}
	}
	c := newCluster(1, s, nil)
	spent, calls := make(map[cost]time.Duration), make(map[cost]int)
	c.meter = func(d *crm, what cost) func() {
		began := readThreadTime()
		return func() {
			if d.machine.Leads() {
				spent[what] += readThreadTime() - began
				calls[what]++
			}
		}
	}
	measure := func(phase string, least time.Duration, isOver func() bool) {
		clear(spent)
		clear(calls)
		began := c.now()
		for c.net.Run(least); !isOver() && len(c.broken) == 0; c.net.Run(time.Second) {
			if c.now().Sub(began) > recovery {
				b.Fatalf("%s: %s", phase, c.unsettled())
			}
		}
		if len(c.broken) > 0 {
			b.Fatalf("%s: %s", phase, c.broken)
		}
		b.Logf("%-9s %3.0f s: controller %6d calls, %7.1f ms (%4.0f µs a node); scheduler %2d runs, %7.1f ms", phase,
			c.now().Sub(began).Seconds(), calls[controllerCost], spent[controllerCost].Seconds()*1e3,
			spent[controllerCost].Seconds()*1e6/float64(count), calls[schedulerCost],
			spent[schedulerCost].Seconds()*1e3)
	}
	isSettled := func() bool { return c.unsettled() == "" }
	c.switchOn()
	measure("connect", time.Second, isSettled)
	measure("idle", time.Minute, isSettled)
	c.remotes.all[0].crash(0)
	measure("node lost", 3*time.Second, isSettled)
	host := c.nodes[(c.findDC().index+1)%len(c.nodes)]
	host.staysOff = true
	host.cut("an accident")
	measure("host lost", 3*time.Second, func() bool {
		dc := c.leader()
		isAway := func(r *remoteNode) bool { return !dc.machine.Takes(r.name, r.session()) }
		return dc != nil && dc.machine.State() == "S_IDLE" && !slices.ContainsFunc(c.remotes.all, isAway)
	})
	return c
}

func readThreadTime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t) // Linux always has this clock
	return time.Duration(t.Nano())
}

func measureHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // empties the pools
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}
