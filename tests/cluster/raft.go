package cluster

import (
	"errors"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crmd/controller"
	"github.com/holdfast-ha/holdfast/crmd/store/content"
)

const (
	// leaderTimeout is how long a voter waits for its leader, and a leader for a majority.
	leaderTimeout = 2 * time.Second
	raftBeat      = 500 * time.Millisecond
	// raftCall bounds a request to another node.
	raftCall = time.Second
)

// raft replicates the configuration, as the daemon's store does: a leader for each term, elected by a majority of the voters, and
// entries that count when a majority has them. Requests carry the whole log, which costs nothing here.
type raft struct {
	*process
	disk   *replica
	leader string // "" when this node knows of none
	leads  bool
	known  knownLeader
	// opened is the entry with which the leader has begun its term.
	opened  int
	heard   time.Time // from the leader, or when this node last stood for election
	patient time.Duration
	has     map[string]int       // the last entry that is known to be on a node
	seen    map[string]time.Time // the last answer of a node
	busy    map[string]bool      // a request to the node is on its way
	waiting []proposed
	// changed is told when the state or the content may be different.
	changed func()
}

type proposed struct {
	index int
	entry *entry
	done  func(error)
}

var (
	errNotLeader = errors.New("this node is not the raft leader")
	errFull      = errors.New("no space left on the disk")
	errUncertain = errors.New("the leader changed while the change was on its way")
)

func startRaft(p *process, changed func()) *raft {
	r := &raft{process: p, disk: &p.n.disk, heard: p.n.c.now(), changed: changed}
	r.patient = p.n.c.between(leaderTimeout, 2*leaderTimeout)
	r.after(raftBeat, r.beat)
	return r
}

// ready reports whether this node leads and knows everything that was committed.
func (r *raft) ready() bool { return r.leads && r.disk.committed >= r.opened }

// state is what the controller is told.
func (r *raft) state() controller.RaftState {
	c := r.disk.content()
	term, index := r.disk.last()
	s := controller.RaftState{Leader: r.leader, Term: r.disk.term, Voters: r.disk.servers().voters, Epoch: c.Epoch,
		Last: controller.Progress{Epoch: c.Epoch, Term: term, Index: uint64(index)}, Started: c.Doc != nil && len(r.disk.servers().voters) > 0}
	s.Learners = r.disk.servers().learners
	if r.leads && !r.ready() {
		s.Leader = ""
	} else if r.leads {
		s.Committed = controller.Progress{Epoch: c.Epoch, Term: r.disk.term, Index: uint64(r.disk.committed)}
	}
	return s
}

func (r *raft) beat() {
	r.after(raftBeat, r.beat)
	now := r.n.c.now()
	if !r.leads {
		if now.Sub(r.heard) > r.patient {
			r.heard, r.patient = now, r.n.c.between(leaderTimeout, 2*leaderTimeout)
			if r.leader != "" {
				r.leader = ""
				r.changed()
			}
			r.stand(true, false)
		}
		return
	}
	here := 0
	voters := r.disk.servers().voters
	for _, v := range voters {
		if v == r.n.name || now.Sub(r.seen[v]) < leaderTimeout {
			here++
		}
	}
	if 2*here <= len(voters) && len(voters) > 1 {
		r.follow(r.disk.term, "")
		return
	}
	r.spread()
}

// follow ends this node's lead, if it has one, and takes over a term.
func (r *raft) follow(term uint64, leader string) {
	differs := r.leads || r.leader != leader || r.disk.term != term
	if r.disk.term != term {
		r.disk.term, r.disk.voted = term, ""
	}
	r.leads, r.leader = false, leader
	waiting := r.waiting
	r.waiting = nil
	for _, p := range waiting {
		p.done(errUncertain)
	}
	if differs {
		r.changed()
	}
}

// ballot asks for a vote. A trial changes nothing: it only tells a candidate whether it would win. Urgent is a candidate that knows
// that the leader is gone.
type ballot struct {
	term          uint64
	candidate     string
	lastTerm      uint64
	last          int
	trial, urgent bool
	cause         candidacy
}

// vote is the answer.
type vote struct {
	term    uint64
	granted bool
}

// stand makes this node a candidate.
func (r *raft) stand(trial, urgent bool) {
	r.standFor(candidacy{members: r.n.crm.listView(), survivors: r.known.survivors}, trial, urgent)
}

// acceptTransfer makes this node a candidate at the request of a leader.
func (r *raft) acceptTransfer() { r.standFor(candidacy{transfer: true}, false, true) }

func (r *raft) standFor(cause candidacy, trial, urgent bool) {
	voters := r.disk.servers().voters
	if r.leads || !slices.Contains(voters, r.n.name) {
		return
	}
	b := ballot{term: r.disk.term + 1, candidate: r.n.name, trial: trial, urgent: urgent, cause: cause}
	b.lastTerm, b.last = r.disk.last()
	if !trial {
		r.disk.term, r.disk.voted, r.leader, r.heard = b.term, r.n.name, "", r.n.c.now()
		r.changed()
	}
	term, votes := r.disk.term, 1
	won := func() {
		if 2*votes <= len(voters) || r.disk.term != term || r.leads || r.leader != "" {
			return
		}
		votes = -len(voters) // once is enough
		if trial {
			r.stand(false, urgent)
		} else {
			r.lead()
		}
	}
	for _, v := range voters {
		if v != r.n.name {
			callRaft(r, v, func(o *raft, reply func(vote, error)) { reply(o.judge(b), nil) }, func(a vote, err error) {
				if err == nil && a.term > max(b.term, r.disk.term) { // after a trial too, or the one with the best log may never be heard
					r.follow(a.term, "")
				} else if err == nil && a.granted {
					votes++
					won()
				}
			})
		}
	}
	won()
}

// judge answers a candidate. A node without a log gives no vote: it may have lost entries that it has confirmed.
func (r *raft) judge(b ballot) vote {
	own := r.disk.servers()
	refused := vote{term: r.disk.term}
	counts := slices.Contains(own.voters, b.candidate) || len(own.voters) == 0 && r.n.c.mistake == freshVote
	if !counts || b.term < r.disk.term || !b.urgent && r.leader != "" && r.leader != b.candidate {
		return refused
	}
	term, index := r.disk.last()
	newer := b.lastTerm > term || b.lastTerm == term && b.last >= index
	if b.trial {
		return vote{term: r.disk.term, granted: newer}
	}
	if b.term > r.disk.term {
		r.n.c.checkDeposition(r, b)
		r.follow(b.term, "")
	}
	twice := r.disk.voted != "" && r.disk.voted != b.candidate && r.n.c.mistake != doubleVote
	if !newer || twice {
		return vote{term: r.disk.term}
	}
	r.disk.voted, r.heard = b.candidate, r.n.c.now()
	return vote{term: r.disk.term, granted: true}
}

// lead begins a term with an entry of its own, because only entries of its term show a leader what is committed.
func (r *raft) lead() {
	r.leads, r.leader = true, r.n.name
	r.has, r.busy, r.seen = make(map[string]int), make(map[string]bool), make(map[string]time.Time)
	for _, v := range r.disk.servers().all() {
		r.seen[v] = r.n.c.now()
	}
	if r.abdicates() {
		return
	}
	r.known.follow(r.n.name, r.n.crm.listView())
	r.n.c.note("%s leads the log in term %d", r.n.name, r.disk.term)
	r.n.c.elected(r)
	r.opened = r.write(content.SetEpoch{Epoch: max(1, r.disk.content().Epoch)}, r.disk.servers())
	r.changed()
}

// write adds an entry and sends it.
func (r *raft) write(change content.Change, s servers) int {
	index := r.disk.append(&entry{term: r.disk.term, change: change, servers: s})
	r.count()
	r.spread()
	return index
}

// propose makes a change. done gets its result.
func (r *raft) propose(change content.Change, done func(error)) {
	if !r.leads {
		done(errNotLeader)
		return
	}
	if r.abdicates() {
		done(errFull)
		return
	}
	e := &entry{term: r.disk.term, change: change, servers: r.disk.servers()}
	if r.n.torn(func() { r.disk.append(e) }) {
		return
	}
	r.waiting = append(r.waiting, proposed{r.disk.append(e), e, done})
	r.count()
	r.spread()
}

func (r *raft) spread() {
	for _, name := range r.disk.servers().all() {
		if name != r.n.name && !r.busy[name] {
			r.send(name)
		}
	}
}

// letter is a leader's log.
type letter struct {
	term      uint64
	leader    string
	entries   []*entry
	committed int
}

func (r *raft) send(name string) {
	in := letter{r.disk.term, r.n.name, r.disk.entries, r.disk.committed}
	r.busy[name] = true
	callRaft(r, name, func(o *raft, reply func(uint64, error)) {
		if o.n.full {
			reply(0, errFull)
			return
		}
		if len(in.entries) > len(o.disk.entries) && o.n.torn(func() { o.take(in) }) {
			return
		}
		if c := o.n.c; c.now().Before(o.n.slowUntil) && len(in.entries) > len(o.disk.entries) {
			o.after(c.between(raftCall/10, 2*raftCall), func() { reply(o.take(in), nil) })
			return
		}
		reply(o.take(in), nil)
	}, func(term uint64, err error) {
		if !r.leads || r.disk.term != in.term {
			return
		}
		r.busy[name] = false
		switch {
		case err != nil:
		case term > r.disk.term:
			r.follow(term, "")
		default:
			r.seen[name], r.has[name] = r.n.c.now(), max(r.has[name], len(in.entries))
			if r.count(); r.has[name] < len(r.disk.entries) || in.committed < r.disk.committed {
				r.send(name)
			}
		}
	})
}

// take is the other side of send. It returns this node's term.
func (r *raft) take(in letter) uint64 {
	if in.term < r.disk.term {
		return r.disk.term
	}
	before := *r.disk
	r.heard = r.n.c.now()
	r.known.follow(in.leader, r.n.crm.listView())
	if r.disk.term != in.term || r.leader != in.leader || r.leads {
		r.follow(in.term, in.leader)
	}
	if at := r.disk.mistaken(in.entries); at > 0 {
		r.n.c.fail("%s and %s have different entries %d of term %d in their logs, which raft takes for the same", r.n.name, in.leader, at, in.entries[at-1].term)
	}
	if r.disk.take(in.entries, in.committed); r.disk.committed > len(r.disk.entries) {
		r.n.c.fail("%s has to give up entries that were committed", r.n.name)
		r.disk.committed = len(r.disk.entries)
	}
	if r.disk.committed != before.committed || len(r.disk.entries) != len(before.entries) {
		r.changed()
	}
	return r.disk.term
}

// count finds out what is committed.
func (r *raft) count() {
	voters := r.disk.servers().voters
	var have []int
	for _, v := range voters {
		if v == r.n.name {
			have = append(have, len(r.disk.entries))
		} else {
			have = append(have, r.has[v])
		}
	}
	slices.Sort(have)
	if len(have) == 0 {
		return
	}
	most := have[(len(have)-1)/2]
	if r.n.c.mistake == earlyCommit {
		most = len(r.disk.entries)
	}
	if most <= r.disk.committed || r.disk.entries[most-1].term != r.disk.term {
		return
	}
	r.disk.committed = most
	r.disk.content()
	var done []proposed
	r.waiting = slices.DeleteFunc(r.waiting, func(p proposed) bool {
		if p.index <= most {
			done = append(done, p)
		}
		return p.index <= most
	})
	r.changed()
	for _, p := range done {
		p.done(p.entry.err)
	}
}

// callRaft asks the log of another node.
func callRaft[T any](r *raft, name string, serve func(o *raft, reply func(T, error)), done func(T, error)) {
	to := r.n.c.node(name)
	call(r.process, to, raftCall, func() (*raft, bool) {
		if to.crm == nil {
			return nil, false
		}
		return to.crm.raft, true
	}, serve, done)
}
