package vsync

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// world simulates daemons on a network that loses the ends of connections, under views that reach each node late, out
// of step with the others, or not at all.
type world struct {
	rand    *rand.Rand
	now     time.Time
	nodes   []*simNode // index is id - 1
	runs    []*simNode // including those that have crashed
	links   map[[2]api.NodeID]*simLink
	side    []int // the partition of each node
	viewSeq uint64
	window  int
	mistake mistake
	// catchUps counts the rings that were installed after a missed commit.
	catchUps int
}

type simNode struct {
	*Machine
	alive   bool
	views   []View // decided by corosyncd, not seen by the daemon yet
	joined  map[Process]bool
	sent    []Operation
	outputs []Output // without Send
	// apart has the peers that were missing from any view that this run has seen.
	apart map[api.NodeID]bool
}

// simLink is one direction of a connection.
type simLink struct {
	up    bool
	queue [][]byte
}

func newWorld(seed uint64, planted mistake) *world {
	w := &world{rand: rand.New(rand.NewPCG(seed, 43)), now: time.Unix(1e9, 0), mistake: planted,
		links: map[[2]api.NodeID]*simLink{}}
	w.window = []int{entryOverhead, 4 * entryOverhead, 1 << 20}[w.rand.IntN(3)]
	size := 2 + w.rand.IntN(4)
	w.nodes, w.side = make([]*simNode, size), make([]int, size)
	w.eachPair(func(a, b api.NodeID) { w.links[[2]api.NodeID{a, b}] = &simLink{} })
	for i := range size {
		w.restart(api.NodeID(i + 1))
	}
	return w
}

func (w *world) eachPair(visit func(a, b api.NodeID)) {
	for a := range api.NodeID(len(w.nodes)) {
		for b := range api.NodeID(len(w.nodes)) {
			if a != b {
				visit(a+1, b+1)
			}
		}
	}
}

func (w *world) link(from, to api.NodeID) *simLink { return w.links[[2]api.NodeID{from, to}] }

func (w *world) pick() api.NodeID { return api.NodeID(1 + w.rand.IntN(len(w.nodes))) }

func (w *world) step(id api.NodeID, in Input) {
	n := w.nodes[id-1]
	if w.mistake.input != nil {
		in = w.mistake.input(n.Machine, in)
	}
	rings := 0
	for _, out := range n.Step(w.now, in) {
		send, isSend := out.(Send)
		if !isSend {
			n.outputs = append(n.outputs, out)
		} else if l := w.link(id, send.To); l.up {
			l.queue = append(l.queue, AppendMessage(nil, send.Message))
		}
		if _, isRing := out.(RingChange); isRing {
			rings++
		}
	}
	w.catchUps += max(0, rings-1)
}

// restart replaces a daemon. What it has sent may still arrive.
func (w *world) restart(id api.NodeID) {
	if old := w.nodes[id-1]; old != nil {
		old.alive = false
	}
	n := &simNode{alive: true, joined: map[Process]bool{}, apart: map[api.NodeID]bool{},
		Machine: New(Config{Self: Node{id, uint64(len(w.runs) + 1)}, Window: w.window, EvictAfter: time.Hour})}
	w.nodes[id-1], w.runs = n, append(w.runs, n)
	n.views = []View{w.viewOf(id)}
	w.eachPair(func(a, b api.NodeID) {
		if a == id {
			w.disconnect(a, b)
			w.link(b, a).queue = nil
		}
	})
}

func (w *world) disconnect(a, b api.NodeID) {
	for _, l := range []*simLink{w.link(a, b), w.link(b, a)} {
		l.up, l.queue = false, l.queue[:w.rand.IntN(len(l.queue)+1)]
	}
}

func (w *world) connect(a, b api.NodeID) bool {
	if a == b || w.link(a, b).up || w.side[a-1] != w.side[b-1] {
		return false
	}
	*w.link(a, b), *w.link(b, a) = simLink{up: true}, simLink{up: true}
	w.step(a, Connected{b})
	w.step(b, Connected{a})
	return true
}

func (w *world) transmit(from, to api.NodeID) bool {
	if from == to || len(w.link(from, to).queue) == 0 {
		return false
	}
	l := w.link(from, to)
	msg, err := ParseMessage(l.queue[0])
	if err != nil {
		panic(err)
	}
	l.queue = l.queue[1:]
	w.step(to, Received{from, msg})
	return true
}

func (w *world) viewOf(id api.NodeID) View {
	v := View{Seq: w.viewSeq}
	for i, side := range w.side {
		if side == w.side[id-1] {
			v.Members = append(v.Members, api.NodeID(i+1))
		}
	}
	v.Quorate = 2*len(v.Members) > len(w.nodes)
	return v
}

// repartition moves one node, or heals the network.
func (w *world) repartition(heal bool) {
	if heal {
		clear(w.side)
	} else {
		w.side[w.pick()-1] = w.rand.IntN(3)
	}
	w.viewSeq++
	w.eachPair(func(a, b api.NodeID) {
		if w.side[a-1] != w.side[b-1] && w.link(a, b).up {
			w.disconnect(a, b)
		}
	})
	for i, n := range w.nodes {
		if w.rand.IntN(3) == 0 {
			n.views = nil // views have no commit, so a node can miss one
		}
		n.views = append(n.views, w.viewOf(api.NodeID(i+1)))
	}
}

func (w *world) showView(id api.NodeID) bool {
	n := w.nodes[id-1]
	if len(n.views) == 0 {
		return false
	}
	v := n.views[0]
	n.views = n.views[1:]
	for peer := range api.NodeID(len(w.nodes)) {
		if len(v.Members) > 0 && !slices.Contains(v.Members, peer+1) {
			n.apart[peer+1] = true
		}
	}
	w.step(id, v)
	return true
}

// act lets a client join, leave, die or send.
func (w *world) act(id api.NodeID) {
	n := w.nodes[id-1]
	op := Operation{Process: Process{[]Group{"a\x00", "\xff"}[w.rand.IntN(2)], id, uint32(1 + w.rand.IntN(2))}}
	switch {
	case !n.joined[op.Process]:
		op.Kind = Join
	case w.rand.IntN(8) == 0:
		op.Kind = []Kind{Leave, ProcessDown}[w.rand.IntN(2)]
	case !n.CanMulticast() && w.rand.IntN(4) > 0:
		return
	default:
		op.Data = fmt.Appendf(nil, "%d %d", n.cfg.Self.Run, len(n.sent))
	}
	n.joined[op.Process] = op.Kind == Join || op.Kind == Multicast
	n.sent = append(n.sent, op)
	w.step(id, op)
}

func (w *world) injectFault() {
	switch id, other := w.pick(), w.pick(); w.rand.IntN(8) {
	case 0:
		w.restart(id)
	case 1, 2:
		if id != other {
			w.disconnect(id, other)
		}
	case 3:
		w.nodes[id-1].views = append(w.nodes[id-1].views, View{}, w.viewOf(id)) // stale, then confirmed
	case 4, 5:
		w.repartition(true)
	default:
		w.repartition(false)
	}
}

// isCommitting reports whether a node has prepared a ring and waits for the commit.
func (w *world) isCommitting() bool {
	return slices.ContainsFunc(w.nodes, func(n *simNode) bool {
		return len(n.prepared) > 0 && n.prepared[len(n.prepared)-1].id == n.attempt
	})
}

// run plays a history. Faults are most frequent around commits, where they do the most harm.
func (w *world) run() {
	calm := 30 * len(w.nodes) * (1 + w.rand.IntN(4))
	for range 300 * len(w.nodes) {
		if w.rand.IntN(calm) == 0 || w.isCommitting() && w.rand.IntN(calm/8) == 0 {
			w.injectFault()
		}
		switch id, dice := w.pick(), w.rand.IntN(100); {
		case dice < 10:
			w.act(id)
		case dice < 20:
			w.showView(id)
		case dice < 35:
			w.connect(id, w.pick())
		case dice == 36:
			if peer := w.pick(); peer != id && !w.link(peer, id).up && len(w.link(peer, id).queue) == 0 {
				w.step(id, Disconnected{peer})
			}
		case dice == 35:
			w.step(id, Tick{})
		default:
			for range len(w.nodes) {
				w.transmit(w.pick(), w.pick())
			}
		}
	}
	w.repartition(true)
	w.settle()
}

// settle runs without faults and without ticks until nothing is left to do: progress must not depend on timers.
func (w *world) settle() {
	for busy, rounds := true, 0; busy && rounds < 10000; rounds++ {
		busy = false
		w.eachPair(func(a, b api.NodeID) { busy = w.showView(a) || w.connect(a, b) || w.transmit(a, b) || busy })
	}
}
