package main

import (
	"context"
	"math"
	"net/http"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/api"
)

// cpuMeter measures the CPU time that the crmds of some nodes spend on an event, without what they use when idle.
type cpuMeter struct {
	h        *holdfast
	nodes    []string
	idleRate float64 // CPU seconds per second
}

// newCPUMeter measures the idle rate, once the DC is idle.
func newCPUMeter(ctx context.Context, h *holdfast, nodes []string) (*cpuMeter, error) {
	m := &cpuMeter{h: h, nodes: nodes}
	err := poll(ctx, "the DC is idle", scaleTimeout, time.Second, func() (bool, error) {
		dc, err := findIdleDC(ctx, h)
		return dc != "", err
	})
	if err != nil {
		return nil, err
	}
	// Work that is deferred after a transition may go on for a while, so this waits for two samples that agree.
	const span, maxIdleRate = 5 * time.Second, 0.2
	last := math.Inf(1)
	err = poll(ctx, "the crmds are idle", scaleTimeout, 0, func() (bool, error) {
		rate, err := m.sampleRate(span)
		steady := err == nil && rate < maxIdleRate && math.Abs(rate-last) < rate/4+0.002
		m.idleRate, last = min(rate, last), rate
		return steady, err
	})
	return m, err
}

func (m *cpuMeter) sampleRate(span time.Duration) (float64, error) {
	began := time.Now()
	before, err := sumManagerCPU(m.h, m.nodes)
	if err != nil {
		return 0, err
	}
	time.Sleep(span)
	after, err := sumManagerCPU(m.h, m.nodes)
	return (after - before).Seconds() / time.Since(began).Seconds(), err
}

// measure returns the CPU time in ms from an event until the DC is idle and the crmds have done their deferred work.
func (m *cpuMeter) measure(ctx context.Context, event func() error) (float64, error) {
	began := time.Now()
	before, err := sumManagerCPU(m.h, m.nodes)
	if err == nil {
		err = event()
	}
	if err != nil {
		return 0, err
	}
	err = poll(ctx, "the cluster is idle", scaleTimeout, 0, func() (bool, error) {
		rate, err := m.sampleRate(time.Second)
		if err != nil || rate > 1.5*m.idleRate+0.01 {
			return false, err
		}
		dc, err := findIdleDC(ctx, m.h)
		return dc != "", err
	})
	if err != nil {
		return 0, err
	}
	after, err := sumManagerCPU(m.h, m.nodes)
	return 1000 * max(0, (after-before).Seconds()-m.idleRate*time.Since(began).Seconds()), err
}

// findIdleDC returns the DC, "" while it is busy. Unlike settled it does not read the CIB, which costs the crmds time.
func findIdleDC(ctx context.Context, h *holdfast) (string, error) {
	for _, n := range h.cluster.Nodes() {
		if !n.Powered() {
			continue
		}
		var st api.CRMStatus
		client := n.Client("crmd")
		err := client.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &st)
		if client.Close(); err != nil {
			return "", err
		}
		if st.DC == n.Name && st.State == "S_IDLE" && st.Pending == 0 {
			return n.Name, nil
		}
	}
	return "", nil
}

// sumManagerCPU adds up the CPU time of the nodes' crmds. It reads their CPU clocks, because /proc counts in 10 ms.
func sumManagerCPU(h *holdfast, nodes []string) (sum time.Duration, err error) {
	const cpuClockSched = 2 // see clock_getcpuclockid(3)
	for _, name := range nodes {
		processes, err := h.cluster.Node(name).Processes()
		if err != nil {
			return 0, err
		}
		for _, p := range processes {
			var used unix.Timespec
			// A child that has not called exec yet has the same name, and may be gone.
			if p.Name == h.manager() && unix.ClockGettime(int32(^p.PID<<3|cpuClockSched), &used) == nil {
				sum += time.Duration(used.Nano())
			}
		}
	}
	return sum, nil
}
