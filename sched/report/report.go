// Package report collects the problems that the scheduler finds in its input, and the reasons for its decisions.
package report

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// Severity says how bad a problem is.
type Severity uint8

const (
	// Info and Notice are shown to administrators who ask for details.
	Info Severity = iota
	Notice
	// Warning is for something that will not work as its author expects.
	Warning
	// Error is for something that is ignored because it has no valid meaning.
	Error
)

func (s Severity) String() string {
	return [...]string{"info", "notice", "warning", "error"}[s]
}

// Problem is a single problem.
type Problem struct {
	Severity Severity
	// Config is set when the problem is in the configuration, and not in the state of the cluster.
	Config bool
	Text   string
}

// Log collects problems and notes in the order in which they are found. A nil Log ignores them.
type Log struct {
	Problems   []Problem
	Notes      []api.Note
	TicketBans []TicketBan
	// Scores are the preferences that were added up. They are collected only when Explain is set.
	Scores  []Contribution
	Explain bool
	// Shown are the lines for people who want to see scores, in order.
	Shown []Shown
	once  map[string]bool
	// scoreIndex has the positions in Scores of each resource's contributions.
	scoreIndex map[string][]int
}

func (l *Log) add(s Severity, config bool, format string, args []any) {
	if l != nil {
		l.Problems = append(l.Problems, Problem{s, config, fmt.Sprintf(format, args...)})
	}
}

// ConfigError records a mistake in the configuration. The part that contains it is ignored.
func (l *Log) ConfigError(format string, args ...any) { l.add(Error, true, format, args) }

// ConfigWarning records a part of the configuration that is probably wrong.
func (l *Log) ConfigWarning(format string, args ...any) { l.add(Warning, true, format, args) }

// ConfigWarningOnce records a warning only once, where each use of a deprecated feature would repeat it.
func (l *Log) ConfigWarningOnce(format string, args ...any) {
	if l == nil || l.once[format] {
		return
	}
	if l.once == nil {
		l.once = map[string]bool{}
	}
	l.once[format] = true
	l.ConfigWarning(format, args...)
}

// Error records a state of the cluster that the scheduler cannot interpret.
func (l *Log) Error(format string, args ...any) { l.add(Error, false, format, args) }

// Warning records a state of the cluster that an administrator should look at.
func (l *Log) Warning(format string, args ...any) { l.add(Warning, false, format, args) }

// Notice records something unusual.
func (l *Log) Notice(format string, args ...any) { l.add(Notice, false, format, args) }

// Contribution is one reason to prefer or to avoid a node for a resource.
type Contribution struct {
	Resource, Node string
	Score          scalar.Score
	Why            string
	// Constraint is the id of the location constraint behind the score, "" for other reasons.
	Constraint string
}

// TicketBan says that a resource may run nowhere for lack of a ticket.
type TicketBan struct{ Resource, Ticket, Why string }

// AddTicketBan records a ban with its note.
func (l *Log) AddTicketBan(b TicketBan) {
	if l != nil {
		l.TicketBans = append(l.TicketBans, b)
		l.Note("score", b.Resource, "may not run on any node: %s", b.Why)
	}
}

// Scored records a contribution to a score.
func (l *Log) Scored(rsc, node string, score scalar.Score, why string) {
	l.AddContribution(Contribution{Resource: rsc, Node: node, Score: score, Why: why})
}

// AddContribution is Scored with all fields.
func (l *Log) AddContribution(c Contribution) {
	if l != nil && l.Explain {
		if l.scoreIndex == nil {
			l.scoreIndex = map[string][]int{}
		}
		l.scoreIndex[c.Resource] = append(l.scoreIndex[c.Resource], len(l.Scores))
		l.Scores = append(l.Scores, c)
	}
}

// ScoresOf returns the contributions to the scores of the given resources, in the order of Scores.
func (l *Log) ScoresOf(resources ...string) []Contribution {
	var positions []int
	for _, id := range resources {
		positions = append(positions, l.scoreIndex[id]...)
	}
	slices.Sort(positions)
	var list []Contribution
	for _, i := range slices.Compact(positions) {
		list = append(list, l.Scores[i])
	}
	return list
}

// Shown is a line for people who want to see scores. Fields that are empty do not belong to its kind.
type Shown struct {
	Kind ShownKind
	// Text is a message. For a score, it is the step of the decision that has produced it.
	Text     string
	Resource string
	Node     string
	Score    scalar.Score
	Amounts  []cibxml.Attr // of utilization
}

// ShownKind says what a Shown line is about.
type ShownKind uint8

const (
	ShownText ShownKind = iota
	ShownScore
	ShownPromotion
	ShownCapacity
	ShownUtilization
)

// Say records a message that is shown together with the scores.
func (l *Log) Say(format string, args ...any) {
	if l != nil {
		l.Shown = append(l.Shown, Shown{Text: fmt.Sprintf(format, args...)})
	}
}

// Note records the reason for a decision.
func (l *Log) Note(stage, subject, format string, args ...any) {
	if l != nil {
		l.Notes = append(l.Notes, api.Note{Subject: subject, Stage: stage, Why: fmt.Sprintf(format, args...)})
	}
}

// Worst returns the highest severity among the problems for which blame returns true.
func (l *Log) Worst(blame func(Problem) bool) (worst Severity, any bool) {
	for _, p := range l.Problems {
		if blame(p) {
			worst, any = max(worst, p.Severity), true
		}
	}
	return worst, any
}
