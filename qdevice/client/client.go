// Package client decides what a node does with its quorum device server: when it connects, what it tells the
// server, and whether the device's votes count.
package client

import (
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/qdevice/wire"
)

// TLSMode says whether the connection is encrypted.
type TLSMode uint8

const (
	// TLSOn uses TLS if the server supports it.
	TLSOn TLSMode = iota
	TLSOff
	TLSRequired
)

// HeuristicsMode says when the node's own checks run.
type HeuristicsMode uint8

const (
	HeuristicsOff HeuristicsMode = iota
	// HeuristicsOn: the checks run after connecting, at every change of the membership, and every Interval.
	HeuristicsOn
	// HeuristicsSync: the checks run after connecting and at every change of the membership.
	HeuristicsSync
)

// Heuristics says how the node's own checks run.
type Heuristics struct {
	Mode                           HeuristicsMode
	Timeout, SyncTimeout, Interval time.Duration
}

// Config is what New needs to make a machine.
type Config struct {
	Node       api.NodeID
	Cluster    string
	Nodes      []api.NodeID // of the configuration
	Algorithm  wire.Algorithm
	TieBreaker wire.TieBreaker
	KeepActive bool // keep_active_partition_tie_breaker
	TLS        TLSMode
	// Server identifies the address of the server. When it changes, the machine connects again.
	Server string
	// Timeout is quorum.device.timeout. When the server asks for time to decide, its earlier yes counts for that long.
	Timeout time.Duration
	// Heartbeat is the interval that the server is told. The server disconnects a client that is silent for 1.5 intervals.
	// ConnectTimeout bounds the time until the server has accepted this node.
	Heartbeat, ConnectTimeout time.Duration
	// WaitForAll makes lms and 2nodelms keep their vote without the server. It may be set only if every node that loses
	// quorum waits for all nodes, because the server gives the vote to the others meanwhile.
	WaitForAll bool
	Heuristics Heuristics
}

// Input is an event that the machine reacts to.
type Input interface{ input() }

// Dialed is the answer to Connect, and Secured the answer to Secure. Err is "" if it succeeded.
type (
	Dialed  struct{ Err string }
	Secured struct{ Err string }
)

// Received is a message from the server. Broken says that the connection has ended.
type (
	Received struct{ Message *wire.Message }
	Broken   struct{ Why string }
)

// View is the present view of the cluster. After the first one, the machine connects.
type View struct {
	Ring    api.RingID
	Members []api.NodeID
	Quorate bool
}

// Ran is the answer to Run.
type Ran struct {
	ID   int
	Pass bool
}

// Reload is a changed configuration.
type Reload struct{ Config Config }

// Reconnect asks for a new connection, for example because there is a new certificate.
type Reconnect struct{}

// Wake says that the deadline has been reached.
type Wake struct{}

func (Dialed) input()    {}
func (Secured) input()   {}
func (Received) input()  {}
func (Broken) input()    {}
func (View) input()      {}
func (Ran) input()       {}
func (Reload) input()    {}
func (Reconnect) input() {}
func (Wake) input()      {}

// Output is something that the machine wants to be done. The order matters: the quorum must have been changed before the
// server gets the confirmation.
type Output interface{ output() }

// Connect opens a connection within the given time, Secure starts TLS on it, Send sends a message, and Hangup closes it.
type (
	Connect struct{ Timeout time.Duration }
	Secure  struct{}
	Send    struct{ Message *wire.Message }
	Hangup  struct{}
)

// Vote is the server's answer for a ring: whether the device's votes count there. While the server has not decided,
// Answered is false.
type Vote struct {
	Ring     api.RingID
	Answered bool
	Cast     bool
}

// Run starts the checks. A run that is still in progress is given up.
type Run struct {
	ID      int
	Timeout time.Duration
}

// Note is something that an administrator wants to know.
type Note struct {
	Warn bool
	Text string
}

func (Connect) output() {}
func (Secure) output()  {}
func (Send) output()    {}
func (Hangup) output()  {}
func (Vote) output()    {}
func (Run) output()     {}
func (Note) output()    {}

// phase says how far the connection has got.
type phase uint8

const (
	idle phase = iota
	dialing
	greeting // preinit is sent
	securing
	entering // init is sent
	checking // accepted; the first checks are running
	running
)

// Machine is the state. It belongs to one goroutine.
type Machine struct {
	cfg   Config
	phase phase
	seq   uint32 // last message
	due   struct {
		retry, handshake, echo, doubt time.Time // deadlines, zero for none
	}
	attempt int // number of failed connections since the last success
	echo    struct {
		seq     uint32
		waiting bool
		sent    time.Time
		ring    api.RingID // that the server knew by then
	}
	view View
	told struct { // the information that the server has about this node
		ring    api.RingID
		quorate bool
		members []api.NodeID
	}
	vote    wire.Vote // ACK, NACK, or Undecided
	server  server
	checks  checks
	problem string // the last problem that was logged
	status  Status
	out     []Output
}

// server is what the server has said about itself.
type server struct {
	keepActive, heuristics bool
	maxRequest             int
}

// New makes a machine that waits for its first view.
func New(cfg Config) *Machine { return &Machine{cfg: cfg} }

// Step takes one input and returns the outputs. They are valid until the next call.
func (m *Machine) Step(now time.Time, in Input) []Output {
	clear(m.out)
	m.out = m.out[:0]
	switch in := in.(type) {
	case Dialed:
		m.dialed(now, in)
	case Secured:
		m.secured(now, in)
	case Received:
		m.received(now, in.Message)
	case Broken:
		if m.phase != idle {
			m.disconnect(now, in.Why, soon)
		}
	case View:
		m.changed(now, in)
	case Ran:
		m.ran(now, in)
	case Reload:
		m.reload(now, in.Config)
	case Reconnect:
		if m.phase != idle {
			m.disconnect(now, "reconnecting", atOnce)
		}
		m.due.retry = now
	case Wake:
	}
	m.overdue(now)
	return m.out
}

// overdue does what is due because time has passed.
func (m *Machine) overdue(now time.Time) {
	passed := func(t time.Time) bool { return !t.IsZero() && !t.After(now) }
	switch {
	case m.phase == idle && passed(m.due.retry) && m.view.Ring.Seq != 0:
		m.connect(now)
	case passed(m.due.handshake):
		m.disconnect(now, "the server did not accept this node in time", soon)
	case passed(m.due.echo):
		m.sendEcho(now)
	}
	if passed(m.due.doubt) {
		m.due.doubt = time.Time{}
		m.note(true, "the quorum device has not decided for %v: its votes do not count", m.cfg.Timeout)
		m.decide(now, wire.NACK)
	}
	if m.phase == running && passed(m.checks.next) {
		m.check(regularCheck)
	}
}

// Deadline is when the machine has to be called with Wake; the zero time means never.
func (m *Machine) Deadline() time.Time {
	return deadline.Earliest(m.due.retry, m.due.handshake, m.due.echo, m.due.doubt, m.checks.next)
}

// echoEvery is the time between two echo requests, and answerWithin is how long an answer may take. So a node that has lost
// its connection to the server gives up its vote 1.25 heartbeat intervals after the last message that the server can have
// received from it. The server gives the vote to the others after 1.5 intervals.
func (c *Config) echoEvery() time.Duration    { return c.Heartbeat * 3 / 4 }
func (c *Config) answerWithin() time.Duration { return c.Heartbeat / 2 }

// sendEcho sends an echo request, to check that the server still answers. If an earlier request has not been answered, it
// gives up the connection.
func (m *Machine) sendEcho(now time.Time) {
	if m.echo.waiting {
		m.disconnect(now, "the server has stopped answering", atOnce)
		return
	}
	m.echo.seq++
	m.echo.waiting, m.echo.sent, m.echo.ring = true, now, m.told.ring
	m.due.echo = now.Add(m.cfg.answerWithin())
	m.out = append(m.out, Send{(&wire.Message{Type: wire.EchoRequest, Seq: m.echo.seq}).With(wire.OptSeq)})
}

// undecidedEcho is the time between two echo requests while the server has not decided. A watchdog is fed meanwhile
// only as long as the server answers.
const undecidedEcho = 500 * time.Millisecond

// hastenEcho brings the next echo request forward while the server has not decided.
func (m *Machine) hastenEcho(after time.Time) {
	if m.phase == running && m.vote == wire.Undecided && !m.echo.waiting {
		m.due.echo = deadline.Earliest(m.due.echo, after.Add(undecidedEcho))
	}
}

// send numbers a message and sends it.
func (m *Machine) send(msg *wire.Message) {
	m.seq++
	msg.Seq = m.seq
	m.out = append(m.out, Send{msg.With(wire.OptSeq)})
}
