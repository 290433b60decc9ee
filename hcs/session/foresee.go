package session

import (
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// Forecast is what the scheduler would do with a CIB.
type Forecast struct {
	Effects []Effect `json:"effects"`
	// Monitors counts the monitors and probes that would be run.
	Monitors int `json:"monitors"`
}

// Effect is what becomes of a resource or a node.
type Effect struct {
	// Verb is Start, Stop, Move, Migrate, Recover, Restart, Reload, Promote, Demote or Re-promote for a resource,
	// Fence or Shut down for a node, which is From.
	Verb     string `json:"verb"`
	Resource string `json:"resource,omitempty"`
	From     string `json:"from,omitempty"`
	To       string `json:"to,omitempty"`
	// Role is the role that it will have, when that is more than started.
	Role   string `json:"role,omitempty"`
	Reason string `json:"reason,omitempty"`
	// Blocked tells that it should happen but cannot.
	Blocked bool `json:"blocked,omitempty"`
}

// Scheduler is the function that decides what a cluster does.
type Scheduler func(doc *cibxml.Element, now time.Time) (*Forecast, error)

// Blind reports whether access control may hide the fence devices from the user. What is foreseen from such a document is
// wrong, because a cluster without any starts and stops nothing.
func (s *Session) Blind(doc *cibxml.Element) bool {
	config := effective.New(doc, s.Now())
	return s.partial && config.Options().FencingEnabled && len(config.FenceDevices()) == 0
}

// Foresee asks the scheduler what it would do with a document; nil when it cannot be asked.
func (s *Session) Foresee(doc *cibxml.Element) *Forecast {
	if s.Schedule == nil || s.Blind(doc) {
		return nil
	}
	f, err := s.Schedule(doc, s.Now())
	if err != nil {
		s.Warn("cannot predict what would happen: %v", err)
		return nil
	}
	return f
}
