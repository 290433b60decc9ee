// Package effect has the outputs that several parts of the controller have in common. Each part declares the others
// itself.
package effect

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/crmd/incident"
)

// Output is something that follows from a step of one part. The controller passes it to the parts that it concerns, or
// to crmd. Outputs take effect in order, each with all its consequences before the next.
type Output interface{ Effect() }

// Note is a line for the log and the timeline.
type Note struct {
	Kind, Subject, Text string
	Warning             bool
}

// Incident is an event for the incident log.
type Incident struct{ Event incident.Event }

// Replan asks for a new plan, which aborts the running transition. An urgent plan does not wait for in-flight actions.
type Replan struct {
	Reason string
	Urgent bool
}

// Abort aborts the running transition for an earlier Replan at once, before it can dispatch another action.
type Abort struct{}

// Trigger is an event that may explain the next plan that changes something.
type Trigger incident.Trigger

// Send gives a node an order whose result no action waits for.
type Send struct {
	Node  string
	Order api.Order
}

// Done is the result of an action of the running transition.
type Done struct {
	Action int
	OK     bool
}

// SetAttribute changes a transient attribute on the cluster's behalf.
type SetAttribute struct{ Update api.AttrUpdate }

// NodeLost says that a node will not report the results of its in-flight actions.
type NodeLost struct{ Node string }

// ConfirmedDown tells corosyncd that an incarnation of a node has ended.
type ConfirmedDown struct {
	ID          api.NodeID
	Incarnation api.Incarnation
}

func (Note) Effect()          {}
func (Incident) Effect()      {}
func (Replan) Effect()        {}
func (Abort) Effect()         {}
func (Trigger) Effect()       {}
func (Send) Effect()          {}
func (Done) Effect()          {}
func (SetAttribute) Effect()  {}
func (NodeLost) Effect()      {}
func (ConfirmedDown) Effect() {}

// List collects the outputs of a step.
type List []Output

// Add appends outputs.
func (l *List) Add(outputs ...Output) { *l = append(*l, outputs...) }

// Take returns the outputs and empties the list.
func (l *List) Take() []Output {
	outputs := *l
	*l = nil
	return outputs
}

// Notef appends a Note.
func (l *List) Notef(kind, subject, format string, args ...any) {
	l.Add(Note{Kind: kind, Subject: subject, Text: fmt.Sprintf(format, args...)})
}

// Warnf appends a Note that is a warning.
func (l *List) Warnf(kind, subject, format string, args ...any) {
	l.Add(Note{Kind: kind, Subject: subject, Text: fmt.Sprintf(format, args...), Warning: true})
}

// Record appends an Incident.
func (l *List) Record(ev incident.Event) { l.Add(Incident{ev}) }

// Replan appends a Replan.
func (l *List) Replan(reason string) { l.Add(Replan{Reason: reason}) }

// ReplanNow appends an urgent Replan.
func (l *List) ReplanNow(reason string) { l.Add(Replan{Reason: reason, Urgent: true}) }

// Trigger appends a Trigger.
func (l *List) Trigger(code api.EvidenceCode, node, text string) {
	l.Add(Trigger{Code: code, Node: node, Text: text})
}

// Of returns the outputs of one type.
func Of[T Output](outputs []Output) (found []T) {
	for _, o := range outputs {
		if x, ok := o.(T); ok {
			found = append(found, x)
		}
	}
	return found
}
