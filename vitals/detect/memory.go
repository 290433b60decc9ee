package detect

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

var memoryExhaustion = Rule{
	Name:  "memory.exhaustion",
	Title: "memory is exhausted, or soon will be",
	Doc: "MemAvailable of the machine, or what is left below the limit of the cgroup that the node runs in, " +
		"whichever is less. Its trend over five seconds gives the time until it is exhausted. A node without memory " +
		"answers neither heartbeats nor agents in time: it is fenced, and its services are started elsewhere.",
	Raise: 2 * time.Second, Clear: 30 * time.Second,
	Thresholds: []Threshold{
		{"available", "percent", 5, "critical below this share of the total"},
		{"available_warning", "percent", 10, "warning below this share"},
		{"time_left", "seconds", 12, "critical if memory will be exhausted within this time"},
		{"low", "percent", 25, "below this share, time_left_low applies instead of time_left"},
		{"time_left_low", "seconds", 60, "warning if memory will be exhausted within this time"},
		{"pressure", "percent", 20,
			"critical at this PSI memory full (10 s), if available memory is also below \"low\""},
	},
	Advice: []string{
		"Find the process that grows (ps aux --sort=-rss; after a reboot sar, atop or the monitoring has it) and limit or restart it.",
		"Give memory-hungry services a limit of their own (systemd MemoryMax=), so that they cannot take the node " +
			"down.",
		"Move resources away early: [detector.\"memory.exhaustion\"] attribute = \"#health-memory\" with " +
			"node-health-strategy = only-green or migrate-on-red.",
	},
	look: lookMemory,
}

func lookMemory(l *look) []Finding {
	m := &l.now.Memory
	if m.Total <= 0 {
		return nil
	}
	share := 100 * float64(m.Available) / float64(m.Total)
	psi := l.now.Pressure.Memory.Full10
	left := m.Exhausted
	soon := func(limit string) bool { return left >= 0 && left <= l.limit(limit) }
	// A short trend from a nearly empty machine is the start of a program, not the end of the memory.
	critical := share < l.limit("available") || soon("time_left") && share < 90 || share < l.limit("low") && psi >= l.limit("pressure")
	warning := share < l.limit("available_warning") || l.dwindles()
	between := share < l.limit("available_warning")+2 || left >= 0 && left <= 2*l.limit("time_left")
	f := Finding{Level: level(critical, warning, between)}
	if f.Level < Info {
		return []Finding{f}
	}
	whose := "the machine's " + kib(m.Total)
	if m.Limit != "" {
		whose = fmt.Sprintf("the %s of cgroup %s", kib(m.Total), m.Limit)
	}
	f.Summary = fmt.Sprintf("%s of %s of memory are left", kib(m.Available), whose)
	if left >= 0 && left < 600 {
		f.Summary += fmt.Sprintf(", for %.0f s at this rate", left)
	}
	f.Evidence = []api.Evidence{
		fact("available", fmt.Sprintf("%s, %s of %s", kib(m.Available), pct(share), kib(m.Total)), pct(l.limit("available"))),
		fact("trend", kib(m.Slope)+"/s", ""),
		fact("time left", timeLeft(left), fmt.Sprintf("%g s", l.limit("time_left"))),
		fact("memory pressure, full", l.psi(psi), pct(l.limit("pressure"))),
		fact("allocations that stalled in 10 s", count(l.total(10*time.Second, func(v *api.Vitals) int64 { return v.VM.AllocStall })), ""),
		fact("swap free", kib(m.SwapFree)+" of "+kib(m.SwapTotal), ""),
	}
	return []Finding{f}
}

// dwindling is for how long memory that is below "low" has to have fallen fast: a program that starts takes its share
// within seconds and stops.
const dwindling = 10 * time.Second

// dwindles reports whether memory is low and has been on its way to nothing for a while.
func (l *look) dwindles() bool {
	list := l.ring.Since(dwindling)
	for _, v := range list {
		m := &v.Memory
		if m.Exhausted < 0 || m.Exhausted > l.limit("time_left_low") || 100*float64(m.Available) >= l.limit("low")*float64(m.Total) {
			return false
		}
	}
	return len(list) > 0 && l.now.At-list[0].At >= (dwindling-2*time.Second).Milliseconds()
}

func timeLeft(s float64) string {
	if s < 0 {
		return "not falling"
	}
	return fmt.Sprintf("%.0f s", s)
}

var zoneAccounting = Rule{
	Name:  "memory.zone-accounting",
	Title: "the kernel accounts memory to the wrong zone",
	Doc: "/proc/zoneinfo: in every zone spanned >= present >= managed, or all three are 0. Some kernels (openEuler before " +
		"4.19.90-25.22 with parallel initialisation of struct page) count managed pages of one zone in another. The watermarks " +
		"that are computed from managed are then wrong, reclaim starts too late, and the node stalls for seconds under memory " +
		"pressure although memory looks free: tokens are lost, the node is fenced.",
	Clear: time.Minute,
	Advice: []string{
		"Update the kernel (openEuler: 4.19.90-25.22 or later); raising the token does not help.",
		"Until then keep more memory free: raise vm.min_free_kbytes to 1-2 % of the memory.",
	},
	look: lookZones,
}

func lookZones(l *look) []Finding {
	var out []Finding
	for _, z := range l.now.Zones {
		if z.Spanned >= z.Present && z.Present >= z.Managed {
			continue
		}
		name := "node " + z.Node + " zone " + z.Name
		out = append(out, Finding{Subject: name, Level: Critical,
			Summary: fmt.Sprintf("the kernel accounts memory to the wrong zone: %[3]d pages of zone %[1]s of NUMA "+
				"node %[2]s are managed, but only %[4]d present and %[5]d spanned",
				z.Name, z.Node, z.Managed, z.Present, z.Spanned),
			Evidence: []api.Evidence{
				fact("spanned", count(z.Spanned), ""), fact("present", count(z.Present), "at most spanned"),
				fact("managed", count(z.Managed), "at most present"),
				fact("watermarks min, low, high", fmt.Sprintf("%d, %d, %d pages", z.Min, z.Low, z.High), ""),
				fact("kernel", l.host.Kernel, ""),
			}})
	}
	return out
}

var swapOff = Rule{
	Name:  "swap.off",
	Title: "there is no swap",
	Doc: "Without swap, a memory shortage triggers the OOM killer within moments, because the memory of idle " +
		"programs cannot be reclaimed. On a node that never had swap the alarm is only informational, because many " +
		"sites run without it. Swap that has disappeared, or is smaller than expected, is a warning.",
	Raise: time.Minute, Clear: 10 * time.Second,
	Thresholds: []Threshold{
		{"expected", "MiB", 0, "warning when there is less swap than that"},
	},
	Advice: []string{"Add a little swap (1-4 GiB) or zram, or limit the memory of the services, or disable this " +
		"detector.",
		"If swap has disappeared: find out who ran swapoff, and check the device (swapon --show, /etc/fstab, dmesg)."},
	look: lookSwap,
}

func lookSwap(l *look) []Finding {
	m := &l.now.Memory
	expected := int64(l.limit("expected")) << 10
	if m.HostTotal == 0 || m.SwapTotal > 0 && m.SwapTotal >= expected {
		return nil
	}
	f := Finding{Level: Info, Summary: "there is no swap: a memory shortage triggers the OOM killer at once"}
	switch {
	case m.SwapTotal > 0:
		f.Level, f.Summary = Warning, fmt.Sprintf("there are only %s of swap, %s are expected", kib(m.SwapTotal), kib(expected))
	case l.trend.swap > 0:
		f.Level, f.Summary = Warning, fmt.Sprintf(
			"swap was switched off, %s are gone: a memory shortage triggers the OOM killer at once", kib(l.trend.swap))
	case expected > 0:
		f.Level, f.Summary = Warning, fmt.Sprintf(
			"there is no swap, %s are expected: a memory shortage triggers the OOM killer at once", kib(expected))
	}
	limit := ""
	if wanted := max(expected, l.trend.swap); wanted > 0 {
		limit = kib(wanted)
	}
	f.Evidence = []api.Evidence{fact("swap", kib(m.SwapTotal), limit), fact("available", kib(m.HostAvailable), "")}
	return []Finding{f}
}
