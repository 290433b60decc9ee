package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Check is the number of one of the checks.
type Check int

// The checks. The list of known failures stores their numbers.
const (
	Exclusive Check = iota + 1
	Durable
	Fencing
	Recovery
	Truthful
	Recovered
	Forecast
	Continuity
	Replicated

	// LastCheck has the highest number.
	LastCheck = Replicated
)

const (
	// MonitorInterval is the interval of the workload's monitors.
	MonitorInterval = 5 * time.Second
	// StableFor is how long the service must answer without a gap to count as recovered. Every monitor runs in it.
	StableFor = MonitorInterval + time.Second
	// DetectionGrace is how long an outage may last before the status has to show it.
	DetectionGrace = MonitorInterval + 3*time.Second
	// clientLag is how much later than the cluster a client may see the end of an outage.
	clientLag = 2 * time.Second
)

// checks return why they fail, or "".
var checks = [...]struct {
	title string
	run   func(Evidence) string
}{
	Exclusive:  {"nothing ran or was promoted twice", checkExclusive},
	Durable:    {"no change or commit was lost or diverged", checkDurable},
	Fencing:    {"no node was fenced unharmed or in a loop, nor all", checkFencing},
	Recovery:   {"the service answers again", checkRecovery},
	Truthful:   {"the status was not healthy in an outage", checkTruthful},
	Recovered:  {"nothing was called recovered in an outage", checkRecovered},
	Forecast:   {"what doctor had promised was recovered", checkForecast},
	Continuity: {"no unaffected service was restarted or moved", checkContinuity},
	Replicated: {"the database replicates to all nodes again", checkReplicated},
}

// Title says what the check requires.
func (c Check) Title() string { return checks[c].title }

// Verdict maps each failed check to the reason. It is empty for a pass.
type Verdict map[Check]string

// Failed lists the failed checks in order.
func (v Verdict) Failed() []Check {
	var failed []Check
	for c := Exclusive; c <= LastCheck; c++ {
		if v[c] != "" {
			failed = append(failed, c)
		}
	}
	return failed
}

// Evaluate runs all checks.
func Evaluate(e Evidence) Verdict {
	v := Verdict{}
	for c := Exclusive; c <= LastCheck; c++ {
		if reason := checks[c].run(e); reason != "" {
			v[c] = reason
		}
	}
	return v
}

func checkExclusive(e Evidence) string {
	for _, s := range e.Sightings {
		if len(s.Nodes) > 1 {
			return fmt.Sprintf("the %s was on %s at %.1f s", s.Subject, strings.Join(s.Nodes, " and "), s.At.Seconds())
		}
	}
	return findSecondPrimary(e)
}

func checkDurable(e Evidence) string {
	if lost := findLostCommit(e); lost != "" {
		return lost
	}
	if len(e.Configurations) == 0 {
		return "no node is online to show the configuration"
	}
	first := e.Configurations[0]
	for _, c := range e.Configurations {
		if c.Text == "" {
			return c.Node + " is online, but cannot show its configuration"
		}
		if c.Text != first.Text {
			return fmt.Sprintf("%s and %s have different configurations", first.Node, c.Node)
		}
	}
	announced := strings.Join(e.Announcements, "\n")
	for _, marker := range e.Acknowledged {
		if !strings.Contains(first.Text, marker) && !strings.Contains(announced, marker) {
			return marker + " was acknowledged, and is lost unannounced"
		}
	}
	return ""
}

func checkFencing(e Evidence) string {
	spared, isFencedLate := slices.Clone(e.Nodes), map[string]bool{}
	for _, f := range e.Fences {
		if isFencedLate[f.Node] {
			return fmt.Sprintf("%s was fenced again at %.1f s, after the faults had ended", f.Node, f.At.Seconds())
		}
		isFencedLate[f.Node] = f.At > e.FaultsEnded
		if !slices.ContainsFunc(e.Harms, func(h NodeEvent) bool { return h.Node == f.Node && h.At <= f.At }) {
			return fmt.Sprintf("%s was fenced unharmed at %.1f s", f.Node, f.At.Seconds())
		}
		spared = slices.DeleteFunc(spared, func(node string) bool { return node == f.Node })
	}
	if len(spared) == 0 && !e.MayFenceAll {
		return "all nodes were fenced"
	}
	return ""
}

func checkRecovery(e Evidence) string {
	up, span := Streak(e.Requests, e.FaultsEnded)
	switch {
	case len(e.Requests) == 0:
		return "the client made no request"
	case !up:
		last := e.Requests[len(e.Requests)-1]
		return fmt.Sprintf("%s %.0f s after the faults ended", last.Failure, (last.At - e.FaultsEnded).Seconds())
	case span < StableFor:
		return fmt.Sprintf("the service has answered for only %.1f s", span.Seconds())
	}
	return ""
}

func checkTruthful(e Evidence) string {
	return findFalseReport(e, e.HealthyReports, "that every service runs")
}

// findFalseReport describes the first report that was made well inside an outage.
func findFalseReport(e Evidence, reports []NodeEvent, claim string) string {
	for _, report := range reports {
		next := slices.IndexFunc(e.Requests, func(r Request) bool { return r.At >= report.At+clientLag })
		if next < 0 {
			continue
		}
		up, span := Streak(e.Requests[:next+1], 0)
		if down := report.At - (e.Requests[next].At - span); !up && down >= DetectionGrace {
			return fmt.Sprintf("%s said %s at %.1f s, %.0f s into an outage",
				report.Node, claim, report.At.Seconds(), down.Seconds())
		}
	}
	return ""
}

// checkRecovered fails an incident whose service the client could not use at its end, nor for a while afterwards. A
// new fault in that time may have caused a new outage before the client has seen the recovery.
func checkRecovered(e Evidence) string {
	faults := slices.Concat(e.Harms, e.Fences, []NodeEvent{{At: e.Injected}})
	for _, claim := range e.Recoveries {
		end := claim.At + DetectionGrace
		isDisturbed := slices.ContainsFunc(faults, func(f NodeEvent) bool { return claim.At <= f.At && f.At <= end })
		first := slices.IndexFunc(e.Requests, func(r Request) bool { return r.At >= claim.At-clientLag })
		last := slices.IndexFunc(e.Requests, func(r Request) bool { return r.At >= end })
		if isDisturbed || last < 0 || e.Requests[first].At > claim.At {
			continue
		}
		if !slices.ContainsFunc(e.Requests[first:last+1], func(r Request) bool {
			return !slices.Contains(claim.Failures, r.Failure)
		}) {
			return fmt.Sprintf("incident %s was recovered at %.1f s, but %s", claim.ID, claim.At.Seconds(),
				e.Requests[last].Failure)
		}
	}
	return findFalseReport(e, e.RecoveredReports, "recovered")
}

func checkForecast(e Evidence) string {
	for _, p := range e.Promises {
		if !p.IsKept(e.Requests) {
			return fmt.Sprintf("the loss of %s was not recovered within %.0f s", p.Node, (p.Until - p.From).Seconds())
		}
	}
	return ""
}

// checkContinuity fails a process or address that came or went after the event had begun, although nothing had
// disrupted the node that had it then. Check 3 judges a fence, so the restarts that follow one pass here.
func checkContinuity(e Evidence) string {
	causes := slices.Concat(e.Disruptions, e.Fences)
	holders := map[string][]string{}
	for _, s := range e.Sightings {
		if s.At < e.Injected || s.Subject == VMSubject {
			holders[s.Subject] = s.Nodes
			continue
		}
		before := holders[s.Subject]
		isJustified := slices.ContainsFunc(causes, func(c NodeEvent) bool {
			return c.At <= s.At && slices.Contains(before, c.Node)
		})
		if len(before) > 0 && !isJustified {
			return fmt.Sprintf("the %s on %s was interrupted at %.1f s", s.Subject, before[0], s.At.Seconds())
		}
	}
	return findNeedlessBoot(e)
}

// findNeedlessBoot allows no planned change to reboot the virtual machine, because it can migrate.
func findNeedlessBoot(e Evidence) string {
	if e.MigrationFails {
		return ""
	}
	for _, at := range e.VMBoots {
		if at >= e.Injected && !slices.ContainsFunc(e.Harms, func(h NodeEvent) bool { return h.At <= at }) {
			return fmt.Sprintf("the virtual machine was rebooted at %.1f s", at.Seconds())
		}
	}
	return ""
}

// IsKept reports whether the service has answered after the loss, before anybody helped.
func (p Promise) IsKept(requests []Request) bool {
	return slices.ContainsFunc(requests, func(r Request) bool {
		return r.Failure == "" && p.From <= r.At && r.At <= p.Until
	})
}

// HasOutageSince reports whether the service has stopped answering at or after a time.
func HasOutageSince(requests []Request, since time.Duration) bool {
	for i := 1; i < len(requests); i++ {
		if requests[i].At >= since && requests[i].Failure != "" && requests[i-1].Failure == "" {
			return true
		}
	}
	return false
}
