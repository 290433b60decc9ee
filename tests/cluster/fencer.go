package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/corosyncd/engine"
	"github.com/holdfast-ha/holdfast/fenced/plan"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
	"github.com/holdfast-ha/holdfast/internal/deadline"
)

// fencer is a fenced: its two machines, with what carries out their decisions.
type fencer struct {
	*process
	plan   *plan.Fencer
	exec   *device.Executor
	inputs []any // to be processed, in order
	busy   bool

	received *api.View
	view     *api.View
	doubt    bool

	peers    map[string]bool
	replies  map[string][]func(api.FenceResult) // by request
	finished map[string]func(device.Result)     // by order
	offers   map[string]func(device.Offers)     // by query
	steps    map[string]func()                  // how to stop waiting, by step
	orders   map[string]string                  // who gave an order
	serial   int
	wakeAt   time.Time
}

// fencerDisk is what a fenced keeps on its disk.
type fencerDisk struct {
	config  api.FenceConfig
	history []api.FenceEvent
	paces   []device.Pace
}

func startFencer(n *node) *fencer {
	f := &fencer{process: n.process(), plan: plan.New(n.name), exec: device.New(n.name, n.c.rng.Uint64()), peers: make(map[string]bool),
		replies: make(map[string][]func(api.FenceResult)), finished: make(map[string]func(device.Result)), offers: make(map[string]func(device.Offers)),
		steps: make(map[string]func()), orders: make(map[string]string)}
	f.configure(n.fences.config)
	f.give(device.Recall{Paces: n.fences.paces}, plan.Restored{Events: n.fences.history})
	if n.net.Up && n.net.View != nil {
		view := n.net.View
		f.after(localLatency, func() { f.seen(view) })
	}
	f.after(localLatency, func() {
		if n.crm != nil {
			n.crm.hearFencer()
		}
	})
	return f
}

// configure takes the devices of the CIB.
func (f *fencer) configure(c api.FenceConfig) {
	f.n.fences.config = c
	f.give(device.Configure{Devices: c.Devices}, plan.Configure{Config: plan.Config{Levels: c.Levels, NodeAttrs: c.NodeAttrs,
		Timeout: time.Duration(c.Timeout) * time.Millisecond, Delays: device.Delays(c.Devices)}})
}

// give feeds the machines until nothing is left to do.
func (f *fencer) give(inputs ...any) {
	f.inputs = append(f.inputs, inputs...)
	if f.busy || f.over {
		return
	}
	f.busy = true
	now := f.clock()
	for len(f.inputs) > 0 {
		in := f.inputs[0]
		f.inputs = f.inputs[1:]
		switch in := in.(type) {
		case plan.Input:
			for _, o := range f.plan.Step(now, in) {
				f.conduct(o)
			}
		case device.Input:
			for _, o := range f.exec.Step(now, in) {
				f.use(o)
			}
		}
	}
	f.busy = false
	f.arm()
}

func (f *fencer) arm() {
	at := deadline.Earliest(f.plan.Deadline(), f.exec.Deadline())
	if at.IsZero() || at.Equal(f.wakeAt) && at.After(f.clock()) {
		return
	}
	f.wakeAt = at
	f.after(max(at.Sub(f.clock()), 10*time.Microsecond), func() {
		if f.wakeAt.Equal(at) {
			f.wakeAt = time.Time{}
			f.give(plan.Wake{}, device.Wake{})
		}
	})
}

// conduct carries out what the plan says.
func (f *fencer) conduct(o plan.Output) {
	switch o := o.(type) {
	case plan.Query:
		for _, name := range o.Peers {
			f.query(name, o)
		}
	case plan.Execute:
		f.execute(o)
	case plan.Abandon:
		if stop := f.steps[o.Step]; stop != nil {
			delete(f.steps, o.Step)
			stop()
		}
	case plan.Forward:
		callFencer(f, o.Peer, callTimeout+time.Duration(o.Request.Timeout)*time.Millisecond,
			func(p *fencer, reply func(api.FenceResult, error)) {
				p.request(o.Request, true, func(r api.FenceResult) { reply(r, nil) })
			},
			func(r api.FenceResult, err error) {
				f.give(plan.ForwardDone{Op: o.Op, Result: r, Unreachable: err != nil})
			})
	case plan.Reply:
		for _, reply := range f.replies[o.ID] {
			reply(o.Result)
		}
		delete(f.replies, o.ID)
	case plan.Announce:
		f.announce(o)
	case plan.Note:
		f.n.c.note("%s fenced: %s", f.n.name, o.Text)
	}
}

// use carries out what the devices say.
func (f *fencer) use(o device.Output) {
	switch o := o.(type) {
	case device.Learn:
		f.after(10*time.Millisecond, func() { f.give(device.Learned{Agent: o.Agent, Driver: o.Driver, Caps: f.n.c.site.abilities()}) })
	case device.Call:
		f.n.c.power(f, o)
	case device.Down:
		f.after(localLatency, func() { f.n.net.Do(engine.Down{DownNode: o.DownNode}) })
	case device.Offers:
		if answer := f.offers[o.Query]; answer != nil {
			if o.Done {
				delete(f.offers, o.Query)
			}
			answer(o)
		}
	case device.Finished:
		if answer := f.finished[o.ID]; answer != nil {
			delete(f.finished, o.ID)
			delete(f.orders, o.ID)
			answer(o.Result)
		}
	}
}

// request conducts a request.
func (f *fencer) request(req api.FenceRequest, forwarded bool, reply func(api.FenceResult)) {
	f.replies[req.ID] = append(f.replies[req.ID], reply)
	f.give(plan.Request{Request: req, Forwarded: forwarded})
}

// ask asks the devices of this node.
func (f *fencer) ask(q plan.Query, answer func(device.Offers)) {
	id := f.id("query")
	f.offers[id] = answer
	f.give(device.Query{ID: id, Target: q.Target, Action: q.Action, Self: q.Self})
}

func (f *fencer) id(kind string) string {
	f.serial++
	return fmt.Sprintf("%s-%d", kind, f.serial)
}

// query asks a node for its devices. The answer comes in parts, in their order.
func (f *fencer) query(name string, q plan.Query) {
	c, to, until := f.n.c, f.n.c.node(name), f.n.c.now().Add(q.Wait)
	var parts []device.Offers
	taken, over := 0, false
	take := func(have int) {
		for ; taken < have && !over; taken++ {
			p := parts[taken]
			over = p.Done
			f.give(plan.Offered{Op: q.Op, Peer: name, Offers: p.Offers, Problems: p.Problems, Done: p.Done})
		}
	}
	fails := func(err error) {
		if !over {
			over = true
			f.give(plan.Offered{Op: q.Op, Peer: name, Err: err.Error()})
		}
	}
	if to == f.n {
		f.ask(q, func(o device.Offers) { parts = append(parts, o); take(len(parts)) })
		return
	}
	c.carry(f.n, to, until, func() {
		p := to.fencer
		if p == nil {
			c.carry(to, f.n, until, func() { f.do(func() { fails(errRefused) }) })
			return
		}
		p.do(func() {
			p.ask(q, func(o device.Offers) {
				parts = append(parts, o)
				have := len(parts)
				c.carry(to, f.n, until, func() { f.do(func() { take(have) }) })
			})
		})
	})
	f.after(q.Wait, func() { fails(errTimeout) })
}

// execute has a node use a device.
func (f *fencer) execute(x plan.Execute) {
	id := fmt.Sprintf("%s/%s", f.n.name, x.Step)
	done := func(r api.FenceResult, err error) {
		delete(f.steps, x.Step)
		if err != nil {
			r = api.FenceResult{Status: int(lrm.NotConnected), RC: int(lrm.RCError), Reason: err.Error()}
		}
		f.give(plan.Executed{Step: x.Step, Result: r, Unreachable: err != nil})
	}
	if x.Peer == f.n.name {
		f.steps[x.Step] = func() { f.withdraw(id) }
		f.order(id, x.Order, func(r api.FenceResult) { done(r, nil) })
		return
	}
	to := f.n.c.node(x.Peer)
	f.steps[x.Step] = func() {
		f.n.c.carry(f.n, to, f.n.c.now().Add(time.Minute), func() {
			if to.fencer != nil {
				to.fencer.do(func() { to.fencer.withdraw(id) })
			}
		})
	}
	callFencer(f, x.Peer, time.Duration(x.Order.Wait)*time.Millisecond+time.Second, func(p *fencer, reply func(api.FenceResult, error)) {
		p.orders[id] = f.n.name
		p.order(id, x.Order, func(r api.FenceResult) { reply(r, nil) })
	}, done)
}

func (f *fencer) order(id string, o api.FenceOrder, answer func(api.FenceResult)) {
	f.finished[id] = func(r device.Result) {
		answer(api.FenceResult{Status: int(r.Status), RC: r.RC, Reason: r.Reason})
	}
	f.give(device.Order{ID: id, Order: o})
}

// withdraw drops an order that nobody waits for.
func (f *fencer) withdraw(id string) {
	delete(f.finished, id)
	delete(f.orders, id)
	f.give(device.Cancel{ID: id})
}

func callFencer[T any](f *fencer, name string, limit time.Duration, serve func(p *fencer, reply func(T, error)), done func(T, error)) {
	to := f.n.c.node(name)
	call(f.process, to, limit, func() (*fencer, bool) { return to.fencer, to.fencer != nil }, serve, done)
}

// announce tells crmd and the other members of an event.
func (f *fencer) announce(o plan.Announce) {
	f.n.fences.history, f.n.fences.paces = f.plan.History(""), f.exec.Paces()
	if d := f.n.crm; d != nil {
		d.after(localLatency, func() { d.fenceHappened(o.Event) })
	}
	if o.Tell {
		for _, name := range f.members() {
			f.tell(name, func() []api.FenceEvent { return []api.FenceEvent{o.Event} })
		}
	}
}

// members are the other nodes of the view, in their order.
func (f *fencer) members() []string {
	var out []string
	if f.view != nil {
		for _, m := range f.view.Members {
			if m.Name != f.n.name {
				out = append(out, m.Name)
			}
		}
	}
	return out
}

// tell brings a member events, again until they arrive.
func (f *fencer) tell(name string, events func() []api.FenceEvent) {
	callFencer(f, name, callTimeout, func(p *fencer, reply func([]api.FenceEvent, error)) {
		p.give(plan.Heard{Events: events()})
		reply(p.plan.History(""), nil)
	}, func(_ []api.FenceEvent, err error) {
		if err != nil && slices.Contains(f.members(), name) {
			f.after(time.Second, func() { f.tell(name, events) })
		}
	})
}
