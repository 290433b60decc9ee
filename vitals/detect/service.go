package detect

import (
	"cmp"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

var processHung = Rule{
	Name:  "process.hung",
	Title: "a service's process exists but is hung",
	Doc: "The state of the processes of every local resource: stopped by a signal (T), in uninterruptible sleep " +
		"(D), a zombie (Z), or repeatedly failing its probe. A monitor that only checks whether the process exists " +
		"misses these. [supervise] configures the reaction.",
	Raise: 0, Clear: 5 * time.Second,
	Thresholds: []Threshold{
		{"stopped", "seconds", 3, "in state T for that long; a process under a debugger (t) does not count"},
		{"uninterruptible", "seconds", 20, "continuously in state D"},
		{"zombie", "seconds", 3, "in state Z"},
		{"probes", "count", 5, "failed probes in a row"},
	},
	Advice: []string{"Find out what it waits for: its state, wchan and kernel stack are in the incident.",
		"State T: it was stopped by a signal (kill -STOP, a debugger, a snapshot script); kill -CONT resumes it.",
		"State D: it waits for a disk or a network file system; see io.stall.",
		"hcs resource cleanup RESOURCE lets the resource come back to this node."},
	look: func(l *look) []Finding {
		var out []Finding
		for i := range l.now.Processes {
			if f := lookProcess(l, &l.now.Processes[i]); f.Level > Fine {
				out = append(out, f)
			}
		}
		return merge(out)
	},
}

// Tolerance is by how much a time that was measured from sample to sample may fall short of a limit: samples do not
// come to the millisecond, and the next one is a second away.
const Tolerance = 300 * time.Millisecond

// Hung says for how long a process may be in a state before it counts as hung; 0 is for ever.
func Hung(limits map[string]float64, state string) (time.Duration, string) {
	name := map[string]string{"T": "stopped", "D": "uninterruptible", "Z": "zombie"}[state]
	if name == "" {
		return 0, ""
	}
	return time.Duration(limits[name] * float64(time.Second)), name
}

// HungText says of a process that it hangs.
func HungText(p *api.ProcessVitals) string {
	word := map[string]string{"T": "stopped", "D": "stuck in the kernel", "Z": "a zombie"}[p.State]
	return fmt.Sprintf("process %s[%d] of %s has been %s (state %s) for %s", p.Comm, p.PID, p.Resource, word, p.State, ms(p.For))
}

func lookProcess(l *look, p *api.ProcessVitals) Finding {
	f := Finding{Subject: fmt.Sprintf("%s: %s[%d]", p.Resource, p.Comm, p.PID), Level: Fine}
	limit, name := Hung(l.limits, p.State)
	switch {
	case limit > 0 && p.For >= (limit-Tolerance).Milliseconds():
		f.Level = Critical
		f.Summary = HungText(p)
	case l.limit("probes") > 0 && float64(p.Failures) >= l.limit("probes"):
		f.Level = Critical
		f.Summary = fmt.Sprintf("the probe of %s failed %d times in a row (%s)", p.Resource, p.Failures, p.Probe)
	case p.For > 0 && name != "" || p.Failures > 0:
		f.Level = Between
	}
	f.Evidence = []api.Evidence{fact("state", p.State+" for "+ms(p.For), limit.String()), fact("waits in", p.WChan, "")}
	if p.Probe != "" {
		f.Evidence = append(f.Evidence, fact("failed probes", count(int64(p.Failures)), num(l.limit("probes"))))
	}
	f.Evidence = append(f.Evidence, fact("load", num(l.now.CPU.Load[0]), ""), fact("available memory", kib(l.now.Memory.Available), ""), fact("io pressure, full", l.psi(l.now.Pressure.IO.Full10), ""))
	return f
}

var resourceDegraded = Rule{
	Name:  "resource.degraded",
	Title: "a resource runs, but its agent reports a problem",
	Doc: "A recurring monitor returns OCF_DEGRADED or OCF_DEGRADED_PROMOTED, for example for a database that a full disk " +
		"has made read-only. The cluster does not recover the resource, because a restart would not help.",
	Advice: []string{"Fix the cause that the agent names. The alarm clears with the next healthy monitor."},
	look: func(l *look) []Finding {
		var out []Finding
		for _, d := range l.now.Degraded {
			reason := cmp.Or(d.Reason, "its agent gives no reason")
			out = append(out, Finding{Subject: d.Resource, Level: Warning, Summary: d.Resource + " is degraded: " + reason,
				Evidence: []api.Evidence{fact("exit reason", reason, "")}})
		}
		return out
	},
}

var fencePathBroken = Rule{
	Name:  "fence-path.broken",
	Title: "a fence device does not work",
	Doc: "fenced's status of the devices that this node could use, and whether fenced itself answers. This finds a " +
		"broken fence path before it is needed.",
	Raise: 15 * time.Second, Clear: 10 * time.Second,
	Advice: []string{"Test it: hcs stonith test DEVICE; look at the address, the password and the BMC's session limit.",
		"Configure a second level (fencing topology) that shares no hardware with the first."},
	look: func(l *look) []Finding {
		var out []Finding
		for _, p := range l.now.Fencing {
			if p.Survived {
				continue // fence.ineffective has it
			}
			f := Finding{Subject: p.ID, Level: Warning, Summary: fmt.Sprintf("fence device %s does not work from here: %s", p.ID, p.Error), Evidence: []api.Evidence{fact("error", p.Error, "")}}
			if p.Since > 0 {
				f.Evidence = append(f.Evidence, fact("failing for", ms(l.now.At-p.Since), ""))
			}
			if p.Checked > 0 {
				f.Evidence = append(f.Evidence, fact("last probe", ms(l.now.At-p.Checked)+" ago", ""), fact("probes that failed", fmt.Sprintf("%d of %d", p.Failures, p.Probes), ""))
			}
			if p.ID == "fenced" {
				f.Level, f.Summary = Critical, "fenced does not answer, this node cannot fence: "+p.Error
			}
			out = append(out, f)
		}
		return out
	},
}

var fenceIneffective = Rule{
	Name:  "fence.ineffective",
	Title: "a node kept running after it was fenced",
	Doc: "A device reported that it had reset a node or cut its power, but the node's heartbeats continued, or the " +
		"node rejoined without a restart. The device is not used for that node until it is changed.",
	Advice: []string{"Find out which machine the device has reset, and correct its address or plug: hcs stonith health.",
		"If the device only cuts access to storage or a network, declare that: hcs stonith meta DEVICE provides=unfencing.",
		"If the node has rejoined, its resources may have run twice: check their data.",
		"hcs stonith history cleanup NODE clears the alarm."},
	look: func(l *look) []Finding {
		var out []Finding
		for _, p := range l.now.Fencing {
			if p.Survived {
				out = append(out, Finding{Subject: p.ID, Level: Critical, Summary: "fence device " + p.ID + ": " + p.Error,
					Evidence: []api.Evidence{fact("error", p.Error, "")}})
			}
		}
		return out
	},
}

var configTimeouts = Rule{
	Name:  "config.timeouts",
	Title: "timeouts contradict each other",
	Doc: "Compares the timeouts of the cluster file and the CIB: if a shorter timeout covers a step with a " +
		"longer one, every recovery fails.",
	Raise:  0,
	Clear:  0,
	Advice: []string{"hcs plan shows the effect of a change before it is made."},
	look: func(l *look) []Finding {
		var out []Finding
		for _, p := range l.now.Timeouts {
			out = append(out, Finding{Subject: p.Setting, Level: Warning, Summary: p.Text, Evidence: []api.Evidence{fact("setting", p.Setting, "")}})
		}
		return merge(out)
	},
}
