package controller

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/crmd/status"
	"github.com/holdfast-ha/holdfast/crmd/transition"
	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/sched/graph"
)

// fencing is what the DC knows about its fencing requests.
type fencing struct {
	byID map[string]*shot
	// failures has, for each target, the number of failed attempts and the time before which none is made again.
	failures map[string]*failure
	// proven has, for each node, the incarnation that has certainly ended.
	proven map[string]api.Incarnation
	serial int
	// recovery is the time from which raft may be started anew (again).
	recovery time.Time
}

// shot is a request to fenced that has not been answered yet.
type shot struct {
	key         string // of the request's flight
	target      string
	action      string
	incarnation api.Incarnation // the one that is to end, or that is to get access to the resources again
	// all and secure are the digests of the devices with which an "on" request unfences the node.
	all, secure string
}

type failure struct {
	count int // 0 when the node only gets time to start
	next  time.Time
	why   string
}

func newFencing() fencing {
	return fencing{byID: make(map[string]*shot), failures: make(map[string]*failure), proven: make(map[string]api.Incarnation)}
}

// retryAt is the time at which a failed fencing is tried again.
func (f *fencing) retryAt() time.Time {
	var next time.Time
	for _, x := range f.failures {
		next = deadline.Earliest(next, x.next)
	}
	return next
}

func (f *fencing) due(now time.Time) bool {
	at := f.retryAt()
	return !at.IsZero() && !now.Before(at)
}

// waiting reports whether a failed fencing waits for its next attempt.
func (f *fencing) waiting() bool { return len(f.failures) > 0 }

// forgetCleared forgets the failures for targets that the new plan does not fence any more.
func (f *fencing) forgetCleared(g *graph.Graph) {
	for target := range f.failures {
		if !slices.ContainsFunc(g.Synapses, func(s *graph.Synapse) bool { return s.Action.Task == graph.TaskFence && s.Action.Node == target }) {
			delete(f.failures, target)
		}
	}
}

// overtaken reports whether the node has started a new incarnation since the request was made.
func (m *Machine) overtaken(s *shot) bool {
	_, incarnation := m.incarnation(s.target)
	return incarnation != 0 && incarnation != s.incarnation
}

// shotOf returns the fencing request that belongs to a flight.
func (f *fencing) shotOf(key string) *shot {
	for _, s := range f.byID {
		if s.key == key {
			return s
		}
	}
	return nil
}

// starting applies to a node that was lost and is back without proof that its last incarnation has ended. It returns until
// when the node's crmd may take to start. Until crmd has reported what runs there, the scheduler wants the node fenced.
func (m *Machine) starting(name string) time.Time {
	if x := m.members[name]; x != nil && x.state == enlisting && !x.seen && !m.ended(x.Member) && m.back(name) {
		return x.since.Add(m.cfg.Times.CRMGrace)
	}
	return time.Time{}
}

// startFence asks fenced to fence a target. If the last attempt failed and the time for the next one has not come, the
// action fails at once. Then nothing starts that waits for it.
func (m *Machine) startFence(now time.Time, a *graph.Action) {
	f := &m.fencing
	action := a.Meta("stonith_action")
	if action == "" {
		action = "reboot"
	}
	if until := m.starting(a.Node); action != "on" && now.Before(until) {
		f.failures[a.Node] = &failure{next: until, why: "it is back, and may still be starting"}
		m.note("fence-waits", a.Node, fmt.Sprintf("%s is back, and will be fenced unless its crmd starts within %s",
			a.Node, until.Sub(now)))
		m.done(now, a.ID, false)
		return
	}
	if x := f.failures[a.Node]; x != nil && x.count > 0 && now.Before(x.next) {
		m.done(now, a.ID, false)
		return
	}
	f.serial++
	if why := m.withheld(a.Node); action == "on" && why != "" {
		m.fenceFailed(now, &shot{target: a.Node, action: action}, api.FenceResult{Status: int(lrm.Error), Reason: why})
		m.done(now, a.ID, false)
		return
	}
	req := api.FenceRequest{
		ID: fmt.Sprintf("%s-%d-%d", m.cfg.UUID, m.plan.number, f.serial), Target: a.Node, Action: action,
		Timeout: m.plan.graph.StonithTimeoutMs, Client: m.client(), Origin: m.cfg.Node,
		AllowSelf: len(m.members) <= 1, Reason: m.fenceReason(a.Node, action),
	}
	if action == "on" {
		req.Config = cib.VersionOf(m.config).String()
	}
	_, req.Incarnation = m.incarnation(a.Node)
	req.Delay = m.fenceDelay(a)
	req.HeadStart = req.Delay > 0
	key := m.transitionKey(a).String()
	f.byID[req.ID] = &shot{key: key, target: a.Node, action: action, incarnation: req.Incarnation, all: a.Meta("digests_all"), secure: a.Meta("digests_secure")}
	m.flights[key] = &flight{node: a.Node, task: a.Task, work: transition.WorkOf(a), action: a.ID, number: m.plan.number}
	text := fmt.Sprintf("%s of %s requested: %s", action, a.Node, req.Reason)
	if req.Delay > 0 {
		text += fmt.Sprintf(" (after a fence-race delay of %d ms)", req.Delay)
	}
	m.warn("fence-asked", a.Node, text)
	m.happened(incident.FenceAsked{Target: a.Node, Action: action, Reason: req.Reason, Delay: time.Duration(req.Delay) * time.Millisecond,
		Code: m.fenceCause(a.Node, action)})
	m.emit(Fence{req})
}

// client is how the fencing history names the one who asks for this DC's fences.
func (m *Machine) client() string { return "pacemaker-controld." + strconv.Itoa(int(m.cfg.ID)) }

// withheld says why a node may not get access to the devices that resources use; "" means that it may. A fence may have
// taken this access away. The other node relies on that fence, and both would write if the access were given back.
func (m *Machine) withheld(node string) string {
	if x := m.memberNamed(node); x != nil && m.ended(*x) {
		return node + " has been fenced: it is not unfenced until its cluster stack has restarted"
	}
	if !m.view.TwoNode {
		return ""
	}
	// In a cluster of two nodes, both have quorum after a cut, and the other one may have fenced this one.
	for _, d := range m.view.Departed {
		if d.How == api.DepartureLost && m.endings.of(d.Name, d.Incarnation) == nil && m.memberNamed(d.Name) == nil {
			return d.Name + " was lost before " + node + " was unfenced, and may have fenced it: unfencing waits " +
				"until " + d.Name + " is fenced or back"
		}
	}
	return ""
}

func (m *Machine) fenceReason(node, action string) string {
	if action == "on" {
		return node + " must be unfenced before it can run resources"
	}
	for _, d := range m.view.Departed {
		if d.Name == node {
			return fmt.Sprintf("%s %s: %s", node, d.How, d.Reason)
		}
	}
	if x := m.members[node]; x != nil && x.why != "" {
		return "crmd on " + node + " does not answer: " + x.why
	}
	if why := m.plan.fenceReasons[node]; why != "" {
		return "the scheduler requires fencing of " + node + ": " + why
	}
	return "the scheduler requires fencing of " + node
}

// fenceDelay is how long a fence waits before it begins. When the missing nodes may have as many votes as the present ones
// (a cut two-node cluster, an even split), both sides fence each other. The side that runs less then waits for a heartbeat
// interval and a margin, so that the other side, if it is alive, comes first. priority-fencing-delay is added to that: the
// scheduler gives it to the fence of the node that matters most, and to no fence when all nodes matter the same.
func (m *Machine) fenceDelay(a *graph.Action) int64 {
	priority, _ := strconv.ParseInt(a.Meta("priority_fencing_delay"), 10, 64)
	return priority*1000 + m.tieDelay()
}

func (m *Machine) tieDelay() int64 {
	ours, theirs, oursLoad, theirsLoad := 0, 0, 0, 0
	lowestOurs, lowestTheirs := api.NodeID(1<<16), api.NodeID(1<<16)
	for _, n := range m.view.Nodes {
		if m.view.Has(n.ID) {
			ours, oursLoad, lowestOurs = ours+n.Votes, oursLoad+m.plan.load[n.Name], min(lowestOurs, n.ID)
		} else if m.mayShoot(n.Name) {
			theirs, theirsLoad, lowestTheirs = theirs+n.Votes, theirsLoad+m.plan.load[n.Name], min(lowestTheirs, n.ID)
		}
	}
	if theirs < ours || oursLoad > theirsLoad || oursLoad == theirsLoad && lowestOurs < lowestTheirs {
		return 0
	}
	return m.view.TokenInterval + m.cfg.Times.TieMargin.Milliseconds()
}

// mayShoot reports whether a missing node may still be running and could fence this one. A proof about an earlier
// incarnation of it does not count.
func (m *Machine) mayShoot(name string) bool {
	return slices.ContainsFunc(m.view.Departed, func(d api.Departed) bool {
		proven := m.fencing.proven[name]
		return d.Name == name && d.How == api.DepartureLost && (proven == 0 || proven != d.Incarnation)
	})
}

// fenceDone takes the result from fenced.
func (m *Machine) fenceDone(now time.Time, in FenceDone) {
	f := &m.fencing
	s := f.byID[in.ID]
	if s == nil {
		return
	}
	delete(f.byID, in.ID)
	r := in.Result
	ok := r.Status == int(lrm.Done) && r.RC == 0
	fl := m.flights[s.key]
	delete(m.flights, s.key)
	if ok {
		m.happened(incident.FenceEnded{Target: s.target, Action: s.action, By: r.Delegate, OK: true, Took: time.Duration(r.Done-r.Started) * time.Millisecond})
		m.learnEndings(now, api.FenceEvent{Target: s.target, Action: s.action, State: api.FenceDone, Client: m.client(), Incarnation: s.incarnation, Result: r})
		m.note("fence-done", s.target, fmt.Sprintf("%s of %s was confirmed by %s after %d ms",
			s.action, s.target, r.Delegate, r.Done-r.Started))
		m.fenced(now, s.target, s.action, s.incarnation)
	} else {
		m.fenceFailed(now, s, r)
	}
	if fl != nil && fl.action != 0 && fl.number == m.plan.number {
		m.done(now, fl.action, ok)
	} else if !m.overtaken(s) {
		m.want("Fencing of " + s.target + " ended")
	}
	if ok && s.action == "on" {
		m.unfenced(now, s)
	}
}

// unfenced records the devices with which a node was unfenced, so that the scheduler asks for it again only when a device
// has changed. The record is true only for this incarnation of the node, so it is deleted together with the node's other
// transient attributes.
func (m *Machine) unfenced(now time.Time, s *shot) {
	if _, incarnation := m.incarnation(s.target); incarnation != s.incarnation || m.memberNamed(s.target) == nil {
		return
	}
	for _, a := range []struct{ name, value string }{
		{"#node-unfenced", strconv.FormatInt(now.Unix(), 10)}, {"#digests-all", s.all}, {"#digests-secure", s.secure},
	} {
		m.setAttr(now, api.AttrUpdate{Op: "update", Name: a.name, Node: s.target, Value: a.value, Dampen: -1})
	}
}

func (m *Machine) fenceFailed(now time.Time, s *shot, r api.FenceResult) {
	x := m.fencing.failures[s.target]
	if x == nil {
		x = &failure{}
		m.fencing.failures[s.target] = x
	}
	x.count++
	x.why = r.Reason
	if x.why == "" {
		x.why = lrm.Status(r.Status).String()
	}
	pause := min(m.cfg.Times.FenceRetry, 250*time.Millisecond<<min(x.count-1, 10))
	if x.count >= m.optionInt("stonith-max-attempts", 10) {
		pause = m.cfg.Times.FenceRetry
	}
	x.next = now.Add(pause)
	m.happened(incident.FenceEnded{Target: s.target, Action: s.action, By: r.Delegate, Reason: x.why, Attempt: x.count, Next: pause})
	m.warn("fence-failed", s.target, fmt.Sprintf("%s of %s failed (attempt %d): %s; retrying in %s. The node's "+
		"resources are not recovered until fencing succeeds",
		s.action, s.target, x.count, x.why, pause))
}

// FenceFailures says which nodes could not be fenced, and why.
func (m *Machine) FenceFailures() map[string]string {
	out := make(map[string]string)
	for target, x := range m.fencing.failures {
		out[target] = fmt.Sprintf("%s (%d attempts)", x.why, x.count)
	}
	return out
}

// fenced records that an incarnation was proven to be fenced. The node may be back before the proof comes, because a
// message on a disk counts as obeyed only after msgwait. Then its new incarnation is alive, and nothing that is known about
// it may be deleted.
func (m *Machine) fenced(now time.Time, target, action string, incarnation api.Incarnation) {
	delete(m.fencing.failures, target)
	if action == "on" {
		return
	}
	if _, seen := m.incarnation(target); seen != incarnation {
		m.note("fence-late", target,
			target+" has restarted since it was fenced; that fence action does not affect its current resources")
		if x := m.members[target]; x != nil && x.state == failedCRM && x.Incarnation != incarnation {
			m.newMember(now, x.Member) // it was the earlier incarnation's crmd that failed; this one gets CRMGrace
		}
		return
	}
	m.noteSent(now, target)
	m.status = status.Fenced(m.status, m.statusNode(target))
	m.attrs.Forget(target)
	m.nodeLost(now, target)
	m.expel(now, target)
	if id, incarnation := m.incarnation(target); id != 0 {
		m.fencing.proven[target] = incarnation
		m.emit(Proven{ID: id, Incarnation: incarnation})
	}
}

// incarnation returns a node's id and the incarnation in which it was last seen.
func (m *Machine) incarnation(name string) (api.NodeID, api.Incarnation) {
	if x := m.memberNamed(name); x != nil {
		return x.ID, x.Incarnation
	}
	for _, d := range m.view.Departed {
		if d.Name == name {
			return d.ID, d.Incarnation
		}
	}
	return 0, 0
}

// fenceHappened takes a fencing that another client asked for.
func (m *Machine) fenceHappened(now time.Time, ev api.FenceEvent) {
	// The results of this node's own requests come as FenceDone, before or after this event.
	if ours := strings.HasPrefix(ev.ID, m.cfg.UUID+"-"); ours || ev.State != "done" || ev.Result.RC != 0 || ev.Result.Status != int(lrm.Done) || ev.Action == "on" {
		return
	}
	if !m.role.leads || m.memberNamed(ev.Target) != nil && m.view.At > ev.Result.Done {
		return // the node is already back with a newer incarnation
	}
	m.fencedByOther(now, &ev)
}

// fencedByOther records a fence that this node has not asked for as the DC.
func (m *Machine) fencedByOther(now time.Time, ev *api.FenceEvent) {
	m.note("fence-done", ev.Target, fmt.Sprintf("%s was fenced by %s for %s", ev.Target, ev.Result.Delegate, ev.Client))
	m.happened(incident.FenceEnded{Target: ev.Target, Action: ev.Action, By: ev.Result.Delegate, OK: true, Asker: ev.Client,
		Took: time.Duration(ev.Result.Done-ev.Result.Started) * time.Millisecond})
	incarnation := ev.Incarnation
	if incarnation == 0 { // fenced did not know it
		_, incarnation = m.incarnation(ev.Target)
	}
	m.fenced(now, ev.Target, ev.Action, incarnation)
	m.want("Fencing requested from outside: " + ev.Target)
}
