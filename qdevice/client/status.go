package client

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/qdevice/wire"
)

// Status is the information for administrators.
type Status struct {
	// State is Connected, Connecting, or Disconnected.
	State string
	// Problem is why the last connection ended. It is "" while there is a connection.
	Problem     string
	TLS         bool
	Since, Echo time.Time // Since: when the connection began. Echo: the last answer to an echo request.
	Decided     time.Time // the last ACK or NACK, including decisions of this node itself
	// Current is when the last echo request was sent that the server answered while it knew this node's ring. The
	// server had announced no decision on that ring by then, other than the one in Vote.
	Current    time.Time
	Vote       wire.Vote
	Ring       api.RingID
	Members    []api.NodeID
	Quorate    bool
	KeepActive bool // the server supports it
	// Results of the checks: the last one, and one for each occasion.
	Heuristics, Regular, Membership, Connect wire.Heuristics
}

// Status is the present state.
func (m *Machine) Status() Status {
	s := m.status
	switch m.phase {
	case idle:
		s.State = "Disconnected"
	case running:
		s.State = "Connected"
	default:
		s.State = "Connecting"
	}
	s.Vote, s.Ring, s.Members, s.Quorate = m.vote, m.view.Ring, m.view.Members, m.view.Quorate
	s.KeepActive = m.server.keepActive
	c := &m.checks
	s.Heuristics, s.Regular, s.Membership, s.Connect = c.last, c.regular, c.membership, c.connect
	return s
}
