package detect

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

const adviceThrottle = "hcs throttle shows each input against its thresholds, and which actions are waiting; the " +
	"thresholds can be changed without a restart."

var cpuOverload = Rule{
	Name:  "cpu.overload",
	Title: "the CPUs are heavily overloaded",
	Doc: "The 1-minute load average per core together with PSI cpu (some, 10 s), or alone if the kernel has no PSI, " +
		"and the scheduling delay of a normal process. On such a host a monitor timeout is retried before it counts " +
		"as a failure.",
	Raise: 10 * time.Second, Clear: time.Minute,
	Thresholds: []Threshold{
		{"load", "count", 4, "warning at this load per core"},
		{"load_critical", "count", 10, "critical at this load per core"},
		{"pressure", "percent", 60, "PSI cpu some that must also be reached"},
		{"late", "ms", 2000, "critical when a normal process waits that long for a CPU"},
	},
	Advice: []string{
		"Find the busy processes (top, systemd-cgtop) and limit them (CPUWeight=, CPUQuota=), or move them.",
		adviceThrottle,
	},
	look: func(l *look) []Finding {
		cores := float64(max(l.host.Cores, 1))
		per := l.now.CPU.Load[0] / cores
		psi, known := l.now.Pressure.CPU.Some10, l.now.Pressure.Known
		pressed := !known || psi >= l.limit("pressure")
		f := Finding{Level: level(pressed && (per >= l.limit("load_critical") || per >= l.limit("load") && float64(l.now.Late) >= l.limit("late")),
			pressed && per >= l.limit("load"), per >= 0.8*l.limit("load"))}
		if f.Level < Info {
			return []Finding{f}
		}
		f.Summary = fmt.Sprintf("load %.1f on %g cores, a process waits %s for a CPU", l.now.CPU.Load[0], cores, ms(l.now.Late))
		f.Evidence = []api.Evidence{
			fact("load", fmt.Sprintf("%.1f, %.1f per core", l.now.CPU.Load[0], per), num(l.limit("load"))+" per core"),
			fact("runnable tasks", count(int64(l.now.CPU.Running)), ""),
			fact("cpu pressure, some", l.psi(psi), pct(l.limit("pressure"))),
			fact("scheduling delay", ms(l.now.Late), ms(int64(l.limit("late")))),
			fact("busy", pct(l.now.CPU.Busy), ""), fact("stolen by the hypervisor", pct(l.now.CPU.Steal), ""),
		}
		return []Finding{f}
	},
}

var cpuSteal = Rule{
	Name:  "cpu.steal",
	Title: "the hypervisor is stealing CPU time",
	Doc: "CPU steal: the share of time in which this virtual machine was runnable but got no CPU, averaged over " +
		"30 s. Heartbeats and agents are delayed although the machine itself shows no load.",
	Raise: 10 * time.Second, Clear: time.Minute,
	Thresholds: []Threshold{{"steal", "percent", 20, "warning at this share"}, {"steal_critical", "percent", 50,
		"critical at this share"}},
	Advice: []string{"Move the virtual machine to a host with free CPUs, or reserve CPUs for it.",
		"Do not lower the token on such a machine."},
	look: func(l *look) []Finding {
		mean, ok := l.mean(30*time.Second, func(v *api.Vitals) float64 { return v.CPU.Steal })
		if !ok {
			return nil
		}
		f := Finding{Level: level(mean >= l.limit("steal_critical"), mean >= l.limit("steal"), mean >= 0.7*l.limit("steal"))}
		f.Summary = fmt.Sprintf("the hypervisor steals %s of the CPU time", pct(mean))
		f.Evidence = []api.Evidence{fact("steal, mean of 30 s", pct(mean), pct(l.limit("steal"))), fact("steal now", pct(l.now.CPU.Steal), ""),
			fact("scheduling delay", ms(l.now.Late), "")}
		return []Finding{f}
	},
}

var clockJump = Rule{
	Name:  "clock.jump",
	Title: "the clock was stepped",
	Doc: "Compares the wall clock with the monotonic clock every second. Holdfast's timeouts do not depend on the " +
		"wall clock; logs, date rules, failure-timeout and certificates do. " +
		"A date before the cluster was created raises it too.",
	Clear:      10 * time.Minute,
	Thresholds: []Threshold{{"jump", "ms", 500, "a step of this size, forwards or backwards"}},
	Advice:     []string{"Let chrony or ntpd slew the clock, and step it only at boot.", "A virtual machine that was suspended or migrated jumps as well."},
	look: func(l *look) []Finding {
		for _, c := range l.now.Certificates { // no jump is seen if the node has booted with that clock
			if l.now.At < c.Begins {
				day := func(at int64) string { return time.UnixMilli(at).UTC().Format(time.DateOnly) }
				return []Finding{{Level: Warning, Evidence: []api.Evidence{fact("date", day(l.now.At), day(c.Begins))},
					Summary: "the clock shows " + day(l.now.At) + ", before the cluster was created: set it"}}
			}
		}
		j := l.now.Clock.Jump
		if float64(max(j, -j)) < l.limit("jump") {
			return nil
		}
		return []Finding{{Level: Warning, Event: true, Summary: fmt.Sprintf("the clock was stepped by %+d ms", j),
			Evidence: []api.Evidence{fact("step", fmt.Sprintf("%+d ms", j), ms(int64(l.limit("jump"))))}}}
	},
}

var throttleHigh = Rule{
	Name:  "throttle.high",
	Title: "the throttle lets only one job run at a time",
	Doc: "The node's throttle mode is high or extreme: starts, stops and other jobs wait for one another. Recurring " +
		"monitors are not affected, and exempt classes do not wait.",
	Raise: 0, Clear: 5 * time.Second,
	Advice: []string{
		adviceThrottle,
		"If the host handles that load well, raise [throttle] factors or load_threshold, or choose PSI inputs, " +
			"which fall again within seconds.",
	},
	look: func(l *look) []Finding {
		t := &l.now.Throttle
		if t.Mode != "high" && t.Mode != "extreme" {
			return nil
		}
		f := Finding{Level: Warning, Summary: "throttle mode " + t.Mode}
		for _, in := range t.Inputs {
			if in.Mode != t.Mode {
				continue
			}
			limit := ""
			for i, name := range [...]string{"low", "medium", "high", "extreme"} {
				if name == t.Mode && i < len(in.Thresholds) {
					limit = num(in.Thresholds[i])
				}
			}
			f.Summary += fmt.Sprintf(": %s is %s", in.Name, num(in.Value))
			f.Evidence = append(f.Evidence, fact("input "+in.Name, num(in.Value), limit))
		}
		return []Finding{f}
	},
}
