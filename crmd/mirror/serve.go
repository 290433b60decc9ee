package mirror

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/ipc"
	"github.com/holdfast-ha/holdfast/internal/mesh"
	"github.com/holdfast-ha/holdfast/internal/wakeup"
)

// The DC says something every mirrorEvery at least. A follower waits for mirrorPatience times as long.
const (
	mirrorEvery    = time.Second
	mirrorPatience = 4
)

// Server sends the status section of a DC to its followers.
type Server struct {
	Now func() State
	// Gone is told when the connection of a follower ends, which is the first sign that its crmd has ended.
	Gone func(node, session, reason string)

	mu   sync.Mutex
	sent map[string]*cibxml.Element // to each follower, last
	// last is the latest step. Most followers need the same one.
	last struct {
		sync.Mutex
		from, to *cibxml.Element
		step     api.Mirror
	}
}

// ServeHTTP serves one follower until this node no longer leads.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	node, session := mesh.Peer(r.Context()), r.URL.Query().Get("session")
	stream := ipc.NewStream(w)
	var sent *cibxml.Element
	version, log, tickets := cib.Version{}, api.LogPosition{}, int64(0)
	defer s.forget(node)
	tick := wakeup.NewTicker(mirrorEvery)
	defer tick.Stop()
	var pacer pacer
	for {
		now, began, pause := s.Now(), time.Now(), time.Duration(0)
		if !now.Leads {
			return
		}
		if status := now.Doc.Child("status"); status != nil {
			v := cib.VersionOf(now.Doc)
			if sent != status || v != version || log != now.Log || tickets != now.Tickets {
				m := s.shareStep(sent, status)
				m.NumUpdates, m.Version, m.Acting, m.Log = v.NumUpdates, v.String(), now.Acting, now.Log
				m.Tickets = now.Tickets
				if err := stream.Send(m); err != nil {
					s.Gone(node, session, err.Error())
					return
				}
				pause = max(pacer.next(began, time.Now()), s.fanOutPause())
			}
			sent, version, log, tickets = status, v, now.Log, now.Tickets
			s.note(node, status)
		}
		time.Sleep(pause)
		select {
		case <-now.Next:
		case <-tick.C:
			if err := stream.Alive(); err != nil {
				s.Gone(node, session, err.Error())
				return
			}
		case <-r.Context().Done():
			s.Gone(node, session, "its connection closed")
			return
		}
	}
}

// Each update costs both nodes a pass over the status section. So in a burst, updates are spaced and carry many changes
// each: after more than freeTime of work within a second, the pause is costFactor times the work, up to maxPause.
const (
	freeTime   = 10 * time.Millisecond
	costFactor = 30
	maxPause   = 100 * time.Millisecond
)

// pacer spaces the updates of one follower.
type pacer struct {
	windowEnd time.Time
	spent     time.Duration
}

// next returns the pause after an update.
func (p *pacer) next(began, ended time.Time) time.Duration {
	if began.After(p.windowEnd) {
		p.windowEnd, p.spent = began.Add(time.Second), 0
	}
	before := p.spent
	if p.spent += ended.Sub(began); before <= freeTime {
		return 0
	}
	return min(costFactor*ended.Sub(began), maxPause)
}

// Every update wakes every follower. So beyond freeFollowers, each of them adds followerPause to the time between two.
const (
	freeFollowers = 6
	followerPause = 8 * time.Millisecond
)

// fanOutPause returns the pause after an update. It ends at the same time for all followers.
func (s *Server) fanOutPause() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.sent) <= freeFollowers {
		return 0
	}
	return wakeup.Until(min(time.Duration(len(s.sent)-freeFollowers)*followerPause, mirrorEvery))
}

func (s *Server) shareStep(sent, status *cibxml.Element) api.Mirror {
	s.last.Lock()
	defer s.last.Unlock()
	if s.last.from != sent || s.last.to != status {
		s.last.from, s.last.to, s.last.step = sent, status, step(sent, status)
	}
	return s.last.step
}

// step leads from the section that was sent to the present one.
func step(sent, status *cibxml.Element) api.Mirror {
	m := api.Mirror{Every: mirrorEvery.Milliseconds()}
	switch {
	case sent == nil:
		m.Full = status.Compact()
	case sent != status:
		if p := cib.Diff(cibxml.New("cib").Append(sent), cibxml.New("cib").Append(status), cib.DiffOptions{AttributeOrder: true, NoVersions: true}); p != nil {
			m.Patch = p.XML().Compact()
		}
	}
	return m
}

func (s *Server) note(node string, status *cibxml.Element) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sent == nil {
		s.sent = make(map[string]*cibxml.Element)
	}
	s.sent[node] = status
}

func (s *Server) forget(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sent, node)
}

// Expect tells Gone of a member that has been enlisted and does not follow. Another DC may have enlisted it before it has connected, so that
// no connection ends.
func (s *Server) Expect(ctx context.Context, node, session string) {
	select {
	case <-time.After(mirrorPatience * mirrorEvery):
	case <-ctx.Done():
		return
	}
	s.mu.Lock()
	_, follows := s.sent[node]
	s.mu.Unlock()
	if !follows {
		s.Gone(node, session, "it is not subscribed to status updates")
	}
}

// All reports whether every follower has this status section.
func (s *Server) All(status *cibxml.Element) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, sent := range s.sent {
		if sent != status {
			return false
		}
	}
	return true
}

// HasSent reports whether a node is subscribed, and was sent this status section.
func (s *Server) HasSent(node string, status *cibxml.Element) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	sent, isSubscribed := s.sent[node]
	return isSubscribed && sent == status
}
