package service

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/internal/vsync"
)

var quorumRoutes = map[uint32]route{
	0: {handle: (*Session).getQuorate},
	1: {size: 20, handle: (*Session).trackQuorum},
	2: {handle: (*Session).untrackQuorum},
	3: {handle: (*Session).openModel0},
	4: {size: 20, handle: (*Session).openModel},
}

const (
	trackCurrent     = 1
	trackChanges     = 2
	trackChangesOnly = 4

	quorumTypeSet = 1 // there is a quorum provider

	eventVerdictModel0 = 3
	eventVerdictModel1 = 6
	eventNodeList      = 7
)

// tracker is the state of a quorum or votequorum connection.
type tracker struct {
	subscribed bool
	model      uint32
	context    uint64
}

func (m message) putRing(at int, ring api.RingID) message {
	return m.putNode(at, ring.Rep).put64(at+8, ring.Seq)
}

func (s *Session) getQuorate(message) message { return newMessage(0, 32).putFlag(24, s.quorate) }

func (s *Session) openModel0(message) message {
	s.tracker.model = 0
	return newMessage(4, 32).put32(24, quorumTypeSet)
}

func (s *Session) openModel(request message) message {
	response := newMessage(5, 32).put32(24, quorumTypeSet)
	if request.u32(16) > 1 {
		return response.withResult(errInvalidParam)
	}
	s.tracker.model = request.u32(16)
	return response
}

func (s *Session) trackQuorum(request message) message { return newReply(1, s.track(request.u32(16))) }

func (s *Session) track(flags uint32) result {
	if flags&(trackCurrent|trackChanges) != 0 {
		s.notifyTracker(&vsync.RingChange{})
	}
	if flags&(trackChanges|trackChangesOnly) != 0 {
		if s.tracker.subscribed {
			return errExist
		}
		s.tracker.subscribed = true
	}
	return ok
}

func (s *Session) untrackQuorum(message) message {
	s.tracker.subscribed = false
	return newReply(2, ok)
}

// announceQuorum sends the verdict to all subscribers. After a ring change, the node list comes first.
func (s *Server) announceQuorum(change *vsync.RingChange) {
	for _, c := range s.sessions {
		if !c.tracker.subscribed {
			continue
		}
		if change != nil && len(change.Left) > 0 {
			c.holdBehindGroupEvents()
		}
		c.notifyTracker(change)
	}
}

// maxQuorumDelay bounds holdBehindGroupEvents, because a client may wait for the verdict without reading its groups.
const maxQuorumDelay = 5 * time.Second

// holdBehindGroupEvents delays the next quorum events until the same process has read its groups' events.
//
// dlm_controld closes the kernel's connection to a lost node on the quorum event, and stops a lockspace on the group
// change. The kernel loses a lock request that comes in between, and the file system then hangs forever.
func (s *Session) holdBehindGroupEvents() {
	var unread []func() bool
	for _, c := range s.sessions {
		if c.member.listens && c.conn.PID() == s.conn.PID() {
			unread = append(unread, c.conn.MarkEvents())
		}
	}
	deadline := time.Now().Add(maxQuorumDelay)
	s.conn.HoldEvents(func() bool {
		unread = slices.DeleteFunc(unread, func(areRead func() bool) bool { return areRead() })
		return len(unread) == 0 || !time.Now().Before(deadline)
	})
}

func (s *Session) notifyTracker(change *vsync.RingChange) {
	nodes := s.ring.NodeIDs()
	switch {
	case s.service == Votequorum:
		s.notifyVotes(change != nil)
	case s.tracker.model == 0:
		verdict := newMessage(eventVerdictModel0, 48+4*len(nodes)).putFlag(24, s.quorate).put64(32, s.ring.Seq)
		s.conn.Notify(verdict.putCount(40, len(nodes)).putNodes(44, nodes), nil)
	default:
		if change != nil {
			list := newMessage(eventNodeList, 64+4*(len(nodes)+len(change.Joined)+len(change.Left)))
			list.putRing(24, s.ringID())
			list.putCount(40, len(nodes)).putCount(48, len(change.Joined)).putCount(56, len(change.Left))
			s.conn.Notify(list.putNodes(60, nodes, change.Joined, change.Left), nil)
		}
		verdict := newMessage(eventVerdictModel1, 56+4*len(nodes)).putFlag(24, s.quorate).putRing(32, s.ringID())
		s.conn.Notify(verdict.putCount(48, len(nodes)).putNodes(52, nodes), nil)
	}
}
