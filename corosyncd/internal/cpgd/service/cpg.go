package service

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/corosyncd/internal/vsync"
)

var cpgRoutes = map[uint32]route{
	0:  {size: 164, handle: (*Session).join},
	1:  {size: 156, handle: (*Session).leave},
	2:  {size: 40, handle: (*Session).multicast},
	3:  {size: 152, handle: (*Session).listMembers},
	4:  localNode(7),
	5:  {size: 156, handle: (*Session).startGroupIteration},
	6:  {size: 24, handle: (*Session).nextGroupMember},
	7:  {size: 24, handle: (*Session).endGroupIteration},
	8:  {handle: (*Session).finalize},
	9:  refuse(0), // zero copy: root would open and unlink a file that the client names
	10: refuse(0),
	11: refuse(2),
	12: {size: 56, handle: (*Session).multicastPart},
}

const (
	maxGroupName = 128
	// maxMembers is the room that libcpg has for each list of an event. It does not check the counts.
	maxMembers = 128
	// maxPayload is the size above which libcpg fragments a message.
	maxPayload  = 1047552
	addressSize = 24

	deliverHeader = 184
	partialHeader = 200

	eventConfchg        = 4
	eventDeliver        = 5
	eventRing           = 13
	eventPartialDeliver = 17

	flagInitialRing = 1

	firstPart, lastPart = 1, 3

	iterateNames, iterateGroup, iterateAll = 1, 2, 3
)

type memberState uint8

const (
	outside memberState = iota
	joining
	joined
	leaving
)

// membership is the state of a cpg connection.
type membership struct {
	state     memberState
	process   vsync.Process
	listens   bool // from the delivery of its join to that of its departure
	wantsRing bool
	finalized bool
	// missing is the number of bytes that the fragmented message in progress lacks. A group change interrupts it.
	missing    uint32
	iterations handles[[]vsync.Process]
}

// group reads the name with which requests begin.
func (m message) group() (vsync.Group, bool) {
	length := m.u32(16)
	if length > maxGroupName {
		return "", false
	}
	return vsync.Group(m[24 : 24+length]), true
}

func (m message) putGroup(g vsync.Group) message {
	copy(m[32:], g)
	return m.putCount(24, len(g))
}

func (m message) putAddresses(at int, list []vsync.Process, reason vsync.Kind) message {
	for i, p := range list {
		m[at+i*addressSize:].putNode(0, p.Node).put32(8, p.PID).put32(16, uint32(reason))
	}
	return m
}

func (s *Session) join(request message) message {
	group, valid := request.group()
	if !valid {
		return newReply(0, errNameTooLong)
	}
	process := vsync.Process{Group: group, Node: s.self(), PID: request.u32(152)}
	r := s.checkJoin(process)
	if r == ok {
		m := &s.member
		m.state, m.process, m.wantsRing = joining, process, request.u32(160)&flagInitialRing != 0
		s.step(vsync.Operation{Kind: vsync.Join, Process: process})
	}
	return newReply(0, r)
}

func (s *Session) checkJoin(process vsync.Process) result {
	switch m := &s.member; {
	case m.state == leaving && m.process.Group != process.Group:
		return errBusy
	case m.state != outside:
		return errExist
	}
	members := len(s.machine.Members(process.Group))
	for _, other := range s.sessions {
		switch m := &other.member; {
		case m.state == leaving && m.process == process:
			return errTryAgain
		case m.state != outside && m.process == process:
			return errExist
		case m.state == joining && m.process.Group == process.Group:
			members++
		}
	}
	if members >= maxMembers {
		return errNoSpace
	}
	return ok
}

func (s *Session) leave(message) message {
	switch s.member.state {
	case joining:
		return newReply(1, errBusy)
	case joined:
		s.depart(vsync.Leave)
		return newReply(1, ok)
	}
	return newReply(1, errNotExist)
}

func (s *Session) canSend() bool { return s.member.state == joining || s.member.state == joined }

func (s *Session) depart(reason vsync.Kind) {
	if s.canSend() {
		s.member.state = leaving
		s.step(vsync.Operation{Kind: reason, Process: s.member.process})
	}
}

func (s *Session) finalize(message) message {
	s.member.finalized = true
	return newReply(12, ok)
}

// awaitWindow blocks the connection during a flush, or while too many messages are in flight. The client gets
// CS_ERR_TRY_AGAIN meanwhile.
func (s *Session) awaitWindow() {
	if s.machine.CanMulticast() {
		return
	}
	s.conn.PauseMulticasts(true)
	for !s.machine.CanMulticast() && !s.stopped {
		s.unpaused.Wait()
	}
	s.conn.PauseMulticasts(false)
}

// payload returns the data of a multicast, if the request has as much as it claims.
func (m message) payload(lengthAt, dataAt int) ([]byte, bool) {
	length := m.u32(lengthAt)
	if length > maxPayload || int(length) > len(m)-dataAt {
		return nil, false
	}
	return m[dataAt : dataAt+int(length)], true
}

func (s *Session) multicast(request message) message {
	data, valid := request.payload(32, 40)
	switch {
	case !valid: // there is no response to report it in, and dropping it would leave a gap in the sender's order
		s.conn.Close(fmt.Errorf("invalid multicast: %d bytes in a request of %d", request.u32(32), len(request)))
	case s.canSend():
		s.awaitWindow()
		s.step(vsync.Operation{Process: s.member.process, Data: data})
	}
	return nil
}

func (s *Session) multicastPart(request message) message {
	const responseID = 18
	data, valid := request.payload(40, 56)
	total, part := request.u32(32), request.u32(48)
	if !valid || part < firstPart || part > lastPart {
		return newReply(responseID, errInvalidParam)
	}
	if !s.canSend() {
		return newReply(responseID, errNotExist)
	}
	s.awaitWindow()
	m := &s.member
	if part == firstPart {
		m.missing = total
	}
	switch {
	case m.missing == 0:
		return newReply(responseID, errInterrupt)
	case uint32(len(data)) > m.missing: // it would overflow the receivers' buffers
		return newReply(responseID, errInvalidParam)
	}
	if m.missing -= uint32(len(data)); part == lastPart {
		m.missing = 0
	}
	s.step(vsync.Operation{Process: m.process, Part: uint8(part), Total: total, Data: data})
	return newReply(responseID, ok)
}

func (s *Session) listMembers(request message) message {
	group, valid := request.group()
	members := s.machine.Members(group)
	response := newMessage(3, 9248)
	switch {
	case !valid:
		return response.withResult(errNameTooLong)
	case len(members) > maxMembers:
		return response.withResult(errNoSpace)
	}
	return response.putCount(24, len(members)).putAddresses(32, members, 0)
}

func (s *Session) startGroupIteration(request message) message {
	const responseID = 9
	snapshot := slices.Clone(s.machine.Processes())
	switch group, valid := request.group(); {
	case request.u32(152) == iterateNames:
		for i, p := range snapshot {
			snapshot[i] = vsync.Process{Group: p.Group}
		}
		snapshot = slices.Compact(snapshot)
	case request.u32(152) == iterateGroup && valid:
		snapshot = slices.Clone(s.machine.Members(group))
	case request.u32(152) != iterateAll:
		return newMessage(responseID, 32).withResult(errInvalidParam)
	}
	return s.member.iterations.add(responseID, snapshot)
}

func (s *Session) nextGroupMember(request message) message {
	p, r := nextItem(&s.member.iterations, request.u64(16))
	return newMessage(10, 168).withResult(r).putGroup(p.Group).putNode(160, p.Node).put32(164, p.PID)
}

func (s *Session) endGroupIteration(request message) message {
	return newReply(11, s.member.iterations.remove(request.u64(16)))
}

func (s *Session) notifyMember(head, body []byte) {
	if !s.member.finalized {
		s.conn.Notify(head, body)
	}
}

func (s *Server) deliver(op vsync.Operation) {
	head, p := s.scratch, op.Process
	clear(head)
	if op.Part == 0 {
		head = head[:deliverHeader].put32(0, eventDeliver).putCount(160, len(op.Data))
		head.putNode(168, p.Node).put32(176, p.PID)
	} else {
		head.put32(0, eventPartialDeliver).put32(160, op.Total).putCount(168, len(op.Data))
		head.putNode(176, p.Node).put32(184, p.PID).put32(192, uint32(op.Part))
	}
	head.putCount(8, len(head)+len(op.Data)).withResult(ok).putGroup(p.Group)
	for _, c := range s.sessions {
		if c.member.listens && c.member.process.Group == p.Group {
			c.notifyMember(head, op.Data)
		}
	}
}

func encodeGroupChange(c vsync.GroupChange) message {
	const lists = 184
	countAt := 176
	if c.Reason == vsync.Join || c.Reason == vsync.NodeUp {
		countAt = 168
	}
	event := newMessage(eventConfchg, lists+(len(c.Members)+len(c.Changed))*addressSize).putGroup(c.Group)
	event.putCount(160, len(c.Members)).putAddresses(lists, c.Members, 0)
	return event.putCount(countAt, len(c.Changed)).putAddresses(lists+len(c.Members)*addressSize, c.Changed, c.Reason)
}

func (s *Server) announceGroup(change vsync.GroupChange) {
	event := encodeGroupChange(change)
	for _, c := range s.sessions {
		m := &c.member
		isOwn := m.state != outside && slices.Contains(change.Changed, m.process)
		if isOwn && change.Reason == vsync.Join {
			m.listens, m.state = true, max(m.state, joined)
		}
		if !m.listens || m.process.Group != change.Group {
			continue
		}
		if max(len(change.Members), len(change.Changed)) > maxMembers { // after a merge, or concurrent joins
			c.conn.Close(fmt.Errorf("the group %q exceeds libcpg's %d members", change.Group, maxMembers))
		}
		m.missing = 0
		c.notifyMember(event, nil)
		if m.wantsRing {
			m.wantsRing = false
			c.notifyMember(s.encodeRing(), nil)
		}
		if isOwn && change.Reason != vsync.Join {
			m.listens, m.state = false, outside
		}
	}
	s.removeClosedSessions()
}

func (s *Server) encodeRing() message {
	nodes := s.ring.NodeIDs()
	return newMessage(eventRing, 48+4*len(nodes)).putRing(24, s.ringID()).putCount(40, len(nodes)).putNodes(44, nodes)
}

func (s *Server) announceRing() {
	event := s.encodeRing()
	for _, c := range s.sessions {
		if c.service == CPG {
			c.notifyMember(event, nil)
		}
	}
}
