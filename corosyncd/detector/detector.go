// Package detector decides from the arrival of heartbeats which nodes are alive.
//
// A node that misses heartbeats on all links is suspect. It is silent after its token timeout and the grace period, or
// as soon as there is evidence that it is down. Time in which this node itself did not run does not count.
package detector

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

// Config is how patient the detector is.
type Config struct {
	// Token is how long a node may be silent. A node that says it has a longer one gets that.
	Token time.Duration
	// Interval is the time between two heartbeats of a node.
	Interval time.Duration
	// Grace is added to the token of every node that has been heard.
	Grace time.Duration
	// StallGrace is the least grace of a node whose last heartbeat admitted starvation, or whose daemon has ended.
	StallGrace time.Duration
	// Warning is the silence that is worth a warning, 0 for none.
	Warning time.Duration
	// Links are the links of every node.
	Links []LinkConfig
}

// LinkConfig is how patient the detector is with a link. It only says what is shown, and which link carries what is
// not a heartbeat: a node is alive as long as any of its links is.
type LinkConfig struct {
	// Timeout is after how long without a heartbeat the link is down.
	Timeout time.Duration
	// Pongs is how many heartbeats bring it up again.
	Pongs int
}

// missed is the silence, in intervals, after which a node is asked to answer at once, and asking how many
// times in an interval that is repeated. A few lost packets in a row are then no lost node.
const (
	missedNumerator, missedDenominator = 5, 2
	asksPerInterval                    = 4
)

// Input is what the detector reacts to.
type Input interface{ input() }

// Heard is a heartbeat that shows that its sender hears this node. It is a pointer so that it can be reused.
type Heard struct {
	Peer        api.NodeID
	Link        int
	Incarnation api.Incarnation
	Seq         uint64
	Token       time.Duration // the sender's
	RTT         time.Duration // 0 when the heartbeat echoes nothing
	Starved     bool
}

// Ended says that the machine of a silent node answers, but that no daemon runs there: it was killed, and will be restarted.
type Ended struct{ Peer api.NodeID }

// Down is evidence that an incarnation has ended. It ends the wait as soon as the node is suspect. A heartbeat
// disproves it, unless IsFinal is set.
type Down struct {
	Peer        api.NodeID
	Incarnation api.Incarnation
	IsFinal     bool
}

// Late says that this node did not run for a while.
type Late struct{ By time.Duration }

// Wake says that the deadline has come.
type Wake struct{}

func (*Heard) input() {}
func (Ended) input()  {}
func (Down) input()   {}
func (Late) input()   {}
func (Wake) input()   {}

// Output is what the detector found.
type Output interface{ output() }

// Up is a node that is alive: heard for the first time, again, or in a new incarnation.
type Up struct {
	Peer        api.NodeID
	Incarnation api.Incarnation
}

// Silent is a node that has been silent for its timeout.
type Silent struct {
	Peer api.NodeID
	// Incarnation is 0 when the node has not been heard since the detector started.
	Incarnation api.Incarnation
	LastHeard   time.Time
	For         time.Duration
	// Graced tells that the stall grace was used up too.
	Graced bool
	// Ended tells that its machine answered, without a daemon.
	Ended bool
	// IsDown is set if evidence has ended the wait.
	IsDown bool
}

// Resumed is a suspect node that is heard again. Limit is how long it could have been silent.
type Resumed struct {
	Peer       api.NodeID
	For, Limit time.Duration
}

// Ask wants a heartbeat from a node now.
type Ask struct{ Peer api.NodeID }

// Slow is a node that has been silent for the configured warning time.
type Slow struct {
	Peer api.NodeID
	For  time.Duration
}

// Link is a link to a node that went up or down.
type Link struct {
	Peer api.NodeID
	Link int
	Up   bool
}

func (Up) output()      {}
func (Silent) output()  {}
func (Resumed) output() {}
func (Ask) output()     {}
func (Slow) output()    {}
func (Link) output()    {}

// Detector watches the other nodes. It belongs to one goroutine.
type Detector struct {
	cfg   Config
	peers []peer // by ascending id
	next  time.Time
	out   []Output
}

// New makes a detector that has heard nobody. A node that is not heard within the token is silent.
func New(cfg Config, now time.Time, peers []api.NodeID) *Detector {
	d := &Detector{cfg: cfg}
	d.Reconfigure(now, cfg, peers)
	return d
}

// Reconfigure changes the timeouts and the watched nodes, keeping what is known of those that stay.
func (d *Detector) Reconfigure(now time.Time, cfg Config, peers []api.NodeID) {
	d.cfg = cfg
	old := d.peers
	d.peers = make([]peer, 0, len(peers))
	for _, id := range slices.Sorted(slices.Values(peers)) {
		p := peer{id: id, heard: now, token: cfg.Token}
		if i := slices.IndexFunc(old, func(p peer) bool { return p.id == id }); i >= 0 {
			p = old[i]
			p.token = max(p.token, cfg.Token) // it keeps its old pace until its next heartbeat says otherwise
		}
		for len(p.links) < len(cfg.Links) {
			p.links = append(p.links, LinkState{})
		}
		p.links = p.links[:len(cfg.Links)]
		d.peers = append(d.peers, p)
	}
	d.next = now
}

// Expect counts an incarnation as heard when the detector started, so that it gets the grace period.
func (d *Detector) Expect(id api.NodeID, incarnation api.Incarnation) {
	if p := d.peer(id); p != nil && p.state == unknown {
		p.state, p.incarnation = up, incarnation
	}
}

// SetGrace changes Config.Grace, also for the nodes that are suspect now.
func (d *Detector) SetGrace(now time.Time, grace time.Duration) {
	if grace != d.cfg.Grace {
		d.cfg.Grace = grace
		d.soonest(now)
	}
}

// Rearrange gives a node's links other places: same says for each which one it was, -1 for a new one. Reconfigure follows.
func (d *Detector) Rearrange(id api.NodeID, same []int) {
	p := d.peer(id)
	if p == nil {
		return
	}
	links := make([]LinkState, len(same))
	for k, from := range same {
		if from >= 0 && from < len(p.links) {
			links[k] = p.links[from]
		}
	}
	p.links = links
}

// Deadline is when the detector wants to be woken. It may be too early, never too late.
func (d *Detector) Deadline() time.Time { return d.next }

// Step takes one input. The result is valid until the next call.
func (d *Detector) Step(now time.Time, in Input) []Output {
	clear(d.out)
	d.out = d.out[:0]
	switch in := in.(type) {
	case *Heard:
		if p := d.peer(in.Peer); p != nil && in.Link >= 0 && in.Link < len(p.links) {
			d.hear(now, p, in)
		}
	case Ended:
		if p := d.peer(in.Peer); p != nil && !p.asked.IsZero() {
			p.ended = true
		}
	case Down:
		if p := d.peer(in.Peer); p != nil && p.state == up && p.incarnation == in.Incarnation {
			d.takeEvidence(now, p, in)
		}
	case Late:
		for i := range d.peers {
			d.peers[i].forgive(now, in.By)
		}
	case Wake:
		d.check(now)
	}
	return d.out
}

func (d *Detector) peer(id api.NodeID) *peer {
	i, ok := slices.BinarySearchFunc(d.peers, id, func(p peer, id api.NodeID) int { return int(p.id) - int(id) })
	if !ok {
		return nil
	}
	return &d.peers[i]
}

// hear notes a heartbeat. It only moves deadlines back, so that d.next stays a lower bound, except for a node
// that comes up.
func (d *Detector) hear(now time.Time, p *peer, h *Heard) {
	token := max(d.cfg.Token, h.Token)
	if token < p.token {
		d.soonest(now) // its deadlines have moved forward
	}
	p.token = token
	d.hearLink(now, p, h)
	if p.isSuspect() && p.incarnation == h.Incarnation {
		d.out = append(d.out, Resumed{Peer: p.id, For: now.Sub(p.since()), Limit: p.limit(&d.cfg)})
		d.soonest(now.Add(d.cfg.missed()))
	}
	p.heard, p.asked, p.warned = now, time.Time{}, false
	p.forgiven, p.paused = 0, 0
	p.starved, p.ended, p.isDown = h.Starved, false, false
	if p.state != up || p.incarnation != h.Incarnation {
		p.state, p.incarnation = up, h.Incarnation
		d.out = append(d.out, Up{Peer: p.id, Incarnation: h.Incarnation})
		d.soonest(p.due(&d.cfg))
	}
}

func (d *Detector) takeEvidence(now time.Time, p *peer, in Down) {
	if p.isDown = true; in.IsFinal {
		p.doomed = in.Incarnation
	}
	d.checkPeer(now, p)
	d.soonest(p.due(&d.cfg))
}

func (d *Detector) hearLink(now time.Time, p *peer, h *Heard) {
	l := &p.links[h.Link]
	if h.Incarnation == p.incarnation && h.Seq > l.seq+1 && l.seq != 0 {
		l.Lost += h.Seq - l.seq - 1
	}
	l.seq = h.Seq
	l.Received++
	l.Heard = now
	l.streak++
	if h.RTT > 0 {
		if l.RTT == 0 {
			l.RTT = h.RTT
		}
		l.RTT += (h.RTT - l.RTT) / 8 // TCP's smoothing
		l.RTTMax = max(l.RTTMax, h.RTT)
		if l.RTTMin == 0 || h.RTT < l.RTTMin {
			l.RTTMin = h.RTT
		}
	}
	cfg := &d.cfg.Links[h.Link]
	if pongs := uint64(cfg.Pongs); !l.Up && (l.streak >= pongs || l.Received <= pongs) {
		l.Up, l.Since = true, now
		d.out = append(d.out, Link{Peer: p.id, Link: h.Link, Up: true})
		d.soonest(now.Add(cfg.Timeout))
	}
}

func (d *Detector) soonest(t time.Time) {
	if t.Before(d.next) {
		d.next = t
	}
}

// check finds what became due and when the next thing will.
func (d *Detector) check(now time.Time) {
	d.next = now.Add(time.Hour)
	for i := range d.peers {
		p := &d.peers[i]
		for link := range p.links {
			l := &p.links[link]
			if !l.Up {
				continue
			}
			if due := l.Heard.Add(p.linkTimeout(&d.cfg, link)); due.After(now) {
				d.soonest(due)
				continue
			}
			l.Up, l.Since, l.streak = false, now, 0
			l.Flaps++
			d.out = append(d.out, Link{Peer: p.id, Link: link})
		}
		if p.state != silent {
			d.checkPeer(now, p)
			d.soonest(p.due(&d.cfg))
		}
	}
}

func (d *Detector) checkPeer(now time.Time, p *peer) {
	quiet := now.Sub(p.since())
	if quiet >= p.limit(&d.cfg) {
		p.state = silent
		d.out = append(d.out, Silent{Peer: p.id, Incarnation: p.incarnation, LastHeard: p.heard, For: quiet,
			Graced: p.starved, Ended: p.ended, IsDown: p.hasEvidence(&d.cfg)})
		return
	}
	if p.state != up {
		return
	}
	if d.cfg.Warning > 0 && quiet >= d.cfg.Warning && !p.warned {
		p.warned = true
		d.out = append(d.out, Slow{Peer: p.id, For: quiet})
	}
	if quiet >= d.cfg.missed() && now.Sub(p.asked) >= p.askInterval(&d.cfg) {
		p.asked = now
		d.out = append(d.out, Ask{Peer: p.id})
	}
}
