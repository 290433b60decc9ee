package transition

import "fmt"

// Summary counts the synapses of a graph by their state.
type Summary struct {
	Complete, Pending, Fired, Skipped, Incomplete int
	// AbortPriority is above 0 when the graph was aborted. Reason says why.
	AbortPriority int
	Reason        string
}

// Text is Pacemaker's word for the way in which a transition ended.
func (s Summary) Text() string {
	switch {
	case s.Incomplete > 0 && s.AbortPriority == 0:
		return "Terminated"
	case s.Skipped > 0 || s.Incomplete > 0:
		return "Stopped"
	default:
		return "Complete"
	}
}

// Counts is the state of the graph now.
func (e *Engine) Counts() Summary {
	s := Summary{AbortPriority: e.abort.Priority, Reason: e.abort.Reason}
	outdated := false
	for _, x := range e.synapses {
		outdated = outdated || x.outdated
		switch {
		case x.state == confirmed || x.state == failed:
			s.Complete++
		case x.state == fired:
			s.Pending++
		case x.ready() && x.Priority >= e.abort.Priority:
			s.Fired++ // a limit keeps it from starting
		case x.Priority < e.abort.Priority:
			s.Skipped++
		default:
			s.Incomplete++
		}
	}
	if outdated { // the actions that wait for them are left out too
		s.Skipped, s.Incomplete = s.Skipped+s.Incomplete, 0
	}
	return s
}

// AbortReason says why the graph was aborted, "" if it was not.
func (e *Engine) AbortReason() string { return e.abort.Reason }

// Remaining is the number of actions that are in flight or may still start.
func (e *Engine) Remaining() int {
	if e.abort.Priority == 0 && !e.hasOutdated {
		return len(e.synapses) - e.ended
	}
	s := e.Counts()
	return s.Pending + s.Fired + s.Incomplete
}

// Log is the log line about the end of a transition. It has Pacemaker's form because scripts look for it.
func (s Summary) Log(number int, source string) string {
	return fmt.Sprintf("Transition %d (Complete=%d, Pending=%d, Fired=%d, Skipped=%d, Incomplete=%d, Source=%s): %s",
		number, s.Complete, s.Pending, s.Fired, s.Skipped, s.Incomplete, source, s.Text())
}
