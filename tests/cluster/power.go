package cluster

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
)

// seen takes a view of corosyncd.
func (f *fencer) seen(v *api.View) {
	f.received = v
	f.adopt(*v)
}

func (f *fencer) adopt(v api.View) {
	v.Stale = (v.Stale || f.doubt) && f.n.c.mistake != oldView
	f.view = &v
	member := make(map[string]bool)
	for _, name := range f.members() {
		member[name] = true
		if !f.peers[name] {
			f.meet(name)
			f.inspect(name)
		}
	}
	f.peers = member
	for id, from := range f.orders {
		if !member[from] {
			defer f.withdraw(id)
		}
	}
	f.give(plan.ViewChanged{View: &v}, device.Nodes{IDs: device.NodeIDs(v.Nodes), Members: v.Members})
	f.watchSuspects()
}

// meet exchanges the histories with a new member.
func (f *fencer) meet(name string) {
	if f.n.c.site.adaptsRaceDelay {
		f.pollLatencies(name)
	}
	callFencer(f, name, callTimeout, func(p *fencer, reply func([]api.FenceEvent, error)) { reply(p.plan.History(""), nil) }, func(all []api.FenceEvent, err error) {
		switch {
		case err == nil:
			f.give(plan.Heard{Events: all})
			f.tell(name, func() []api.FenceEvent { return f.plan.History("") })
		case f.peers[name]:
			f.after(time.Second, func() { f.meet(name) })
		}
	})
}

// pollLatencies asks a member every 5 s how long its fences take.
func (f *fencer) pollLatencies(name string) {
	report := func(p *fencer, reply func(plan.Guarded, error)) {
		reply(plan.Guarded{Node: name, Reach: p.exec.Reach()}, nil)
	}
	callFencer(f, name, callTimeout, report, func(g plan.Guarded, err error) {
		if err == nil {
			f.give(g)
		}
		if f.peers[name] {
			f.after(5*time.Second, func() { f.pollLatencies(name) })
		}
	})
}

// goOn is the end of a standstill.
func (f *fencer) goOn(since time.Time) {
	if f.n.c.tooLong(since) {
		f.silent()
	}
	f.catchUp()
}

func (f *fencer) silent() {
	if f.view == nil || f.doubt {
		return
	}
	f.doubt = true
	f.adopt(*f.received)
	f.after(renewPause, f.renew)
}

func (f *fencer) renew() {
	if !f.n.confirms(f.received) {
		f.after(renewPause, f.renew)
		return
	}
	f.doubt = false
	f.adopt(*f.received)
}

// supply is the state of the power switch.
type supply struct {
	// brokenUntil is until when the switch does not answer, slowUntil until when it takes its time.
	brokenUntil, slowUntil time.Time
	// liesUntil is until when it confirms an "off" that it does not carry out. Only its status shows that.
	liesUntil time.Time
	// readsOffUntil is until when its status is off for the running nodes in readsOff, given as bits.
	readsOffUntil time.Time
	readsOff      int
}

// abilities are what the switch's agent can do.
func (s *site) abilities() *device.Capabilities {
	c := &device.Capabilities{Actions: []string{"on", "off", "status", "list", "monitor"}, Port: "port"}
	if s.reboots {
		c.Actions = append(c.Actions, "reboot")
	}
	if s.adaptsRaceDelay {
		c.Notice = (5 * time.Second).Milliseconds() // as for an external agent
	}
	return c
}

// outlets lists what the switch supplies.
func (c *Cluster) outlets() string {
	var names []string
	for _, n := range c.nodes {
		names = append(names, n.name)
	}
	for _, r := range c.remotes.listMachines() {
		names = append(names, r.name)
	}
	return strings.Join(names, "\n")
}

// bootTime is how long a machine needs from its power to its daemons.
const bootTime = 15 * time.Second

// power runs the agent of the power switch.
func (c *Cluster) power(f *fencer, call device.Call) {
	took := c.between(20*time.Millisecond, 800*time.Millisecond)
	if c.now().Before(c.supply.slowUntil) {
		took += c.between(time.Second, 15*time.Second)
	}
	answer := func(r device.Result) { f.give(device.Returned{Call: call.ID, Result: r}) }
	switch {
	case c.now().Before(c.supply.brokenUntil) || c.isSwitchDead:
		f.after(took, func() { answer(device.Result{Status: lrm.Error, RC: 1, Reason: "the power switch does not answer"}) })
		return
	case took > call.Timeout:
		f.after(call.Timeout, func() { answer(device.Result{Status: lrm.Timeout, RC: 1, Reason: "no answer in time"}) })
		if c.rng.IntN(2) == 0 {
			return
		}
	}
	if call.Target == "" || call.Action == "list" || call.Action == "monitor" {
		f.after(took, func() { answer(device.Result{Output: c.outlets()}) })
		return
	}
	victim := c.node(call.Target)
	lying := c.now().Before(c.supply.liesUntil)
	var ended []*service // the node may boot faster than a slow switch answers
	isolates := victim.remote != nil && c.site.isolates
	c.net.At(took/2, func() { // the switch does what it was told, also when nobody waits any more
		if isolates {
			victim.remote.isolate(call.Action)
			return
		}
		if call.Action == "off" && !lying || call.Action == "reboot" {
			if victim.cut(call.Action + " by " + f.n.name); victim.remote != nil {
				victim.cutAt = c.now() // a boot that was in progress starts again
			}
			if victim.remote != nil || call.Action == "reboot" {
				ended = slices.DeleteFunc(slices.Clone(c.agents.services),
					func(s *service) bool { return !s.n.isOn(victim) })
			}
		}
		if call.Action == "on" || call.Action == "reboot" {
			cutAt := victim.cutAt
			c.net.At(c.between(bootTime/3, bootTime), func() {
				if victim.cutAt.Equal(cutAt) { // otherwise it boots later
					victim.boot()
				}
			})
		}
	})
	f.after(took, func() {
		r := device.Result{}
		if call.Action == "status" && (!victim.power || isolates && victim.remote.switchedOff || c.misreads(victim)) {
			r.RC = 2
		}
		if call.Action != "on" && !victim.power {
			c.agents.proven(victim)
		}
		for _, s := range ended {
			s.proven = true
		}
		c.note("%s: %s of %s with the power switch: %d", f.n.name, call.Action, call.Target, r.RC)
		answer(r)
	})
}

// fence has a node fenced and tells the controller the result.
func (d *crm) fence(req api.FenceRequest) {
	if d.proofTooMuch(req) {
		d.after(time.Millisecond, func() { d.fenceDone(req, api.FenceResult{Delegate: d.n.name, Action: req.Action}) })
	}
	d.fenceUntil(req, d.n.c.now().Add(10*time.Second))
}

func (d *crm) fenceUntil(req api.FenceRequest, give time.Time) {
	f := d.n.fencer
	if f == nil {
		if d.n.c.now().Before(give) {
			d.after(100*time.Millisecond, func() { d.fenceUntil(req, give) })
			return
		}
		d.step(controller.FenceDone{ID: req.ID, IsFencedDown: true, Result: api.FenceResult{
			Status: int(lrm.NotConnected), RC: int(lrm.RCError), Reason: "fenced does not run", Action: req.Action}})
		return
	}
	answered := false
	d.after(localLatency, func() {
		f.do(func() {
			f.request(req, false, func(r api.FenceResult) {
				answered = true
				d.after(localLatency, func() { d.fenceDone(req, d.n.c.proof(r)) })
			})
		})
	})
	d.watch(f, func() bool { return answered }, func() { d.fenceUntil(req, d.n.c.now().Add(10*time.Second)) })
}

// watch calls ended when fenced ends before it has answered.
func (d *crm) watch(f *fencer, answered func() bool, ended func()) {
	d.after(100*time.Millisecond, func() {
		switch {
		case answered():
		case f.over:
			ended()
		default:
			d.watch(f, answered, ended)
		}
	})
}
