package cluster

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
)

// agents are the resource agents of all machines, with what they have really started.
type agents struct {
	c        *Cluster
	services []*service // in the order of their starts
	stopped  []stopped
	runs     []*agentRun
	moods    []mood
	botched  map[string]bool // resources whose last start has failed
}

// service is a resource on a machine, from the moment at which its start begins.
type service struct {
	rsc     string
	n       *node
	agent   string // that has started it
	address string // the parameter with which it was started
	started bool   // the start has succeeded
	ending  bool   // a stop has begun
	// partial is set after an interrupted start or stop: some of it runs, and the monitor says "not running".
	partial  bool
	promoted bool
	failed   bool // it has died, and no monitor has noticed
	dead     bool // its machine has lost its power
	proven   bool // ... and that was proven
}

// stopped is a resource that was found dead, or that a DC has had stopped. Another one knows that only when the node has told it.
type stopped struct {
	rsc  string
	n    *node
	dc   string    // that knows
	told time.Time // when it was told that the resource is dead
}

// agentRun is an agent that runs.
type agentRun struct {
	d      *runner
	run    int
	op     opqueue.Op
	before bool // the resource was there when its start began
}

// mood is what an agent does wrong the next time.
type mood struct {
	rsc, task string
	how       fault
	node      string // "" for any
}

// fault is a way in which an agent goes wrong.
type fault string

const (
	refuses fault = "refuses"          // does nothing and reports an error
	halts   fault = "fails after that" // does its work and reports an error
	lies    fault = "lies"             // a start succeeds although the service has died; a monitor misses one that runs
	hangs   fault = "hangs"            // gives no answer, and may have done its work
	garbles fault = "garbles"          // reports an error with bytes that XML cannot hold
)

func newAgents(c *Cluster) agents { return agents{c: c, botched: make(map[string]bool)} }

// find returns a resource on a running machine, nil when it is not there.
func (a *agents) find(rsc string, n *node) *service {
	for _, s := range a.services {
		if s.rsc == rsc && s.n == n && !s.dead {
			return s // it may have failed
		}
	}
	return nil
}

// knows reports whether an operation is about what was started: it has the same agent and parameters.
func (a *agents) knows(op opqueue.Op, s *service) bool {
	return a.c.site.device(s.rsc) || s.agent == op.Type && s.address == op.Params["address"]
}

func (a *agents) remove(gone *service) {
	a.services = slices.DeleteFunc(a.services, func(s *service) bool { return s == gone })
	a.c.endContainer(gone)
}

// upset makes the next run of an agent go wrong.
func (a *agents) upset(m mood) { a.moods = append(a.moods, m) }

func (a *agents) moodFor(n *node, op opqueue.Op) fault {
	for i, m := range a.moods {
		if m.rsc == op.Rsc && m.task == op.Task && (m.node == "" || m.node == n.name) {
			a.moods = slices.Delete(a.moods, i, i+1)
			return m.how
		}
	}
	return ""
}

// takes is how long an agent takes when all is well.
func (a *agents) takes(task string) time.Duration {
	switch task {
	case "monitor", "notify":
		return a.c.between(5*time.Millisecond, 40*time.Millisecond)
	default:
		return a.c.between(20*time.Millisecond, 1500*time.Millisecond)
	}
}

// begin runs an agent.
func (a *agents) begin(d *runner, b opqueue.Begin) {
	r := &agentRun{d: d, run: b.Run, op: b.Op}
	a.runs = append(a.runs, r)
	how, took := a.moodFor(d.n, b.Op), a.takes(b.Op.Task)
	if b.Op.Task != "monitor" {
		a.c.note("%s: %s of %s begins %s", d.n.name, b.Op.Task, b.Op.Rsc, how)
	}
	a.opens(r)
	if limit := time.Duration(b.Op.TimeoutMs) * time.Millisecond; how == hangs || took > limit {
		took, how = limit, hangs
	}
	d.after(took, func() { a.end(r, how) })
}

// opens is the effect of an agent's beginning: a start may have an effect from now on.
func (a *agents) opens(r *agentRun) {
	n, op := r.d.n, r.op
	s := a.find(op.Rsc, n)
	switch r.before = s != nil; op.Task {
	case "start":
		if s != nil && s.failed {
			a.remove(s)
			s, r.before = nil, false
		}
		if s == nil {
			s = &service{rsc: op.Rsc, n: n, agent: op.Type, address: op.Params["address"]}
			a.services = append(a.services, s)
			a.c.startContainer(s)
		}
		if !a.knows(op, s) {
			a.c.fail("%s is started on %s while it runs there as it was configured before", s.rsc, n.name)
		}
		s.proven = n.isIsolated()
		a.c.starts(s, op.Tag)
	case "promote":
		if s != nil {
			a.c.promotes(s)
			s.promoted = true
		}
	case "demote":
		if s != nil {
			a.c.checkUntouched(s, op.Task)
		}
	case "stop":
		if s != nil {
			a.c.checkUntouched(s, op.Task)
			a.c.checkGuestFence(s)
			a.c.stops(s)
			s.ending = true
		}
	}
}

// end is the end of an agent, unless it was killed.
func (a *agents) end(r *agentRun, how fault) {
	at := slices.Index(a.runs, r)
	if at < 0 {
		return
	}
	a.runs = slices.Delete(a.runs, at, at+1)
	out := timeout
	switch how {
	case hangs:
		a.interrupted(r)
	case refuses:
		out = opqueue.Outcome{RC: lrm.RCError, ExitReason: "it does not want to"}
		if s := a.find(r.op.Rsc, r.d.n); s != nil && r.op.Task == "start" && !r.before {
			a.remove(s)
		}
	case garbles:
		out = opqueue.Outcome{RC: lrm.RCError, ExitReason: hostileReason}
	case lies:
		out = opqueue.Outcome{RC: a.works(r)}
		if s := a.find(r.op.Rsc, r.d.n); s != nil && r.op.Task == "start" {
			s.failed = true
		} else if s != nil && r.op.Recurring() {
			out.RC = lrm.RCNotRunning
		}
	case halts:
		a.works(r)
		out = opqueue.Outcome{RC: lrm.RCError, ExitReason: "something went wrong"}
	default:
		out = opqueue.Outcome{RC: a.works(r)}
	}
	if r.op.Task != "monitor" || out.RC != lrm.RCOK && out.RC != lrm.RCPromoted {
		a.c.note("%s: %s of %s: %s", r.d.n.name, r.op.Task, r.op.Rsc, out.RC)
	}
	if x := r.d.n.remote; x != nil && r.op.Task == "stop" {
		x.noteStop(r.op.Rsc, out.RC == lrm.RCOK)
	}
	if r.op.Task == "start" {
		a.botched[r.op.Rsc] = out.RC != lrm.RCOK
	}
	a.score(r, out.RC)
	r.d.execute(opqueue.Finished{Run: r.run, Outcome: out})
	r.d.owner.arm()
}

// works is what an agent does and answers when all is well.
func (a *agents) works(r *agentRun) lrm.RC {
	s := a.find(r.op.Rsc, r.d.n)
	switch r.op.Task {
	case "start":
		if s != nil {
			s.started, s.partial = true, false
		}
	case "stop":
		if s != nil && (a.knows(r.op, s)) {
			a.remove(s) // another address is not there, which is what a stop wants
			a.stopped = append(a.stopped, stopped{rsc: s.rsc, n: s.n, dc: r.d.worker.DC()})
		}
	case "migrate_to":
		return a.migrate(s, r.op)
	case "promote", "demote", "migrate_from":
		if s == nil || s.failed {
			return lrm.RCNotRunning
		}
		s.promoted = s.promoted && r.op.Task != "demote"
	case "monitor":
		switch {
		case s != nil && s.failed:
			a.remove(s)
			a.stopped = append(a.stopped, stopped{rsc: s.rsc, n: s.n})
			return lrm.RCNotRunning
		case s == nil || s.partial || !a.knows(r.op, s):
			return lrm.RCNotRunning
		case s.promoted:
			return lrm.RCPromoted
		}
	}
	return lrm.RCOK
}

// interrupted is what an agent may have done that was killed.
func (a *agents) interrupted(r *agentRun) {
	s := a.find(r.op.Rsc, r.d.n)
	if s == nil || r.op.Task == "monitor" {
		return
	}
	done := a.c.rng.IntN(2) == 0
	switch {
	case r.op.Task == "start" && !r.before && !done, r.op.Task == "stop" && done && a.knows(r.op, s):
		a.remove(s)
	case r.op.Task == "start":
		s.started, s.partial = true, r.run%2 == 0 && !a.c.site.device(s.rsc)
	case r.op.Task == "stop":
		s.ending, s.partial = false, r.run%2 == 0 && !a.c.site.device(s.rsc)
	case r.op.Task == "migrate_to" && done:
		a.migrate(s, r.op)
	case r.op.Task == "promote" && !done, r.op.Task == "demote" && done:
		s.promoted = false
	}
}

// migrate moves a running resource to another machine, which has to be there.
func (a *agents) migrate(s *service, op opqueue.Op) lrm.RC {
	to := a.c.node(op.Meta["migrate_target"])
	if s == nil || s.failed || !to.power || to.paused {
		return lrm.RCError
	}
	a.c.note("%s moves from %s to %s", s.rsc, s.n.name, to.name)
	s.n = to
	return lrm.RCOK
}

// score tells the cluster how fit an instance is for a promotion, as such agents do with each start and monitor.
func (a *agents) score(r *agentRun, rc lrm.RC) {
	if !a.c.site.resource(r.op.Rsc).promotable || r.op.Task != "start" && r.op.Task != "monitor" || rc != lrm.RCOK && rc != lrm.RCPromoted {
		return
	}
	d := r.d
	u := api.AttrUpdate{Op: "update", Name: "master-" + r.op.Rsc, Node: d.n.name, Value: strconv.Itoa(10 + d.n.index), Dampen: -1}
	d.owner.setAttribute(u)
}

// kill ends an agent. The queue is told a moment later.
func (a *agents) kill(d *runner, run int) {
	at := slices.IndexFunc(a.runs, func(r *agentRun) bool { return r.d == d && r.run == run })
	if at < 0 {
		return
	}
	r := a.runs[at]
	a.runs = slices.Delete(a.runs, at, at+1)
	a.interrupted(r)
	d.after(time.Millisecond, func() {
		d.execute(opqueue.Finished{Run: run, Outcome: opqueue.Outcome{Status: lrm.Cancelled, RC: lrm.RCError}})
		d.owner.arm()
	})
}

// killed ends the agents of a crmd that has ended.
func (a *agents) killed(n *node) {
	before := slices.Clone(a.runs) // an interrupted container ends the runs of its guest
	a.runs = slices.DeleteFunc(a.runs, func(r *agentRun) bool { return r.d.n == n })
	for _, r := range before {
		if r.d.n == n {
			a.interrupted(r)
		}
	}
}

// lost is the end of everything on a machine without power.
func (a *agents) lost(n *node) {
	a.runs = slices.DeleteFunc(a.runs, func(r *agentRun) bool { return r.d.n == n })
	for _, s := range a.services {
		s.dead = s.dead || s.n == n
	}
}

// proven notes that somebody has proven that a node has no power.
func (a *agents) proven(n *node) {
	for _, s := range a.services {
		s.proven = s.proven || s.dead && s.n.isOn(n)
	}
}

// heard notes what a DC is told of dead resources.
func (a *agents) heard(dc *crm, from string, updates []api.NodeUpdate) {
	for i := range a.stopped {
		s := &a.stopped[i]
		if s.dc == "" && s.n.name == from && slices.ContainsFunc(updates, func(u api.NodeUpdate) bool { return u.Rsc == s.rsc }) {
			s.dc, s.told = dc.n.name, a.c.now()
		}
	}
}

// returned forgets what a node ran before, because it has told a DC what it runs now. Another DC of the same view has not heard that.
func (a *agents) returned(n *node, dc string) {
	a.services = slices.DeleteFunc(a.services, func(s *service) bool { return s.dead && s.n.isOn(n) })
	for i := range a.stopped {
		if s := &a.stopped[i]; s.n == n && s.dc != dc {
			s.dc, s.told = dc, a.c.now()
		}
	}
}

// die ends a service that runs, without a word to anybody.
func (a *agents) die(rsc string) {
	for _, s := range a.services {
		if s.rsc == rsc && s.started && !s.dead && !s.ending {
			a.c.note("%s dies on %s", rsc, s.n.name)
			s.failed = true
			if guest := a.c.findGuest(s); guest != nil {
				guest.cut("its container has died")
			}
			return
		}
	}
}

// where lists the machines on which a resource runs.
func (a *agents) where(rsc string) []string {
	on := make(map[string]bool)
	for _, s := range a.services {
		if s.rsc == rsc && !s.dead && !s.failed {
			on[s.n.name] = true
		}
	}
	return slices.Sorted(maps.Keys(on))
}

// promoted counts the promoted instances.
func (a *agents) promoted(rsc string) (n int) {
	for _, s := range a.services {
		if s.rsc == rsc && s.promoted && !s.dead && !s.failed {
			n++
		}
	}
	return n
}
