package fence

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/effect"
	"github.com/holdfast-ha/holdfast/crmd/controller/internal/inflight"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// begin makes a request. During a backoff the action fails at once, so that nothing starts that waits for it.
func (m *Machine) begin(now time.Time, a *graph.Action) {
	action := cmp.Or(a.Meta("stonith_action"), "reboot")
	if until := m.members.StartsUntil(a.Node); action != "on" && now.Before(until) {
		m.backoffs[a.Node] = &backoff{until: until, reason: "it is back, and may still be starting"}
		m.out.Notef("fence-waits", a.Node, "%s is back, and will be fenced unless its crmd starts within %s",
			a.Node, until.Sub(now))
		m.out.Add(effect.Done{Action: a.ID})
		return
	}
	if action != "on" && m.awaitsConfirmation(a.Node) {
		m.backoffs[a.Node] = &backoff{until: now.Add(m.timeouts.MaxBackoff), reason: "its fence is not confirmed yet"}
		m.out.Add(effect.Done{Action: a.ID})
		return
	}
	if b := m.backoffs[a.Node]; b != nil && b.failures > 0 && now.Before(b.until) {
		m.out.Add(effect.Done{Action: a.ID})
		return
	}
	m.serial++
	r := &request{key: m.c.TransitionKey(a).String(), target: a.Node, action: action,
		digestsAll: a.Meta("digests_all"), digestsSecure: a.Meta("digests_secure")}
	r.wasAbsent, r.boot = m.c.Member(a.Node) == nil, m.c.FindBoot(a.Node)
	if why := m.explainNoUnfencing(a.Node); action == "on" && why != "" {
		m.backOff(now, r, api.FenceResult{Status: int(lrm.Error), Reason: why})
		m.out.Add(effect.Done{Action: a.ID})
		return
	}
	_, r.incarnation = m.c.Incarnation(a.Node)
	req := api.FenceRequest{ID: fmt.Sprintf("%s-%d-%d", m.c.UUID, m.c.Transition, m.serial), Target: a.Node,
		Action: action, Incarnation: r.incarnation, Timeout: m.plan.Graph.StonithTimeoutMs, Client: m.clientName(),
		Origin: m.c.Node, AllowSelf: len(m.members.Names()) <= 1, Reason: m.explain(r), Delay: m.delayMs(a)}
	req.HeadStart = req.Delay > 0
	asked := incident.FenceAsked{Target: a.Node, Action: action, Reason: req.Reason, Code: m.classify(r),
		Delay: time.Duration(req.Delay) * time.Millisecond}
	if action == "on" {
		req.Config = cib.VersionOf(m.c.Config).String()
	} else if boot := m.computeBootDelay(a.Node); boot > asked.Delay {
		req.Delay, asked.Delay, asked.IsBootDelay = boot.Milliseconds(), boot, true
	}
	m.requests[req.ID] = r
	m.out.Add(inflight.Track{Action: inflight.Action{Node: a.Node, Task: a.Task, Work: transition.WorkOf(a),
		Order: api.Order{Key: r.key}, ID: a.ID, Transition: m.c.Transition, Since: now}})
	text := fmt.Sprintf("%s of %s requested: %s", action, a.Node, req.Reason)
	if asked.Delay > 0 {
		text += " (after " + asked.DescribeDelay() + ")"
	}
	m.out.Warnf("fence-asked", a.Node, "%s", text)
	m.out.Record(asked)
	m.out.Add(Request{req})
}

// clientName is how the fencing history names this DC.
func (m *Machine) clientName() string { return api.FenceControllerClient + strconv.Itoa(int(m.c.ID)) }

// explainNoUnfencing says why a node must not get access to shared devices, "" if it may. A fence may have revoked that
// access. The other node relies on it, and both would write.
func (m *Machine) explainNoUnfencing(node string) string {
	if x := m.c.Member(node); x != nil && m.incarnations.IsFenced(*x) {
		return node + " has been fenced: it is not unfenced until its cluster stack has restarted"
	}
	if !m.c.View.TwoNode {
		return ""
	}
	for _, d := range m.c.View.Departed { // both of two nodes keep quorum in a partition
		if d.How == api.DepartureLost && m.incarnations.FenceOf(d.Name, d.Incarnation) == nil &&
			m.c.Member(d.Name) == nil {
			return d.Name + " was lost before " + node + " was unfenced, and may have fenced it: unfencing waits " +
				"until " + d.Name + " is fenced or back"
		}
	}
	return ""
}

func (m *Machine) explain(r *request) string {
	if r.action == "on" {
		return r.target + " must be unfenced before it can run resources"
	}
	if d := m.c.Departure(r.target); d != nil {
		if why := m.plan.Reasons[r.target]; why != "" && d.How == api.DepartureLeft {
			return r.target + " left the cluster, but " + why
		}
		return fmt.Sprintf("%s %s: %s", r.target, d.How, d.Reason)
	}
	if why := m.remotes.ExplainFailure(r.target); why != "" {
		return r.target + " lost: " + why
	}
	if x := m.members.Member(r.target); x != nil && x.Problem != "" {
		return x.DescribeDaemon() + " does not answer: " + x.Problem
	}
	if why := m.plan.Reasons[r.target]; why != "" {
		return "the scheduler requires fencing of " + r.target + ": " + why
	}
	return "the scheduler requires fencing of " + r.target
}

// classify says why a node is fenced that was not lost, "" if the plan does not say.
func (m *Machine) classify(r *request) api.EvidenceCode {
	switch {
	case r.action == "on":
		return api.CauseUnfencing
	case m.c.StatusOf(r.target).Attribute("terminate") != "":
		return api.CauseAsked
	case m.plan.Reasons[r.target] != "":
		return api.CauseFenceRequired
	}
	return ""
}

// delayMs is how long a fence waits. The scheduler gives priority-fencing-delay to the fence of the node that matters
// most, and to none if all matter the same.
func (m *Machine) delayMs(a *graph.Action) int64 {
	priority, _ := strconv.ParseInt(a.Meta("priority_fencing_delay"), 10, 64)
	if m.losesFenceRace() {
		return priority*1000 + m.c.View.TokenInterval + m.timeouts.RaceMargin.Milliseconds()
	}
	return priority * 1000
}

// side is one half of a partition.
type side struct {
	votes, load int
	lowest      api.NodeID
}

func (s *side) add(n api.ConfiguredNode, load int) {
	s.votes, s.load, s.lowest = s.votes+n.Votes, s.load+load, min(s.lowest, n.ID)
}

// losesFenceRace reports whether this partition lets the other go first. If the missing nodes may have as many votes,
// both sides fence each other. The one that runs more wins, or else the one with the lowest id.
//
// Each side sees only its own changes, so both could find that they win, or that they lose. Two nodes therefore agree
// on the winner in advance. Without an agreement, the load is that of the first attempt in this view.
func (m *Machine) losesFenceRace() bool {
	if m.raceLoad == nil || m.raceRing != m.c.View.Ring {
		m.raceRing, m.raceLoad = m.c.View.Ring, m.plan.Load
		if winner := m.c.FindRaceWinner(); winner != "" {
			m.raceLoad = map[string]int{winner: 1}
		}
	}
	ours, theirs := side{lowest: 1 << 16}, side{lowest: 1 << 16}
	for _, n := range m.c.View.Nodes {
		if d := m.c.Departure(n.Name); m.c.View.Has(n.ID) {
			ours.add(n, m.raceLoad[n.Name])
		} else if d != nil && d.How == api.DepartureLost && !m.incarnations.IsDown(*d) {
			theirs.add(n, m.raceLoad[n.Name])
		}
	}
	return theirs.votes >= ours.votes &&
		(theirs.load > ours.load || theirs.load == ours.load && theirs.lowest <= ours.lowest)
}
