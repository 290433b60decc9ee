package incident

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// roots orders what alarms tell from the root to the symptom: of several the first is the cause.
var roots = []string{
	"memory.zone-accounting", "memory.kmem-leak", "memory.exhaustion", "memory.cgroup-oom", "oom.kill", "disk.damaged", "io.stall",
	"process.hung", "cpu.steal", "cpu.overload", "clock.jump", "heartbeat.stall", "disk.nearly-full", "throttle.high", "link.flap",
	"heartbeat.network", "agents.shortage",
}

// standing are alarms that say how the node is built rather than what happens: alone they explain nothing.
var standing = []string{"memory.zone-accounting", "swap.off", "config.timeouts", "fence-path.broken"}

// sign is something that points at a cause.
type sign struct {
	name, node, severity string
	// subject is the disk, cgroup or process. latest is the last time that it happened.
	subject    string
	at, latest int64
	text       string
	advice     []string
}

func signOf(a *api.Alarm) sign {
	return sign{a.Name, a.Node, a.Severity, a.Subject, a.Raised, max(a.Raised, a.Updated), a.Summary, a.Advice}
}

// diagnose finds the cause of an incident in its evidence, and what to do about it.
func diagnose(in *api.Incident) {
	switch in.Kind {
	case api.IncidentAlarm:
		in.Cause = api.Cause{Name: in.Subject, Confidence: api.Certain, Text: strings.TrimPrefix(in.Headline, in.Subject+": ")}
		if a := (&record{Incident: *in}).alarm(); a != nil && a.Name == "heartbeat.network" && !strings.HasPrefix(a.Subject, "link ") {
			in.Cause.Confidence = api.Possible // a node without power is silent too
		}
	case api.IncidentQuorum:
		in.Cause = api.Cause{Name: "membership", Confidence: api.Certain, Text: in.Headline}
	case api.IncidentPause: // recordPause knows more than the record
	case api.IncidentReboot:
		in.Cause = api.Cause{Name: string(api.CauseUncleanBoot), Confidence: api.Likely,
			Text: in.Subject + " had lost its power, crashed, or was reset or fenced"}
		in.Advice = []string{crashAdvice}
	case api.IncidentChange:
		diagnoseChange(in)
	case api.IncidentMultiple:
		diagnoseMultiple(in)
	case api.IncidentResource:
		diagnoseResource(in)
	case api.IncidentThrottle:
		in.Cause = api.Cause{Name: "overload", Confidence: api.Certain, Text: "the host was overloaded: " + in.Headline}
		in.Advice = []string{"hcs throttle shows each input against its thresholds, and which actions are waiting; " +
			"the thresholds can be changed without a restart."}
	case api.IncidentMonitor:
		diagnoseLoad(in)
	case api.IncidentFence:
		diagnoseFence(in)
	default:
		diagnoseLoss(in)
	}
	if in.State == api.IncidentBlocked && (in.Kind == api.IncidentLoss || in.Kind == api.IncidentFence) {
		in.Advice = append([]string{fmt.Sprintf("%[1]s cannot be fenced, so its resources cannot be recovered. See "+
			"hcs stonith status %[1]s; if you have made sure that it is off: hcs stonith confirm %[1]s",
			in.Subject)}, in.Advice...)
	}
}

// signs are the alarms of a node in the evidence, the root first.
func signs(in *api.Incident, node string) []sign {
	var out []sign
	for _, e := range in.Evidence {
		if a := e.Alarm; a != nil && a.Node == node && slices.Contains(roots, a.Name) && isRelated(a, in) {
			out = append(out, signOf(a))
		}
	}
	if d := last(in, node); d != nil { // of an alarm of which the peers have not heard more
		for _, name := range d.Alarms {
			known := func(e api.IncidentEvidence) bool {
				return e.Alarm != nil && e.Alarm.Node == node && e.Alarm.Name == name
			}
			if slices.Contains(roots, name) && !slices.ContainsFunc(in.Evidence, known) {
				out = append(out, sign{name: name, node: node, severity: api.Warning, at: d.At, latest: in.Started,
					text: "it " +
						"was raised in the last vitals that the peers received"})
			}
		}
	}
	slices.SortStableFunc(out, func(a, b sign) int { return slices.Index(roots, a.name) - slices.Index(roots, b.name) })
	// A root that is always there counts when something happened as well.
	happened := slices.ContainsFunc(out, func(s sign) bool { return !slices.Contains(standing, s.name) })
	if !happened {
		out = slices.DeleteFunc(out, func(s sign) bool { return slices.Contains(standing, s.name) && !strained(in, node) })
	}
	return out
}

// isRelated reports whether an alarm of a node may have to do with an incident: it was not over long before, and it is
// not about the heartbeats of another node.
func isRelated(a *api.Alarm, in *api.Incident) bool {
	aboutPeer := strings.HasPrefix(a.Name, "heartbeat.") && a.Subject != "" && !strings.HasPrefix(a.Subject, "link ")
	return !aboutPeer && (a.Cleared == 0 || in.Started-a.Cleared <= recent.Milliseconds())
}

// last is the newest digest of a node in the evidence.
func last(in *api.Incident, node string) *api.Digest {
	for i := len(in.Evidence) - 1; i >= 0; i-- {
		if list := in.Evidence[i].Digests; len(list) > 0 && list[0].Node == node {
			return &list[len(list)-1]
		}
	}
	return nil
}

// take makes the first sign the cause.
func take(in *api.Incident, list []sign, text string) {
	s := list[0]
	in.Cause = api.Cause{Name: s.name, Confidence: api.Likely, Text: text}
	if s.severity == api.Info {
		in.Cause.Confidence = api.Possible
	}
	seen := make(map[string]bool)
	for _, x := range list {
		if seen[x.name+x.text] || len(in.Cause.Because) >= 6 {
			continue
		}
		seen[x.name+x.text] = true
		told := ": " + x.text
		if strings.Contains(text, x.text) {
			told = "" // the cause says it
		}
		in.Cause.Because = append(in.Cause.Because, fmt.Sprintf("%s was raised on %s %s%s", x.name, x.node, when(x.at, in.Started), told))
		for _, a := range x.advice {
			if !slices.Contains(in.Advice, a) && len(in.Advice) < 8 {
				in.Advice = append(in.Advice, a)
			}
		}
	}
	if d := last(in, s.node); d != nil {
		in.Cause.Because = append(in.Cause.Because, fmt.Sprintf("last vitals of %s %s: %s", s.node, when(d.At, in.Started), digestText(d)))
	}
}

// when says how long before or after the beginning of the incident something was.
func when(at, started int64) string {
	d := time.Duration(started-at) * time.Millisecond
	switch {
	case d > 0:
		return span(d) + " before"
	case d < 0:
		return span(-d) + " after"
	}
	return "at that moment"
}

// soonGone is within how many seconds memory would have to be used up for its trend to matter.
const soonGone = 600

// digestText is a digest in a sentence: what is out of the ordinary, and memory and load always.
func digestText(d *api.Digest) string {
	words := []string{fmt.Sprintf("%s of %s available", mib(d.Available), mib(d.Total))}
	add := func(yes bool, format string, args ...any) {
		if yes {
			words = append(words, fmt.Sprintf(format, args...))
		}
	}
	add(d.Slope < 0 && d.Available/-d.Slope < soonGone, "falling by %s/s", mib(-d.Slope))
	add(d.MemFull >= 1, "memory pressure %.0f %%", d.MemFull)
	add(d.Stalls == 1, "1 allocation stall/s")
	add(d.Stalls > 1, "%d allocation stalls/s", d.Stalls)
	add(d.OOMKills == 1, "1 OOM kill")
	add(d.OOMKills > 1, "%d OOM kills", d.OOMKills)
	add(d.IOFull >= 5, "io pressure %.0f %%", d.IOFull)
	add(true, "load %.1f on %d cores", d.Load, d.Cores)
	add(d.Late >= 200, "crmd %d ms late", d.Late)
	add(d.Heartbeat >= 100, "corosyncd %d ms late", d.Heartbeat)
	add(d.Disk >= 1000, "a disk took %d ms", d.Disk)
	add(d.Hung == 1, "a process hangs")
	add(d.Hung > 1, "%d processes hang", d.Hung)
	return strings.Join(words, ", ")
}

// mib writes a number of MiB for a person.
func mib(n int64) string {
	if n >= 1<<10 {
		return fmt.Sprintf("%.1f GiB", float64(n)/(1<<10))
	}
	return fmt.Sprintf("%d MiB", n)
}

// delaying are troubles that keep an agent from answering in time, but not from telling the truth.
var delaying = []string{"cpu.overload", "cpu.steal", "io.stall", "throttle.high", "heartbeat.stall"}

// diagnoseResource explains why a resource failed.
func diagnoseResource(in *api.Incident) {
	in.Advice = nil
	var first *api.IncidentEvidence
	for i := range in.Evidence {
		if in.Evidence[i].Alarm == nil && len(in.Evidence[i].Digests) == 0 {
			first = &in.Evidence[i]
			break
		}
	}
	if first == nil {
		in.Cause = api.Cause{Name: "unknown", Confidence: api.Unknown, Text: in.Trigger}
		return
	}
	if strings.Contains(first.Text, notRun) {
		in.Cause = api.Cause{Name: "agent-not-run", Confidence: api.Certain, Text: "the agent could not be run: " + first.Text}
		in.Advice = []string{"hcs doctor lists the agents and secrets that are missing on " + in.Node + "."}
		return
	}
	silent := strings.Contains(first.Text, noAnswer)
	if h := first.Hang; h != nil && (!silent || h.Starved != "") {
		hung(in, h)
		return
	}
	list := slices.DeleteFunc(signs(in, in.Node), func(s sign) bool { return slices.Contains(particular, s.name) && !explains(s, first, in) })
	if silent {
		if len(list) > 0 {
			take(in, list, fmt.Sprintf("the agent of %s timed out on an unhealthy node: %s", in.Subject, list[0].text))
			return
		}
		in.Cause = api.Cause{Name: "agent", Confidence: api.Possible, Text: fmt.Sprintf(
			"%s did not answer its agent in time, and the host was not overloaded", in.Subject),
			Because: append([]string{first.Text}, doing(first.Hang)...)}
		in.Advice = []string{"Look at what the service was doing then; if it is only slow, raise the timeout of its monitor."}
		return
	}
	list = slices.DeleteFunc(list, func(s sign) bool {
		return !explains(s, first, in)
	})
	if len(list) > 0 {
		take(in, list, fmt.Sprintf("%s failed on an unhealthy node: %s", in.Subject, list[0].text))
		in.Cause.Because = append([]string{first.Text}, in.Cause.Because...)
		return
	}
	in.Cause = api.Cause{Name: "agent", Confidence: api.Certain, Text: "the agent answered in time, and reported " +
		"the failure: " + first.Text, Because: wrote(first)}
	for _, s := range signs(in, in.Node) {
		text := s.text
		if slices.Contains(delaying, s.name) {
			text = "which can cause a timeout, but not an error"
		} else if slices.Contains(particular, s.name) {
			text += "; nothing links it to " + in.Subject
		}
		in.Cause.Because = append(in.Cause.Because, fmt.Sprintf("%s was raised on %s %s, %s", s.name, s.node, when(s.at, in.Started), text))
	}
	if len(in.Cause.Because) == 0 {
		in.Cause.Because = []string{"no detector raised an alarm on " + in.Node}
	}
	happened := "it crashed, was stopped by hand, or rejects its configuration."
	if strings.Contains(first.Text, "_start_0 ") {
		happened = "it rejects its configuration, or a prerequisite is missing."
	}
	in.Advice = []string{fmt.Sprintf("Look at the service's own log on %s at that time: %s", in.Node, happened),
		fmt.Sprintf("After fixing the cause, clear the failure with hcs resource cleanup %s.", in.Subject)}
}

// hung explains a failure with what the processes were doing.
func hung(in *api.Incident, h *api.Hang) {
	c := api.Cause{Name: "process.hung", Confidence: api.Certain, Text: h.Reason}
	if h.Starved != "" {
		c.Name, c.Confidence = "cpu.overload", api.Likely
		c.Text = "repeated attempts timed out, on an overloaded host: " + h.Starved
		if strings.Contains(h.Starved, "memory") {
			c.Name = "memory.exhaustion"
		} else if strings.Contains(h.Starved, "disk") {
			c.Name = "io.stall"
		}
	}
	c.Because = doing(h)
	in.Cause = c
	for _, s := range signs(in, in.Node) {
		if h.Starved == "" && (s.name != "io.stall" && s.name != "disk.damaged" || !waitsForDisk(h)) {
			continue
		}
		for _, a := range s.advice {
			if !slices.Contains(in.Advice, a) {
				in.Advice = append(in.Advice, a)
			}
		}
	}
	if h.Starved == "" {
		in.Advice = append(stateAdvice(h), in.Advice...)
	}
	in.Advice = append(in.Advice, fmt.Sprintf("hcs resource cleanup %s lets it come back to %s.", in.Subject, in.Node))
}

// waitsForDisk reports whether one of the processes waits for a disk.
func waitsForDisk(h *api.Hang) bool {
	return slices.ContainsFunc(h.Processes, func(p api.HungProcess) bool { return p.State == "D" })
}

// stateAdvice is what to do about processes that hang in the states that were seen.
func stateAdvice(h *api.Hang) (out []string) {
	in := func(state string) bool {
		return slices.ContainsFunc(h.Processes, func(p api.HungProcess) bool { return p.State == state })
	}
	if in("T") {
		out = append(out, "It was stopped by a signal: look for kill -STOP, a debugger or a snapshot script at that "+
			"time (auditd, shell histories, cron).")
	}
	if in("D") {
		out = append(out, "It waited for a disk or a network file system: look at the kernel's log (dmesg) and at the path to the disk; its kernel stack is above.")
	}
	if in("Z") {
		out = append(out, "Its main process exited and was not reaped: look at the service's own log.")
	}
	if len(out) == 0 {
		out = append(out,
			"Find out what it waits for: its wchan and kernel stack are shown above; see also the service's own log.")
	}
	return out
}

// doing says what the processes were doing that gave no answer, and how the host was.
func doing(h *api.Hang) (out []string) {
	if h == nil {
		return nil
	}
	for _, p := range h.Processes {
		text := fmt.Sprintf("%s[%d] is in state %s", p.Comm, p.PID, p.State)
		if p.WChan != "" {
			text += ", waits in " + p.WChan
		}
		if len(p.Stack) > 0 {
			text += " (" + strings.Join(p.Stack[:min(4, len(p.Stack))], " < ") + ")"
		}
		out = append(out, text)
	}
	if h.Host != nil {
		out = append(out, "the host at that time: "+digestText(h.Host))
	}
	return out
}

// diagnoseLoad explains what a busy host delayed.
func diagnoseLoad(in *api.Incident) {
	in.Advice = nil
	if list := signs(in, in.Node); len(list) > 0 {
		take(in, list, "late because the host was overloaded: "+list[0].text)
		return
	}
	in.Cause = api.Cause{Name: "cpu.overload", Confidence: api.Likely, Text: "late because the host was overloaded: " + in.Trigger}
	if d := last(in, in.Node); d != nil {
		in.Cause.Because = append(in.Cause.Because, digestText(d))
	}
	in.Advice = []string{"hcs throttle shows which actions are waiting; the thresholds can be changed without a " +
		"restart."}
}
