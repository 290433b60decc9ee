// Package simnet is a simulated network of heartbeat engines in virtual time. It can have the same faults as real networks
// and nodes: loss, delay, duplicates, cuts in one direction, pauses, crashes, restarts, and clocks that go back.
//
// A World is deterministic: the same seed gives the same history.
package simnet

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/corosyncd/engine"
	"github.com/holdfast-ha/holdfast/corosyncd/frame"
	"github.com/holdfast-ha/holdfast/corosyncd/quorum"
)

// Options describe a world.
type Options struct {
	Nodes  int
	Links  int // 0 is one
	Seed   uint64
	Token  time.Duration // 0 is one second
	Quorum func(*quorum.Config)
	Grace  time.Duration // of a node that has reported a stall
	// Suspicion is the grace period of any node.
	Suspicion time.Duration
	// MaxPacket is the largest packet that a host sends. With 0, the engines do not search for the path MTU.
	MaxPacket int
	Latency   time.Duration // in one direction; 0 means 200 us; up to half of it is added at random
}

// World is a cluster on a simulated network.
type World struct {
	Now    time.Time
	Nodes  []*Node
	Faults Faults
	opt    Options
	rng    *rand.Rand
	events events
	order  uint64
	files  int // number of cluster files so far
	start  time.Time
	check  checks
	// Packets and Bytes count what was sent, without the headers of the frame, UDP and IP.
	Packets, Bytes int
	// Trace, when set, gets a line for everything that happens.
	Trace func(format string, args ...any)
	// Published, when set, is told of each view that a node publishes.
	Published func(*Node)
}

// Faults say what the network does to packets.
type Faults struct {
	Loss, Duplicate float64
	// Jitter is added to a packet's latency at random, so that packets overtake each other.
	Jitter time.Duration
	// cut says which packets do not arrive, by the indexes of sender and receiver.
	cut map[[2]int]bool
	// MTU is the largest packet that arrives; 0 sets no limit.
	MTU int
	// dead links carry nothing.
	dead map[int]bool
	// degraded are the faults of single directions, by the indexes of sender and receiver.
	degraded map[[2]int]Degradation
}

// Node is one simulated host.
type Node struct {
	Index  int
	ID     api.NodeID
	Engine *engine.Engine
	Up     bool
	// killed tells that only corosyncd is gone: the machine runs on, and answers.
	killed bool
	// checkpoint outlasts a restart of corosyncd, but not a boot.
	checkpoint *engine.Checkpoint
	// View is the view that was published last. Views counts them.
	View  *api.View
	Views int
	// Skew is how far the host's wall clock is wrong when corosyncd starts.
	Skew time.Duration
	// disk is the ring sequence that corosyncd has stored.
	disk uint64
	// expected is the highest number of votes that expected_votes_tracking has stored.
	expected int
	// lived is the incarnation that corosyncd stored when it started.
	lived api.Incarnation
	// file is the number of its cluster file, size how many nodes that has: the first ones of the world.
	file, size int
	world      *World
	life       int // counts the starts, so that events of an earlier incarnation are dropped
	paused     bool
	inbox      []arrival // packets that arrived while it was paused
	wakeAt     time.Time
	gone       bool
	// touched is when it was last started or resumed.
	touched time.Time
	crashes uint32 // of the machine
}

type arrival struct {
	from, link int
	size       int // of the UDP payload
	raw        []byte
}

// event is something that happens at a time.
type event struct {
	at    time.Time
	order uint64
	do    func()
}

type events []event

func (q events) Len() int { return len(q) }
func (q events) Less(i, j int) bool {
	if q[i].at.Equal(q[j].at) {
		return q[i].order < q[j].order
	}
	return q[i].at.Before(q[j].at)
}
func (q events) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *events) Push(x any)   { *q = append(*q, x.(event)) }
func (q *events) Pop() any {
	last := len(*q) - 1
	x := (*q)[last]
	(*q)[last] = event{}
	*q = (*q)[:last]
	return x
}

// New makes a world whose nodes are all off.
func New(opt Options) *World {
	opt.Links = max(opt.Links, 1)
	if opt.Token == 0 {
		opt.Token = time.Second
	}
	if opt.Latency == 0 {
		opt.Latency = 200 * time.Microsecond
	}
	start := time.Date(2026, 11, 1, 0, 0, 0, 0, time.UTC)
	w := &World{Now: start, start: start, opt: opt, rng: rand.New(rand.NewPCG(opt.Seed, 42)), check: newChecks()}
	w.Faults.cut = make(map[[2]int]bool)
	for i := range opt.Nodes {
		w.Nodes = append(w.Nodes, &Node{Index: i, ID: api.NodeID(i + 1), world: w, size: opt.Nodes})
	}
	return w
}

// Since is the time since the world began.
func (w *World) Since() time.Duration { return w.Now.Sub(w.start) }

func (w *World) trace(format string, args ...any) {
	if w.Trace != nil {
		w.Trace("%8.1f "+format, append([]any{float64(w.Since().Microseconds()) / 1000}, args...)...)
	}
}

// At makes something happen after a time.
func (w *World) At(d time.Duration, do func()) { w.schedule(w.Now.Add(d), do) }

func (w *World) schedule(at time.Time, do func()) {
	w.order++
	heap.Push(&w.events, event{at: at, order: w.order, do: do})
}

// Run lets time pass.
func (w *World) Run(d time.Duration) { w.RunUntil(w.Now.Add(d), func() bool { return false }) }

// RunUntil lets time pass until the condition holds or the time is over. It reports whether the condition holds.
func (w *World) RunUntil(end time.Time, done func() bool) bool {
	for len(w.events) > 0 && !w.events[0].at.After(end) {
		e := heap.Pop(&w.events).(event)
		w.Now = e.at
		e.do()
		if done() {
			return true
		}
	}
	w.Now = end
	return done()
}

// Addr is the address of a node on a link.
func Addr(node, link int) netip.Addr {
	return netip.AddrFrom4([4]byte{10, byte(link), byte(node >> 8), byte(node)})
}

func (n *Node) name() string { return fmt.Sprintf("n%d", n.Index+1) }

// Do gives the engine an input.
func (n *Node) Do(in engine.Input) {
	if n.Up && !n.paused {
		n.step(in)
	}
}

func (n *Node) step(in engine.Input) {
	outs := n.Engine.Step(n.world.Now, in)
	for _, o := range outs {
		n.act(o)
	}
	n.arm()
}

// arm schedules the next wake-up.
func (n *Node) arm() {
	at := n.Engine.Deadline()
	if !n.Up || at.Equal(n.wakeAt) && at.After(n.world.Now) {
		return
	}
	if !at.After(n.world.Now) {
		at = n.world.Now.Add(time.Microsecond)
	}
	n.wakeAt = at
	life := n.life
	n.world.schedule(at, func() {
		if n.life == life && n.Up && !n.paused && n.wakeAt.Equal(at) {
			n.wakeAt = time.Time{}
			n.step(engine.Wake{})
		}
	})
}

func (n *Node) act(o engine.Output) {
	w := n.world
	switch o := o.(type) {
	case engine.Beat:
		for to := range n.size {
			if to == n.Index || o.Peer >= 0 && o.Peer != to || o.Peer == engine.Around && !n.Engine.Recent(w.Now, to) {
				continue
			}
			for link := range w.opt.Links {
				n.send(to, link)
			}
		}
	case engine.Knock:
		peer, life := w.Nodes[o.Peer], n.life
		w.At(2*w.opt.Latency, func() {
			if peer.killed && w.Reaches(n.Index, o.Peer) && w.Reaches(o.Peer, n.Index) && n.life == life {
				n.Do(engine.Ended{ID: peer.ID})
			}
		})
	case engine.View:
		n.View = o.View
		n.Views++
		if o.View.Ring.Seq != 0 {
			n.checkpoint = n.Engine.Checkpoint()
		}
		w.trace("%s view %s %v quorate=%t stale=%t (%s) %v", n.name(), o.View.Ring, ids(o.View), o.View.Quorum.Quorate, o.View.Stale, o.View.Quorum.Reason, departed(o.View))
		w.check.view(n)
		if w.Published != nil {
			w.Published(n)
		}
		n.write(o.View.Ring.Seq)
	case engine.Track:
		n.expected = o.Expected
	case engine.Gone:
		n.gone = true
		n.Crash()
	case engine.Note:
		w.trace("%s notes: %s", n.name(), o.Text)
	case engine.Probe:
		n.sendPadded(o.Peer, o.Link, o.Size)
	case engine.Refuse:
		w.trace("%s refuses %d: %s", n.name(), o.To, o.Refuse.Reason)
	}
}

// write stores the ring sequence after the time that a disk needs.
func (n *Node) write(seq uint64) {
	life := n.life
	n.world.At(10*time.Millisecond, func() {
		if n.life == life {
			n.disk = max(n.disk, seq)
		}
	})
}

func ids(v *api.View) []api.NodeID {
	var list []api.NodeID
	for _, m := range v.Members {
		list = append(list, m.ID)
	}
	return list
}

func departed(v *api.View) []string {
	var list []string
	for _, d := range v.Departed {
		list = append(list, fmt.Sprintf("%s %s: %s", d.Name, d.How, d.Reason))
	}
	return list
}

// send sends a heartbeat over the network.
func (n *Node) send(to, link int) { n.sendPadded(to, link, 0) }

// sendPadded sends a heartbeat that has at least the given size.
func (n *Node) sendPadded(to, link, size int) {
	w := n.world
	w.Packets++
	var beat frame.Heartbeat
	if size > 0 {
		n.Engine.FillProbe(w.Now, to, link, &beat)
	} else {
		n.Engine.Fill(w.Now, to, link, &beat)
	}
	raw := beat.Append(nil)
	w.Bytes += len(raw)
	size = max(size, len(raw)+frame.Overhead)
	if w.Faults.MTU > 0 && size > w.Faults.MTU || w.Faults.cut[[2]int{n.Index, to}] || w.Faults.dead[link] || w.Faults.Loss > 0 && w.rng.Float64() < w.Faults.Loss {
		return
	}
	path := w.Faults.degraded[[2]int{n.Index, to}]
	if path.Loss > 0 && w.rng.Float64() < path.Loss {
		return
	}
	a := arrival{from: n.Index, link: link, size: size, raw: raw}
	copies := 1
	if w.Faults.Duplicate > 0 && w.rng.Float64() < w.Faults.Duplicate {
		copies = 2
	}
	for range copies {
		d := w.opt.Latency + time.Duration(w.rng.Int64N(int64(w.opt.Latency)/2+1))
		if w.Faults.Jitter > 0 {
			d += time.Duration(w.rng.Int64N(int64(w.Faults.Jitter)))
		}
		w.schedule(w.Now.Add(d+path.Delay), func() { w.Nodes[to].receive(a) })
	}
}

// maxInbox is how many packets can wait in a socket.
const maxInbox = 1000

func (n *Node) receive(a arrival) {
	if !n.Up {
		return
	}
	if n.paused {
		if len(n.inbox) < maxInbox {
			n.inbox = append(n.inbox, a)
		}
		return
	}
	var beat frame.Heartbeat
	if !beat.Decode(a.raw) {
		panic("simnet: a heartbeat does not decode")
	}
	n.step(&engine.Packet{Sender: n.world.Nodes[a.from].ID, Link: a.link, From: Addr(a.from, a.link), Size: a.size, Beat: &beat})
}
