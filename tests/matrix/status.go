package matrix

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/hcs/checkup"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

// statusInterval is the time between two calls of hcs status on a node during an outage.
const statusInterval = 3 * time.Second

// status is the part of hcs status that an operator reads.
type status struct {
	Health   checkup.Health
	Problems []checkup.Problem
}

func (r *rig) readStatus(n *lab.Node) status {
	var s status
	if failure := r.queryHCS(n, "status", &s); failure != "" {
		s.Problems = []checkup.Problem{{Advice: failure}} // the error of a stopped node has advice too
	}
	return s
}

// claimsHealth reports whether the status says that every service runs.
func (s status) claimsHealth() bool {
	return s.Health == checkup.Healthy || s.Health == checkup.Degraded
}

// watchStatus records what a node says while the service stays down.
func (r *rig) watchStatus(n *lab.Node) {
	var last string
	for r.idle(statusInterval) {
		if up, span := r.measureStreak(0); up || span < judge.DetectionGrace || !n.Powered() {
			continue
		}
		if text := fmt.Sprint(r.recordStatus(n)); text != last {
			r.logf("status on %s: %s", n.Name, text)
			last = text
		}
	}
}

// recordStatus reads a node's status, and tells the judge if it says that every service runs.
func (r *rig) recordStatus(n *lab.Node) status {
	asked := r.readClock()
	s := r.readStatus(n)
	// A late answer, as from a paused node, cannot be placed in time.
	if now := r.readClock(); s.claimsHealth() && now-asked < statusInterval {
		r.withEvidence(func(e *judge.Evidence) {
			e.HealthyReports = append(e.HealthyReports, judge.NodeEvent{At: now, Node: n.Name})
		})
	}
	return s
}

// followAdvice runs the first remedy that hcs status prints and that has not succeeded before. A restart of a
// whole stack may be a cold start, after which an operator has to confirm again that a node is off.
func (r *rig) followAdvice() {
	for _, n := range r.listPowered() {
		problems := r.readStatus(n).Problems
		partition, _ := r.runScript(n, "crm_node --partition", commandTimeout) // without it, all nodes are missing
		situation := judge.Situation{Node: n.Name}
		for _, other := range r.nodes {
			if !other.Powered() {
				situation.Off = append(situation.Off, other.Name)
			}
			if !slices.Contains(strings.Fields(partition), other.Name) {
				situation.Missing = append(situation.Missing, other.Name)
			}
		}
		for _, p := range problems {
			for _, remedy := range judge.FindRemedies(p.Text, p.Advice, situation) {
				note := "operator on " + remedy.Node + ": " + remedy.Command
				// --yes stands in for the answer at the terminal.
				if _, isDone := r.remedies.Load(remedy); !isDone &&
					r.tryRun(r.lab.Node(remedy.Node), remedy.Command+" --yes") {
					r.remedies.Store(remedy, true)
					r.result.addNote(note)
					return
				}
			}
		}
	}
}
