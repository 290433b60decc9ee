package engine

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/detector"
	"github.com/holdfast-ha/holdfast/corosyncd/frame"
	"github.com/holdfast-ha/holdfast/internal/ring"
)

// Down is fenced's evidence about a suspect. It is ignored if the node has been heard since.
type Down struct{ api.DownNode }

// LimitGrace is the longest grace period that is safe with this node's watchdog.
type LimitGrace struct{ api.GraceLimit }

func (Down) input()       {}
func (LimitGrace) input() {}

// suspicion is the state of the grace period.
type suspicion struct {
	limit api.GraceLimit
	grace time.Duration // in force
	// pauses are those that have ended since the last time that no member was suspect.
	pauses []api.Pause
}

// evidence is why a peer is believed to be down. Its next heartbeat clears it.
type evidence struct {
	text string
	code api.EvidenceCode
	// isOwn evidence is passed on in heartbeats. That of other nodes is not, so it ends with its source.
	isOwn bool
}

// acceptedGrace is the longest grace period that this node accepts.
func (e *Engine) acceptedGrace() time.Duration {
	if limit := e.suspicion.limit; limit.IsSet {
		return min(e.cfg.Timing.Grace, time.Duration(limit.Grace)*time.Millisecond)
	}
	return e.cfg.Timing.Grace
}

// agreeOnGrace puts the shortest grace period of all members in force. An isolated node must give up its quorum when
// the others take over, also while their files or versions differ.
func (e *Engine) agreeOnGrace(now time.Time) {
	grace := e.acceptedGrace()
	if e.checkpoint != nil {
		grace = min(grace, e.checkpoint.Grace)
	}
	for i := range e.member.View().All() {
		if i != e.self {
			grace = min(grace, e.peers[i].grace)
		}
	}
	e.dirty = e.dirty || grace != e.suspicion.grace
	e.suspicion.grace = grace
	e.detector.SetGrace(now, grace)
}

// noteSuspect starts the suspicion of a peer, before it is marked as asked.
func (e *Engine) noteSuspect(i int) {
	if e.suspicion.grace == 0 || !e.member.View().Has(i) {
		return
	}
	isEarlier := func(s api.Suspect) bool { return e.peers[e.member.Index(s.ID)].asking }
	if !slices.ContainsFunc(e.listSuspects(), isEarlier) {
		e.suspicion.pauses = nil
	}
	e.dirty = true
}

// noteResumed ends the suspicion of a peer that is heard again.
func (e *Engine) noteResumed(now time.Time, o detector.Resumed) {
	if e.suspicion.grace == 0 || !e.member.View().Has(e.member.Index(o.Peer)) {
		return
	}
	e.dirty = true
	if o.For < e.cfg.Timing.Token {
		return
	}
	pause := api.Pause{ID: o.Peer, Name: e.nodeName(o.Peer), Ended: now.UnixMilli(), For: o.For.Milliseconds(),
		Margin: max(0, o.Limit-o.For).Milliseconds()}
	isSameNode := func(p api.Pause) bool { return p.ID == pause.ID }
	e.suspicion.pauses = append(slices.DeleteFunc(slices.Clone(e.suspicion.pauses), isSameNode), pause)
	e.note(true, fmt.Sprintf("%s is back after %d ms of silence, %d ms before it would have been lost",
		pause.Name, pause.For, pause.Margin))
}

func (e *Engine) listSuspects() (list []api.Suspect) {
	if e.suspicion.grace == 0 {
		return nil
	}
	for i := range e.member.View().All() {
		if n := &e.cfg.Nodes[i]; e.detector.IsSuspect(n.ID) {
			list = append(list, api.Suspect{ID: n.ID, Name: n.Name, LastHeard: e.detector.LastHeard(n.ID).UnixMilli()})
		}
	}
	return list
}

func (e *Engine) takeDown(now time.Time, in Down) {
	if slices.Contains(e.listSuspects(), in.Suspect) {
		e.takeEvidence(now, e.member.Index(in.ID), evidence{in.Reason, api.LossReportedDown, true})
	}
}

func (e *Engine) takeEvidence(now time.Time, i int, x evidence) {
	p := &e.peers[i]
	p.evidence = x
	e.detectorSaid(now, e.detector.Step(now, detector.Down{Peer: e.cfg.Nodes[i].ID, Incarnation: p.incarnation}))
}

// endGrace denies a fenced incarnation the grace period. It may still be heard, if only its disks were taken away.
func (e *Engine) endGrace(now time.Time, id api.NodeID, incarnation api.Incarnation) {
	if !e.detector.Silent(id) {
		e.detectorSaid(now, e.detector.Step(now, detector.Down{Peer: id, Incarnation: incarnation, IsFinal: true}))
	}
}

// learnEvidence takes the evidence in a member's heartbeat, so that all members report the same reason.
func (e *Engine) learnEvidence(now time.Time, from int, b *frame.Heartbeat) {
	if e.suspicion.grace == 0 || !e.member.View().Has(from) {
		return
	}
	for k := range b.Table {
		switch entry := &b.Table[k]; {
		case entry.Mark == frame.MarkFenced:
			e.endGrace(now, entry.ID, entry.Incarnation)
		case entry.Flags&frame.Down != 0:
			if i := e.member.Index(entry.ID); i >= 0 && i != e.self && e.peers[i].evidence.text == "" {
				text := e.cfg.Nodes[from].Name + " has evidence that it is down"
				e.takeEvidence(now, i, evidence{text: text, code: api.LossReportedDown})
			}
		}
	}
}

// fewSuspects is the most suspects that are polled from the start.
const fewSuspects = 6

// poll sends a suspect an extra heartbeat, and has its machine probed. Both can add to an overload, so they may wait
// until half of the suspect's time is over: heartbeats if many nodes are suspect, which a few lost packets do not
// explain, and probes also in a large cluster, where fenced usually has evidence before then.
func (e *Engine) poll(now time.Time, i int) {
	suspects := 0
	for j := range e.peers {
		if e.peers[j].asking && e.detector.IsSuspect(e.cfg.Nodes[j].ID) {
			suspects++
		}
	}
	isOverdue := now.Sub(e.detector.LastHeard(e.cfg.Nodes[i].ID)) >= (e.cfg.Timing.Token+e.suspicion.grace)/2
	if isOverdue || suspects <= fewSuspects {
		e.out = append(e.out, e.peers[i].beat)
	}
	if isOverdue || !ring.IsSparse(len(e.peers)) {
		e.out = append(e.out, Knock{Peer: i})
	}
}
