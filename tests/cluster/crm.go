package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/crmd/attrs"
	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/executor/opqueue"
	"github.com/holdfast-ha/holdfast/crmd/orders"
	"github.com/holdfast-ha/holdfast/crmd/planner"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/internal/deadline"
	"github.com/holdfast-ha/holdfast/internal/version"
	"github.com/holdfast-ha/holdfast/vitals/throttle"
)

// crm is a crmd: the machines that decide, with what carries out their decisions.
type crm struct {
	runner
	machine *controller.Machine
	raft    *raft
	host    connectionHost

	remoteQueues orders.RelayQueues
	savedAttrs   uint64 // their revision

	received *api.View // from corosyncd
	view     *api.View // in force
	doubt    bool      // the node stood still, so that the view may be over

	obeys     api.Generation // of the DC that has enlisted it
	couriers  map[string]*courier
	given     []api.Order // only for a mistake
	reporting bool        // a report is on its way
	follows   *mirror
	connects  string // the DC that has been asked for a mirror
	followers []*mirror

	pushed  *cibxml.Element // the configuration that fenced has
	news    bool            // what is new in the log waits for the loop
	applied *content.Content
	tickets map[int]func(controller.Answer)
	ticket  int
	wakeAt  time.Time
	spins   int // wake-ups at the same moment
}

func startCRM(n *node) *crm {
	c := n.c
	d := &crm{couriers: make(map[string]*courier), tickets: make(map[int]func(controller.Answer))}
	d.runner = newRunner(n.process(), d)
	d.machine = controller.New(controller.Config{Node: n.name, ID: n.id, UUID: c.name(), Version: version.Number, FeatureSet: cib.FeatureSet,
		Throttle: controller.ThrottleChanged{All: throttle.Default()}, Times: controller.DefaultTimes(), MaxGroup: maxGroup})
	d.machine.Step(d.clock(), controller.Remembered{Met: n.met})
	d.machine.Step(d.clock(), n.election)
	if n.c.mistake != forgottenTickets {
		d.machine.Step(d.clock(), n.tickets)
	}
	own := n.attrs
	if own == nil {
		own = attrs.NewInitialEntries(d.clock(), n.name)
	}
	d.machine.Step(d.clock(), controller.AttrReceived{Entries: slices.Concat(n.records, own)})
	c.note("%s starts crmd", n.name)
	d.raft = startRaft(d.process, d.logChanged)
	d.logChanged()
	if n.net.Up && n.net.View != nil {
		view := n.net.View
		d.after(localLatency, func() { d.seen(view) })
	}
	d.resumeConnections()
	d.hearFencer()
	d.after(followPause, d.follow)
	d.after(mirrorEvery, d.pulse)
	return d
}

// cores is how many processors a machine has.
const cores = 4

// post has the loop do something after what it is doing.
func (d *runner) post(f func()) { d.after(10*time.Microsecond, f) }

// logChanged tells the controller what is new in the log.
func (d *crm) logChanged() {
	if d.news {
		return
	}
	d.news = true
	d.post(func() {
		d.news = false
		d.step(controller.RaftChanged{State: d.raft.state()})
		if c := d.raft.disk.content(); c != d.applied && c.Doc != nil && d.hears() {
			d.applied = c
			d.step(controller.ConfigChanged{Doc: c.Doc})
		}
	})
}

// step gives the controller an input and has its decisions carried out.
func (d *crm) step(in controller.Input) {
	if d.over {
		return
	}
	d.decide(in)
	d.reportHere()
	stop := d.n.c.meter(d, controllerCost)
	if revision := d.machine.OwnRevision(); revision != d.savedAttrs {
		d.n.attrs, d.savedAttrs = d.machine.OwnAttrs(), revision
		if d.n.c.mistake != volatileRecords {
			isVolatile := func(e attrs.Entry) bool { return !e.IsDurable() }
			d.n.records = slices.DeleteFunc(slices.Clone(d.n.attrs), isVolatile)
		}
	}
	d.n.met, d.n.tickets, d.n.election = d.machine.Met(), d.machine.Tickets(), controller.ReadElectionMemory(d.machine)
	stop()
	d.mirror()
	d.push()
	d.arm()
}

func (d *crm) decide(in controller.Input) {
	stop := d.n.c.meter(d, controllerCost)
	outputs := d.machine.Step(d.clock(), in)
	stop()
	for _, o := range outputs {
		d.perform(o)
	}
}

// arm wakes the controller when it wants to be.
func (d *crm) arm() {
	now := d.clock()
	stop := d.n.c.meter(d, controllerCost)
	at := d.machine.Deadline()
	stop()
	at = deadline.Earliest(at, d.queue.Deadline())
	if at.IsZero() || at.Equal(d.wakeAt) && at.After(now) {
		return
	}
	d.wakeAt = at
	wait := at.Sub(now)
	if wait > 0 {
		d.spins = 0
	} else if d.spins++; d.spins == maxSpins {
		d.n.c.fail("crmd on %s spins: its deadline stays in the past (%v, %v)", d.n.name, d.machine.Deadline().Sub(now), d.queue.Deadline().Sub(now))
	}
	d.after(max(wait, 10*time.Microsecond), func() {
		if d.wakeAt.Equal(at) {
			d.wakeAt = time.Time{}
			d.execute(opqueue.Wake{})
			d.step(controller.Wake{})
		}
	})
}

const maxSpins = 1000

func (d *crm) perform(o controller.Output) {
	c := d.n.c
	switch o := o.(type) {
	case controller.Plan:
		if c.inputs != nil {
			c.inputs(fmt.Sprintf("%08.3f-%s.xml", c.net.Since().Seconds(), d.n.name), o.Doc)
		}
		c.countPlan(d)
		stop := c.meter(d, schedulerCost)
		p := planner.Schedule(c.planned(o.Doc), d.clock())
		stop()
		if p.Err != nil {
			c.fail("the scheduler on %s: %v", d.n.name, p.Err)
		}
		d.after(c.between(time.Millisecond, 30*time.Millisecond), func() {
			d.step(p.Answer(o.Run))
		})
	case controller.Fence:
		c.note("%s asks for %s of %s: %s", d.n.name, o.Request.Action, o.Request.Target, o.Request.Reason)
		c.fences(d, c.node(o.Request.Target))
		d.fence(o.Request)
	case controller.Proven:
		d.after(localLatency, func() { d.n.tellProven(o) })
	case controller.LetGo:
		d.after(time.Millisecond, d.n.leave)
	case controller.Enlist:
		d.enlist(o)
	case controller.Send:
		c.orders(d, o.Order)
		d.send(o)
	case controller.EnlistRemote:
		d.enlistRemote(o)
	case controller.SendRemote:
		c.orders(d, o.Order)
		d.sendRemote(o)
	case controller.ProbeRemote:
		d.probeRemote(o)
	case controller.Share:
		for _, name := range d.members() {
			d.put(name, orders.Parcel{Entries: o.Entries})
		}
	case controller.ShareWith:
		d.put(o.Node, orders.Parcel{Entries: o.Entries})
	case controller.Propose:
		d.propose(o)
	case controller.ProposeGroup:
		d.proposeGroup(o.Proposals)
	case controller.AskProgress:
		d.askProgress(o.Nodes)
	case controller.Note:
		c.note("%s %s: %s", d.n.name, o.Kind, o.Text)
		d.decided(o)
	case controller.Answer:
		if reply := d.tickets[o.Ticket]; reply != nil {
			delete(d.tickets, o.Ticket)
			reply(o)
		}
	case controller.Happened:
		if c.happened != nil {
			c.happened(d, o.Event)
		}
	default:
		d.post(func() { d.raft.perform(o) })
	}
}

// propose hands a change of the configuration to the log.
func (d *crm) propose(o controller.Propose) {
	done := func(err error) { d.post(func() { d.step(controller.Committed{ID: o.ID, Err: err}) }) }
	change, changes := makePatch(o)
	if !changes {
		done(nil)
		return
	}
	d.post(func() { d.raft.propose(change, done) })
}

func (d *crm) askProgress(nodes []string) {
	for _, name := range nodes {
		callCRM(d, name, func(o *crm, reply func(controller.PeerProgress, error)) {
			reply(controller.PeerProgress{Node: name, Progress: o.raft.state().Last,
				Applied: cib.VersionOf(o.raft.disk.content().Doc)}, nil)
		}, func(p controller.PeerProgress, err error) {
			if err == nil {
				d.step(p)
			}
		})
	}
}

// callCRM asks the crmd of another node.
func callCRM[T any](d *crm, name string, serve func(o *crm, reply func(T, error)), done func(T, error)) {
	to := d.n.c.node(name)
	call(d.process, to, callTimeout, func() (*crm, bool) { return to.crm, to.crm != nil }, serve, done)
}

// members are the other nodes of the view.
func (d *crm) members() []string {
	var out []string
	if d.view != nil {
		for _, m := range d.view.Members {
			if m.Name != d.n.name {
				out = append(out, m.Name)
			}
		}
	}
	return out
}

// recall is with what the resources of the machine were started.
func (n *node) recall() []worker.Started {
	if n.c.mistake == forgottenStart {
		return nil
	}
	var out []worker.Started
	for _, s := range n.run {
		if n.c.mistake == forgottenInterruption {
			s.Unfinished = ""
		}
		out = append(out, s)
	}
	slices.SortFunc(out, func(a, b worker.Started) int { return strings.Compare(a.Resource, b.Resource) })
	return out
}
