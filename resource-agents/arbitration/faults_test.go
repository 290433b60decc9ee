package arbitration

import (
	"slices"
	"time"
)

// defect is a lasting fault of a server whose node stays in the cluster.
type defect string

const (
	linkCut        defect = "its replication link is cut"
	loginRefused   defect = "it refuses the agent"
	volumeMissing  defect = "a volume is missing"
	promotionFails defect = "its promotions fail"
)

var defects = []defect{linkCut, loginRefused, volumeMissing, promotionFails}

// streams reports whether WAL can flow between two servers.
func streams(a, b *server) bool {
	works := func(s *server) bool { return s.defect != linkCut && s.defect != volumeMissing }
	return connected(a, b) && works(a) && works(b)
}

// isManaged reports whether the agent can change the server.
func (s *server) isManaged() bool {
	return s.up && s.defect != loginRefused && s.defect != volumeMissing
}

func (w *world) damage(s *server, d defect) {
	w.say("%s: %s", s.name, d)
	if s.stopped = (Watermark{}); s.published != nil {
		s.stopped = s.published.AsStopped().Stopped
	}
	if up := s.up; d == volumeMissing || s.defect == volumeMissing {
		w.crash(s)
		s.up = up
	}
	s.defect = d
}

// verified is the report that the agent publishes.
func (w *world) verified(s *server) Member {
	m := s.report()
	switch {
	case s.defect == volumeMissing:
		return Member{Node: s.name, Dead: true, Stopped: s.stopped}
	case m.Term != 0 && !w.reachesWatermark(s):
		return m.AsRestored()
	}
	return m
}

func (w *world) reachesWatermark(s *server) bool {
	m := s.report()
	return w.forgets || !s.watermark.Binds(w.record, s.name) || s.watermark.IsReachedBy(Horizon{m.Term, m.Position})
}

// trackWatermark is what a monitor does with the watermark.
func (w *world) trackWatermark(s *server) {
	if p := s.source; s.watermark.Unbounded && p != nil && p.primary && p.name == w.record.Primary && streams(s, p) {
		s.watermark = Watermark{Generation: w.record.Generation, Horizon: Horizon{p.term, uint64(len(p.log))}}
	}
	if m := s.report(); m.Term != 0 && w.reachesWatermark(s) {
		s.watermark = Watermark{Generation: w.record.Generation, Horizon: Horizon{m.Term, m.Position}}
	}
}

// trackQuorumPosition notes what the primary's previous report shows under the present record, as a monitor does. A
// later primary that lacked this write would keep its replicas from being rewound.
func (w *world) trackQuorumPosition(p *server) {
	if at := w.record.QuorumPosition(p.health); at > 0 && p.name == w.record.Primary &&
		w.record.IsDurable(Horizon{p.log[at-1].term, at}) {
		w.confirmed[p.log[at-1]] = int(at) - 1
	}
	p.health = Health{Primary: true, Position: uint64(len(p.log))}
	for _, s := range w.servers {
		if n := len(s.log); s.source == p && streams(s, p) && n > 0 && n <= len(p.log) && s.log[n-1] == p.log[n-1] {
			p.health.Senders = append(p.health.Senders, Sender{Node: s.name, Flushed: uint64(n)})
		}
	}
}

// checkComplete requires a new primary to have the writes that were acknowledged, or noted as such.
func (w *world) checkComplete(s *server) {
	for kind, writes := range map[string]map[write]int{"acknowledged": w.acked, "confirmed": w.confirmed} {
		for a, i := range writes {
			if s.lacks(a, i) {
				w.fault("%s lacks the %s write %v", s.name, kind, a)
			}
		}
	}
}

func (s *server) lacks(a write, at int) bool { return at >= len(s.log) || s.log[at] != a }

// restore puts a data directory back. A base backup is recognizable, and can replace a server that has crashed. A
// snapshot is not, so only the watermark of a clean stop reveals it.
func (w *world) restore(s *server) {
	if len(s.backup) == 0 || w.record.Generation == 0 {
		return
	}
	w.hasRestored = true
	isSnapshot, up := w.rng.IntN(2) == 0, s.up
	if isSnapshot {
		w.trackWatermark(s)
	} else {
		s.watermark = s.watermark.AfterRestore(w.record)
	}
	w.say("%s is put back to %d of %d writes; snapshot: %v", s.name, len(s.backup), len(s.log), isSnapshot)
	w.crash(s)
	s.log, s.claim, s.up = slices.Clone(s.backup), 0, up
}

// misbehave is one random event of these kinds.
func (w *world) misbehave(s *server) {
	switch k := w.rng.IntN(10); {
	case k < 3:
		s.backup = slices.Clone(s.log)
	case k < 4:
		w.restore(s)
	case k < 6:
		w.damage(s, defects[w.rng.IntN(len(defects))])
	default:
		for _, o := range w.servers {
			if o.defect != "" {
				w.damage(o, "")
			}
		}
	}
}

// snapshot is what the agents have published, with the probes and refusals that their monitors would report.
func (w *world) snapshot(members []Member) Snapshot {
	view := Snapshot{Record: w.record, Members: members, Health: map[string]Health{}, Fencing: w.fencing,
		FailedPromotions: map[string]int{}}
	for _, s := range w.servers {
		var h Health
		if s.defect == loginRefused {
			h.Login = LoginRefused
		}
		for _, o := range w.servers {
			if o != s && o.up && s.isManaged() {
				p := Probe{Node: o.name, Generation: w.record.Generation, Result: ProbeOK}
				if !streams(s, o) {
					p.Result = ProbeNoAnswer
				}
				h.Probes = append(h.Probes, p)
			}
		}
		view.Health[s.name], view.FailedPromotions[s.name] = h, s.failures
	}
	return view
}

// schedule is the cluster's choice: the member with the highest promotion score, "" if none has one.
func (w *world) schedule(members []Member) (choice string) {
	view, best := w.snapshot(members), 0
	for _, m := range members {
		if score := view.Score(m.Node); score > best {
			choice, best = m.Node, score
		}
	}
	return choice
}

// runCalm simulates seconds without new faults.
func (w *world) runCalm(seconds int) {
	for range seconds {
		w.now = w.now.Add(time.Second)
		for _, s := range w.servers {
			if s.isManaged() {
				w.publish(s)
			}
		}
		w.arbitrate()
		for _, s := range w.servers {
			for range 5 {
				w.replicate(s)
			}
			if s.primary {
				w.write(s, 1)
				w.upkeep(s)
				w.acknowledge(s)
			}
		}
	}
}

// failoverSeconds is how soon writes have to resume after a failover that the status has promised.
const failoverSeconds = 10

// checkLiveness gives a replica a defect, and then removes the primary if the status promises a failover.
func (w *world) checkLiveness() {
	primary, victim := w.named(w.record.Primary), w.servers[w.rng.IntN(len(w.servers))]
	if primary == nil || !primary.primary || slices.ContainsFunc(w.servers, func(s *server) bool { return !s.up }) {
		return
	}
	if victim != primary {
		w.damage(victim, defects[w.rng.IntN(len(defects))])
	}
	w.runCalm(5)
	var members []Member
	for _, s := range w.servers {
		members = append(members, w.verified(s))
	}
	candidates, _ := w.snapshot(members).Readiness().Candidates()
	// No status can foresee a failing promotion, and min_standbys may demand more replicas than are left.
	if !slices.ContainsFunc(candidates, func(node string) bool { return w.named(node).defect == "" }) ||
		len(candidates) <= w.least {
		w.checkRestart(primary)
		return
	}
	w.promised++
	if w.rng.IntN(2) == 0 {
		w.say("%s dies after the status has promised a failover to %v", primary.name, candidates)
		w.crash(primary)
	} else { // its address moves away, so it is demoted with WAL that nobody can fetch
		w.damage(primary, linkCut)
		w.write(primary, 2)
		primary.primary = false
	}
	before := len(w.acked)
	w.runCalm(failoverSeconds)
	w.stuck = len(w.acked) == before
}

// checkRestart restarts a primary that nothing could replace. It has every write, so it has to get its role back.
func (w *world) checkRestart(primary *server) {
	w.say("%s restarts", primary.name)
	w.crash(primary)
	primary.up = true
	w.runCalm(failoverSeconds)
	w.stuck = !slices.ContainsFunc(w.servers, func(s *server) bool { return s.primary })
}

// lowerRule is the upkeep of a primary that refuses its agent. The reload is not confirmed, and may get lost.
func (w *world) lowerRule(p *server) {
	view, next := Snapshot{Record: w.record, Members: w.observe(p, w.record).Members}, w.record
	next.Rule = view.LowerRule(w.least)
	if p.rule.Copies > max(view.CountRunning(), w.least+1) && w.claim(p, view.Record, next) && w.rng.IntN(4) > 0 {
		w.say("%s lowers its rule to %v", p.name, next.Rule)
		p.rule = Rule{max(next.Copies, w.least+1), next.Members}
	}
}
