// Package service answers the requests of Corosync's client libraries: cpg, quorum, votequorum, cmap and cfg.
package service

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/internal/vsync"
)

// Conn is the connection to a client. *qb.Conn implements it.
type Conn interface {
	Respond(response []byte)
	Notify(head, body []byte)
	PID() int32
	MarkEvents() (areRead func() bool)
	HoldEvents(isReleased func() bool)
	PauseMulticasts(paused bool)
	Close(reason error)
}

// Caller calls corosyncd's API. *ipc.Client implements it.
type Caller interface {
	Call(ctx context.Context, method, path string, in, out any) error
}

// Config connects a server to the rest of the daemon. The functions must not block.
type Config struct {
	Machine  vsync.Config
	Corosync Caller
	// Send transmits a message to another node's daemon.
	Send func(to api.NodeID, m vsync.Message)
	// Expel stops a member's daemon and has its node fenced.
	Expel func(id api.NodeID, reason string)
	// AccessKeys returns the cmap keys uidgid.config.* of the cluster file.
	AccessKeys func() []string
	Log        *slog.Logger
}

// Server has the state of all services. One mutex guards it, so that a message needs no handover between goroutines.
// Nothing blocks while it is held.
type Server struct {
	cfg  Config
	cmap keyStore

	mu       sync.Mutex
	unpaused sync.Cond // signals that multicasts are accepted again
	machine  *vsync.Machine
	view     *api.View
	// ring and quorate are what clients were told last.
	ring     vsync.Ring
	quorate  bool
	sessions []*Session
	stopped  bool
	scratch  message
}

// New returns a server without a ring.
func New(cfg Config) *Server {
	s := &Server{cfg: cfg, machine: vsync.New(cfg.Machine), view: &api.View{}, scratch: make(message, partialHeader)}
	s.unpaused.L = &s.mu
	return s
}

// route is a request of a service. Handlers get at least size bytes, and return the response or nil.
type route struct {
	size   int
	handle func(*Session, message) message
	// blocks is set for handlers that call corosyncd. They run without the server's mutex.
	blocks bool
}

// Name is a service, and the name of its socket.
type Name string

// The services.
const (
	CPG        Name = "cpg"
	Quorum     Name = "quorum"
	Votequorum Name = "votequorum"
	Cmap       Name = "cmap"
	Cfg        Name = "cfg"
)

// Names lists all services.
var Names = []Name{CPG, Quorum, Votequorum, Cmap, Cfg}

var routes = map[Name]map[uint32]route{
	CPG: cpgRoutes, Quorum: quorumRoutes, Votequorum: votequorumRoutes, Cmap: cmapRoutes, Cfg: cfgRoutes,
}

// Session is the state of one connection.
type Session struct {
	*Server
	ctx     context.Context
	service Name
	conn    Conn
	closed  bool

	member  membership
	tracker tracker
	keys    keyState
}

// Open adds a client.
func (s *Server) Open(ctx context.Context, service Name, conn Conn) *Session {
	s.mu.Lock()
	defer s.mu.Unlock()
	session := &Session{Server: s, ctx: ctx, service: service, conn: conn}
	s.sessions = append(s.sessions, session)
	return session
}

// Handle executes a request. The session keeps the slice.
func (s *Session) Handle(request []byte) {
	var r route
	if len(request) >= requestHeader {
		r = routes[s.service][message(request).u32(0)]
	}
	if r.handle == nil || len(request) < r.size {
		s.conn.Respond(newReply(0, errInvalidParam))
		return
	}
	if !r.blocks {
		s.mu.Lock()
		defer s.mu.Unlock()
	}
	if response := r.handle(s, request); response != nil {
		s.conn.Respond(response)
	}
}

// Close removes the client. A group member departs with PROCDOWN, and keeps its pid reserved until then.
func (s *Session) Close() {
	s.cmap.forget(s)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	s.depart(vsync.ProcessDown)
	s.removeClosedSessions()
}

func (s *Server) removeClosedSessions() {
	s.sessions = slices.DeleteFunc(s.sessions, func(c *Session) bool { return c.closed && c.member.state == outside })
}

// Stop releases the sessions that wait for flow control.
func (s *Server) Stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped = true
	s.unpaused.Broadcast()
}

// Step passes an input to the machine.
func (s *Server) Step(in vsync.Input) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.step(in)
}

// SetView adopts a view of corosyncd.
func (s *Server) SetView(v *api.View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.view
	s.view = v
	in := vsync.View{Seq: v.Ring.Seq, Quorate: v.Quorum.Quorate, Grace: time.Duration(v.Grace) * time.Millisecond}
	if !v.Stale {
		for _, m := range v.Members {
			in.Members = append(in.Members, m.ID)
		}
	}
	s.step(in)
	if v.Quorum.Expected != old.Quorum.Expected {
		s.announceExpectedVotes()
	}
}

func (s *Server) step(in vsync.Input) {
	for _, out := range s.machine.Step(time.Now(), in) {
		switch out := out.(type) {
		case vsync.Send:
			s.cfg.Send(out.To, out.Message)
		case vsync.Delivery:
			s.deliver(out.Operation)
		case vsync.GroupChange:
			s.announceGroup(out)
		case vsync.RingChange:
			s.ring, s.quorate = out.Ring, out.Quorate
			s.cfg.Log.Info("installed a ring", "ring", s.ringID(), "nodes", out.Ring.NodeIDs(), "left", out.Left,
				"joined", out.Joined, "quorate", out.Quorate)
			s.announceRing()
			s.announceQuorum(&out)
		case vsync.QuorumChange:
			s.quorate = out.Quorate
			s.announceQuorum(nil)
		case vsync.Evict:
			s.cfg.Expel(out.Node, "its cpgd does not answer, which blocks the process groups")
		}
	}
	if s.machine.CanMulticast() {
		s.unpaused.Broadcast()
	}
}

func (s *Server) ringID() api.RingID {
	return api.RingID{Rep: s.ring.ID.Coordinator.ID, Seq: s.ring.Seq}
}

func (s *Server) self() api.NodeID { return s.cfg.Machine.Self.ID }

// Deadline is when the machine needs a vsync.Tick.
func (s *Server) Deadline() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.machine.Deadline()
}

// Status returns the ring, the groups and the number of clients.
func (s *Server) Status() api.CPGStatus {
	s.mu.Lock()
	defer s.mu.Unlock()
	status := api.CPGStatus{Ring: s.ringID(), Nodes: s.ring.NodeIDs(), Quorate: s.quorate,
		Settled: s.machine.IsSettled(), Clients: len(s.sessions), Members: len(s.machine.Processes())}
	for _, id := range s.machine.SilentPeers(time.Now()) {
		status.Silent = append(status.Silent, s.view.Member(id).Name)
	}
	return status
}

// callTimeout bounds a call of corosyncd, because the libraries wait without a limit.
const callTimeout = 10 * time.Second

func (s *Server) call(ctx context.Context, method, path string, in, out any) result {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return resultOf(s.cfg.Corosync.Call(ctx, method, path, in, out))
}

// refuse returns the route of a request that is known but not served.
func refuse(responseID uint32) route {
	return route{handle: func(*Session, message) message { return newReply(responseID, errNotSupported) }}
}

// acknowledge returns the route of a request that needs no action.
func acknowledge(responseID uint32) route {
	return route{handle: func(*Session, message) message { return newReply(responseID, ok) }}
}

// localNode returns the route of a request for this node's id.
func localNode(responseID uint32) route {
	return route{handle: func(s *Session, _ message) message {
		return newMessage(responseID, 32).putNode(24, s.self())
	}}
}
