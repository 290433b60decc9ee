package engine

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/frame"
)

// succession tells a restart of a peer from a second machine with its identity. Both appear as a higher incarnation,
// but only a restart ends the heartbeats of the incumbent.
type succession struct {
	// aliveUntil is when the incumbent has missed its heartbeats. It is zero once it has sent a leave message.
	aliveUntil time.Time
	boot       uint32 // of the incumbent
	formerBoot uint32 // of the incarnation that stays in the view until the incumbent has replaced it there
	// candidate is the higher incarnation that is waiting, and since is this node's stamp when it first heard it.
	candidate api.Incarnation
	since     uint64
	// duplicates ran at the same time as an incumbent. They are never admitted: they know nothing of the resources on
	// the incumbent's machine, so its loss must lead to a fence.
	duplicates []api.Incarnation
}

const (
	// maxDuplicates bounds the duplicates of one peer; the oldest is dropped first.
	maxDuplicates = 8
	// duplicateShownFor is how long a duplicate stays in the status after its last heartbeat.
	duplicateShownFor = time.Minute
)

// admitIncarnation reports whether the higher incarnation in a heartbeat replaces the known one.
func (e *Engine) admitIncarnation(now time.Time, p *peer, in *Packet) bool {
	s, b := &p.succession, in.Beat
	switch {
	case slices.Contains(s.duplicates, b.Incarnation):
		why := fmt.Sprintf("a second machine uses the name and address of %s: power off the clone", b.Name)
		e.noteRefusal(now, string(b.Name), in.From, why).expires = now.Add(duplicateShownFor)
		return false
	case b.Boot != 0 && b.Boot == s.boot: // a restart on the same machine
	case now.Before(s.aliveUntil):
		if s.candidate == 0 {
			s.candidate, s.since = b.Incarnation, e.stamp(now)
		}
		return false
	case b.Flags&frame.Duplicate != 0 && now.Sub(e.start) < e.cfg.Timing.Token:
		return false // this node has just started, and has yet to hear the incumbent
	}
	s.candidate = 0
	return true
}

// findBoot returns the boot ID of the incarnation with which a node is in the view.
func (e *Engine) findBoot(i int) uint32 {
	switch p := &e.peers[i]; {
	case e.cfg.Nodes[i].ID == e.cfg.Self:
		return e.cfg.Boot
	case p.incarnation == e.member.Incarnation(i):
		return p.succession.boot
	default:
		return p.succession.formerBoot
	}
}

// trackIncumbent takes a heartbeat of the admitted incarnation. An echo of a stamp from after the candidate's arrival
// proves that both are running. A delayed packet of a daemon that has since restarted cannot contain one.
func (e *Engine) trackIncumbent(now time.Time, s *succession, b *frame.Heartbeat) {
	s.boot = b.Boot
	// The detector begins to poll after 2.5 intervals, so a rebooted node answers as soon as it can be admitted.
	s.aliveUntil = now.Add(min(e.cfg.Timing.Interval*5/2, e.cfg.Timing.Token/2))
	if b.Flags&frame.Leaving != 0 {
		s.aliveUntil = time.Time{}
	}
	if s.candidate != 0 && b.ToIncarnation == e.cfg.Incarnation && b.EchoSent > s.since {
		s.duplicates = append(s.duplicates[max(0, len(s.duplicates)+1-maxDuplicates):], s.candidate)
		s.candidate = 0
	}
}

// detectOwnDuplicate finds that this node is the duplicate: a peer keeps echoing new heartbeats of another incarnation
// of it. A refusal would not do, because it may reach either machine. Until a peer admits this node, its view is
// stale and without quorum, and its links are disabled, so that raft does not vote under the member's name.
func (e *Engine) detectOwnDuplicate(l *link, b *frame.Heartbeat) {
	advanced := b.ToIncarnation == l.addressee && l.addresseeEcho != 0 && b.EchoSent > l.addresseeEcho
	l.addressee, l.addresseeEcho = b.ToIncarnation, b.EchoSent
	switch {
	case b.ToIncarnation == e.cfg.Incarnation && e.duplicate != "":
		e.duplicate = ""
	case e.checkpoint != nil: // a slow path still echoes the previous daemon of this machine
		return
	case b.ToIncarnation != e.cfg.Incarnation && advanced && !e.shared && e.duplicate == "":
		e.duplicate = fmt.Sprintf("%s hears another machine as %s: power off this clone, or restart its corosyncd "+
			"once the other machine is off", b.Name, e.name)
		e.note(true, e.duplicate)
	default:
		return
	}
	e.dirty, e.out = true, append(e.out, Routes{})
}
