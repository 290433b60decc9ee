package arbitration

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// write is an entry of a member's log. Its id is unique.
type write struct {
	term uint64
	id   int
}

// server is a member of a simulated set: a database and what looks after it.
type server struct {
	stopped Watermark // what it has published when it was last stopped
	name    string
	up      bool
	side    int // members on the same side hear each other
	log     []write
	primary bool
	term    uint64 // of the primary
	done    int    // its writes before this one are acknowledged
	rule    Rule   // that it enforces
	busy    bool   // being promoted, and does nothing else until that has ended
	source  *server
	relays  bool // its source is a candidate, which its reports omit
	crashes int
	locked  int
	claim   int // on its disk, as the log is
	// published is what it last said of itself, which others go by; nil after a restart.
	published *Member
	watermark Watermark
	health    Health // of its last monitor as the primary
	backup    []write
	defect    defect
	failures  int // of its promotions
}

// world is a set in a cluster that fails at random. The record is replicated by the cluster: only a side with a majority changes it, and
// only from the version that was read.
type world struct {
	rng          *rand.Rand
	now          time.Time
	servers      []*server
	record       Record
	fencing      bool
	least        int
	arbiter      *Machine
	hasRestored  bool     // a backup may have replaced the only copy of a write
	misbehaves   bool     // servers get defects, and are restored
	forgets      bool     // a planted mistake: watermarks are ignored
	skipsRecheck bool     // a planted mistake: locks are not checked again
	isUnstable   bool     // promotions are slow, and faults come during elections
	promised     int      // failovers that the status has promised
	late         []func() // promotions that were decided and have not ended
	quiet        bool     // no new faults
	wears        bool     // disks are replaced, and replicas take a new base backup
	gives        bool     // an administrator gives up the newest writes
	written      int
	acked        map[write]int // with their place in the log
	confirmed    map[write]int // by QuorumPosition
	taken        uint64        // the newest term in which a write was acknowledged
	broken       []string      // acknowledged writes that are lost, or acknowledged by two
	stuck        bool          // nothing is acknowledged although every member is there
	promoted     int
	trace        []string
}

// patience is what a primary gets to see that it has lost its quorum. A simulated one never sees that: no write may get lost all the same.
const patience = 2 * time.Second

func newWorld(seed uint64) *world {
	rng := rand.New(rand.NewPCG(seed, 1))
	w := &world{rng: rng, now: time.Unix(1000, 0), fencing: rng.IntN(2) == 0, acked: map[write]int{}, arbiter: New(patience)}
	w.confirmed = map[write]int{}
	w.gives, w.misbehaves = seed%4 == 3, seed%3 != 0
	w.isUnstable = seed%5 == 0
	n := 3 + rng.IntN(5)
	if w.wears = seed%2 == 0; seed%8 == 0 {
		n, w.fencing = 2, true
	}
	var names []string
	for i := range n {
		s := &server{name: fmt.Sprintf("n%d", i+1), up: true}
		w.servers, names = append(w.servers, s), append(names, s.name)
	}
	if n > 3 && rng.IntN(3) == 0 {
		w.least = 1 + rng.IntN(2)
	}
	// A third of the sets is new: one member has the data, and nothing is recorded.
	w.record.Rule = Rule{1, names}
	fresh := rng.IntN(3) == 0
	for i, s := range w.servers {
		if i == 0 || !fresh {
			s.log = []write{{1, -1}}
		}
	}
	if !fresh {
		w.record = Record{1, "n1", "s1", 1, Rule{max(n/2, w.least) + 1, names}}
	}
	return w
}

func (w *world) say(format string, args ...any) {
	w.trace = append(w.trace, fmt.Sprintf("%5.1fs ", w.now.Sub(time.Unix(1000, 0)).Seconds())+fmt.Sprintf(format, args...))
}

func (w *world) fault(format string, args ...any) {
	w.say("BROKEN: "+format, args...)
	w.broken = append(w.broken, fmt.Sprintf(format, args...))
}

func (w *world) named(name string) *server {
	for _, s := range w.servers {
		if s.name == name {
			return s
		}
	}
	return nil
}

func connected(a, b *server) bool { return a.up && b.up && a.side == b.side }

// quorate reports whether a server is on the side with a majority of the nodes. Of two nodes one goes on alone; if both are there and do not hear
// each other, the first one has won the race to fence the other.
func (w *world) quorate(s *server) bool {
	if len(w.servers) == 2 {
		return s.up && (s == w.servers[0] || !w.servers[0].up || w.servers[0].side == s.side)
	}
	n := 0
	for _, o := range w.servers {
		if connected(s, o) {
			n++
		}
	}
	return 2*n > len(w.servers)
}

// claim changes the record if nobody else has since it was read.
func (w *world) claim(s *server, read, next Record) bool {
	if !w.quorate(s) || read.Generation != w.record.Generation || !read.Rule.Equal(w.record.Rule) {
		return false
	}
	w.record = next
	return true
}

// replicate gives a standby some of what its source has.
func (w *world) replicate(s *server) {
	from := s.source
	if from == nil || !streams(s, from) || s.primary {
		return
	}
	// A write stands behind the same writes in every log.
	same := min(len(s.log), len(from.log))
	if len(s.log) == 0 { // a copy counts when it is whole
		if from.primary && w.rng.IntN(8) == 0 {
			s.log, s.watermark = slices.Clone(from.log), Watermark{}
		}
		return
	}
	for same > 0 && s.log[same-1] != from.log[same-1] {
		same--
	}
	if same < len(s.log) && !from.primary {
		return // only a primary causes a rewind
	}
	more := min(len(from.log)-same, 1+w.rng.IntN(4))
	if same < len(s.log) && from.primary { // a rewind ends when the server has caught up
		more, s.watermark = len(from.log)-same, Watermark{}
	}
	s.log = append(s.log[:same], from.log[same:same+more]...)
}

// hasDiverged reports whether a server has writes that another one lacks.
func (s *server) hasDiverged(from *server) bool {
	last := len(s.log) - 1
	return last >= 0 && from.lacks(s.log[last], last)
}

// acknowledge answers the clients whose writes have enough copies.
func (w *world) acknowledge(p *server) {
	for i := p.done; i < len(p.log); i++ {
		copies := 0
		for _, s := range w.servers {
			if slices.Contains(p.rule.Members, s.name) &&
				(s == p || s.source == p && streams(s, p) && i < len(s.log) && s.log[i] == p.log[i]) {
				copies++
			}
		}
		if copies < p.rule.Copies {
			return
		}
		if copies <= w.least {
			w.fault("%s acknowledges a write that %d standbys have, and %d were asked for", p.name, copies-1, w.least)
		}
		p.done++
		w.acked[p.log[i]] = i
		if p.term < w.taken {
			w.fault("%s acknowledges a write of term %d after one of term %d", p.name, p.term, w.taken)
		}
		w.taken = p.term
	}
}

// upkeep is one pass of a primary over its rule, which may end between any two steps.
func (w *world) upkeep(p *server) {
	present := []string{p.name}
	for _, s := range w.servers {
		if s != p && s.source == p && streams(s, p) && w.verified(s).Term != 0 {
			present = append(present, s.name)
		}
	}
	lockable := slices.DeleteFunc(slices.Clone(present), func(name string) bool { return !w.named(name).isManaged() })
	if len(lockable) > max(1, w.least) { // the last replica stays even if it cannot be locked
		present = lockable
	}
	read := w.record
	if read.Primary != p.name || !p.primary {
		return
	}
	if !p.isManaged() {
		w.lowerRule(p)
		return
	}
	w.trackQuorumPosition(p)
	for range 1 + w.rng.IntN(4) {
		step := Upkeep{Recorded: read.Rule, Enforced: p.rule, Present: present, Least: w.least}.Next()
		next := read
		next.Rule = step.Rule
		switch step.Do {
		case Nothing:
			return
		case Enforce:
			p.rule = step.Rule
			continue
		case Confirm:
			if !w.settled(p, step.Rule) {
				return
			}
		}
		if !w.claim(p, read, next) {
			return
		}
		w.say("%s records %v", p.name, next.Rule)
		read = next
	}
}

// settled waits a moment for everything that the primary has to be where a rule wants it.
func (w *world) settled(p *server, r Rule) bool {
	copies := 0
	for _, s := range w.servers {
		for range 4 {
			w.replicate(s)
		}
		if slices.Contains(r.Members, s.name) && (s == p || s.source == p && streams(s, p) && len(s.log) > 0 &&
			s.log[len(s.log)-1] == p.log[len(p.log)-1]) {
			copies++
		}
	}
	return copies >= r.Copies
}

// report is what a server says of itself.
func (s *server) report() Member {
	m := Member{Node: s.name, Site: "s" + s.name[1:], Primary: s.primary, Locked: s.locked, Claim: s.claim, Position: uint64(len(s.log))}
	if len(s.log) > 0 {
		m.Term = s.log[len(s.log)-1].term
	}
	if s.source != nil && !s.relays {
		m.Source = s.source.name
	}
	return m
}

// publish tells the others how a server is doing.
func (w *world) publish(s *server) {
	w.trackWatermark(s)
	m := w.verified(s)
	s.published = &m
}

// write has clients write something.
func (w *world) write(p *server, n int) {
	for range n {
		w.written++
		p.log = append(p.log, write{p.term, w.written})
	}
}

// empty takes the database of a server, because its disk is replaced or an administrator wants a new copy. Where the others might lack something
// then, that is no fault of the arbitration.
func (w *world) empty(s *server) {
	rest := []Member{{Node: s.name}}
	for _, o := range w.servers {
		if o != s {
			rest = append(rest, w.verified(o))
		}
	}
	record := w.record
	if len(w.late) > 0 { // the last primary's data alone may no longer suffice in the next generation
		record.Primary = ""
	}
	if s.primary || record.Generation == 0 || Awaited(record, rest) != nil {
		return
	}
	w.say("%s has no data any more", s.name)
	up := s.up
	w.trackWatermark(s) // it is stopped cleanly first
	w.crash(s)
	s.log, s.claim, s.up = nil, 0, up
}

// giveUp is an administrator who goes on without the newest writes. He switches off what the majority does not hear.
func (w *world) giveUp() {
	var heir *server
	for _, s := range w.servers {
		if (s.primary || s.busy) && w.quorate(s) { // hcs refuses while a missing server may be running
			return
		}
	}
	for _, s := range w.servers {
		if !w.quorate(s) {
			w.crash(s)
		} else if len(s.log) > 0 && (heir == nil || Newest(s.report(), heir.report()) < 0) {
			heir = s
		}
	}
	if heir == nil || w.record.Generation == 0 {
		return
	}
	w.record = w.record.Without(heir.report())
	w.say("everybody goes on with what %s has", heir.name)
	maps.DeleteFunc(w.acked, heir.lacks)
	maps.DeleteFunc(w.confirmed, heir.lacks)
}

// bury has some servers never come back, and reports whether the others have to go on by themselves.
func (w *world) bury() bool {
	lost := w.rng.IntN((len(w.servers) + 1) / 2)
	if w.rng.IntN(2) == 0 { // all are back
		if lost = 0; !w.hasRestored {
			return true
		}
	}
	var all []Member
	for i, at := range w.rng.Perm(len(w.servers)) {
		s := w.servers[at]
		if i >= lost {
			all = append(all, w.verified(s))
			continue
		}
		w.say("%s is gone for good", s.name)
		w.crash(s)
		if w.fencing {
			all = append(all, Member{Node: s.name, Dead: true})
		}
	}
	return len(w.servers)-lost > w.least && Awaited(w.record, all) == nil
}

func (w *world) crash(s *server) {
	s.up, s.busy, s.primary, s.source, s.locked, s.published = false, false, false, nil, 0, nil
	s.crashes++
}

func (w *world) String() string { return strings.Join(w.trace, "\n") }
