package corosyncd

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/engine"
	"github.com/holdfast-ha/holdfast/corosyncd/frame"
	"github.com/holdfast-ha/holdfast/corosyncd/links"
	"github.com/holdfast-ha/holdfast/daemon/loop"
	"github.com/holdfast-ha/holdfast/internal/standstill"
)

// core is the goroutine that owns the engine. It never waits for anything but packets, calls and its timer.
type core struct {
	engine *engine.Engine
	links  *links.Links
	calls  *loop.Queue
	events chan event
	// latest is the last view, for whoever was too slow for events; missed counts views that did not fit.
	latest atomic.Pointer[api.View]
	missed atomic.Uint64
	// checkpoint is never older than latest.
	checkpoint atomic.Pointer[engine.Checkpoint]
	// nodes are the configured nodes with all addresses in use, nil until they change. The hub looks at every event.
	nodes  atomic.Pointer[[]engine.Node]
	beat   frame.Heartbeat
	packet engine.Packet
	denied string // why the last input was refused
	beaten bool   // the regular heartbeat has gone out, and the clients have not heard of it
	pulsed time.Time
	asleep time.Duration
	routes *routes
	// heardKeys are the keys that others seal with, told as long as this node is alone and may not act.
	heardKeys chan frame.KeyID
	knocks    chan knock
}

// event is something that the hub passes on.
type event struct {
	view  *api.View
	note  engine.Note
	track int
	gone  bool
	alive bool // a sign of life
}

// Bounds of the core's queues.
const (
	maxCalls  = 64
	maxEvents = 1024
)

func newCore(cfg engine.Config, r *routes) *core {
	now := time.Now()
	c := &core{engine: engine.New(cfg, now), calls: loop.New(maxCalls, errEnded), events: make(chan event, maxEvents), asleep: standstill.Asleep(), routes: r,
		heardKeys: make(chan frame.KeyID, 1), knocks: make(chan knock, maxKnocks)}
	c.latest.Store(c.engine.View(now))
	return c
}

// run drives the engine until ctx ends.
func (c *core) run(ctx context.Context, l *links.Links) error {
	defer c.calls.End()
	c.links = l
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case r := <-l.Inbox():
			c.receiveBatch(r)
		case f := <-c.calls.Calls():
			f(time.Now())
		case <-timer.C:
			// What has arrived already counts before anybody is called silent.
			if len(l.Inbox()) > 0 {
				c.receiveBatch(<-l.Inbox())
			}
			c.wake()
		case <-ctx.Done():
			return nil
		}
		if c.beaten {
			// Clients hear that all is well when the nodes do, so that the process wakes up once for both; and only after
			// the engine has seen whether the machine was suspended.
			c.beaten = false
			c.wake()
			if c.pulseDue(time.Now()) {
				c.post(event{alive: true})
			}
		}
		timer.Reset(time.Until(c.engine.Deadline()))
	}
}

// pulseDue reports whether clients have to hear now that all is well: twice in a token at least, which is how long they wait.
func (c *core) pulseDue(now time.Time) bool {
	v := c.latest.Load()
	next := now.Add(time.Duration(v.TokenInterval) * time.Millisecond)
	if next.Sub(c.pulsed) <= time.Duration(v.Token)*time.Millisecond/2 {
		return false
	}
	c.pulsed = now
	return true
}

// receiveBatch gives the engine a packet, and those that are waiting behind it.
func (c *core) receiveBatch(r *links.Received) {
	for waiting := len(c.links.Inbox()); waiting > 0; waiting-- {
		c.receive(r, true)
		r = <-c.links.Inbox()
	}
	c.receive(r, false)
}

func (c *core) receive(r *links.Received, hasSuccessor bool) {
	switch {
	case r.Kind == frame.KindHeartbeat:
		if v := c.latest.Load(); len(v.Members) < 2 && !v.Quorum.Quorate {
			select {
			case c.heardKeys <- r.Key:
			default:
			}
		}
		c.packet = engine.Packet{Sender: r.Sender, Link: r.Link, From: r.From, Local: r.Local, Size: r.Size, Beat: &r.Beat,
			HasSuccessor: hasSuccessor}
		c.step(&c.packet)
	case r.Kind == frame.KindRefusal:
		c.step(engine.Refusal{From: r.From, Refuse: r.Refusal})
	default:
		c.step(engine.Foreign{From: r.From, Key: r.Key})
	}
	c.links.Release(r)
}

// wake lets the engine see what time it is. Time in which the machine was suspended is not in package time.
func (c *core) wake() {
	asleep := standstill.Asleep()
	if slept := asleep - c.asleep; slept >= leastSleep {
		c.asleep = asleep
		c.step(engine.Slept{By: slept})
	}
	c.step(engine.Wake{})
}

// leastSleep is far above the time between two readings of clocks.
const leastSleep = 50 * time.Millisecond

// step gives the engine an input and does what it wants.
func (c *core) step(in engine.Input) {
	now := time.Now()
	c.act(now, c.engine.Step(now, in))
}

func (c *core) act(now time.Time, outs []engine.Output) {
	for _, o := range outs {
		switch o := o.(type) {
		case engine.Beat:
			c.send(now, o)
			c.beaten = c.beaten || o.Peer == engine.All
		case engine.Knock:
			peer := c.engine.Peer(o.Peer)
			select {
			case c.knocks <- knock{peer: peer.ID, from: c.engine.Peer(c.engine.Self()).Addrs, to: peer.Addrs}:
			default:
			}
		case engine.Probe:
			n := c.engine.Peer(o.Peer)
			c.engine.FillProbe(now, o.Peer, o.Link, &c.beat)
			c.links.SendProbe(n.ID, o.Link, n.Addrs[o.Link], &c.beat, o.Size)
		case engine.View:
			c.checkpoint.Store(c.engine.Checkpoint())
			c.latest.Store(o.View)
			if !c.post(event{view: o.View}) {
				c.missed.Add(1)
			}
		case engine.Refuse:
			c.links.SendRefusal(o.To, o.Link, o.Addr, &o.Refuse)
		case engine.Note:
			c.post(event{note: o})
		case engine.Track:
			c.post(event{track: o.Expected})
		case engine.Routes:
			connected := c.engine.Connected()
			c.routes.connected.Store(&connected)
			c.routes.announce()
		case engine.Relinked:
			paths := c.engine.Paths()
			use := make([]links.Path, len(paths))
			for i, p := range paths {
				use[i] = links.Path(p)
			}
			c.links.Use(use)
			nodes := c.engine.Nodes()
			c.nodes.Store(&nodes)
			c.routes.announce()
		case engine.Gone:
			c.post(event{gone: true})
		case engine.Denied:
			c.denied = o.Why
		}
	}
}

func (c *core) post(e event) bool {
	select {
	case c.events <- e:
		return true
	default:
		return false
	}
}

// send sends a heartbeat to one peer, or to many.
func (c *core) send(now time.Time, b engine.Beat) {
	if b.Peer >= 0 {
		c.sendTo(now, b.Peer)
		return
	}
	for i := range c.engine.Peers() {
		if i != c.engine.Self() && (b.Peer == engine.All || c.engine.Recent(now, i)) {
			c.sendTo(now, i)
		}
	}
}

func (c *core) sendTo(now time.Time, peer int) {
	n := c.engine.Peer(peer)
	for link, addr := range n.Addrs {
		if !addr.IsValid() {
			continue
		}
		c.engine.Fill(now, peer, link, &c.beat)
		c.links.SendBeat(n.ID, link, addr, &c.beat)
	}
}

// do runs f on the core's goroutine and waits for it.
func (c *core) do(ctx context.Context, f func()) error {
	return c.calls.Do(ctx, func(time.Time) { f() })
}

// give gives the engine an input from another goroutine and returns why it was refused, "" when it was not.
func (c *core) give(ctx context.Context, in engine.Input) (denied string, err error) {
	err = c.do(ctx, func() {
		c.denied = ""
		c.step(in)
		denied = c.denied
	})
	return denied, err
}
