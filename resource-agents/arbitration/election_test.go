package arbitration

import "slices"

// carryOut does what the arbiter has ordered. Any order may get lost.
func (w *world) carryOut(orders []Output, read Input) {
	for _, o := range orders {
		s := w.named(o.Node)
		if s == nil || !s.isManaged() || s.busy || !w.quiet && w.rng.IntN(6) == 0 {
			continue
		}
		switch o.Do {
		case Lock:
			s.source, s.locked, s.relays = nil, read.Record.Generation, false
			if w.quiet || w.rng.IntN(6) > 0 {
				w.publish(s)
				w.relay(s, read)
			}
		case Fetch:
			if from := w.named(o.From); s.hasDiverged(from) {
				s.failures++
			} else {
				s.source, s.relays = from, false
				w.publish(s)
			}
		case Yield:
			s.failures++
		case Follow:
			s.published = nil // first nobody may count its lock any more
			s.source, s.locked, s.relays = w.named(o.From), 0, false
			w.publish(s)
		case Demote:
			s.primary, s.source = false, nil
			w.publish(s)
		case Promote:
			isBusy := slices.ContainsFunc(w.servers, func(o *server) bool { return o.busy && w.quorate(o) })
			if isBusy && w.rng.IntN(8) > 0 {
				continue // the cluster promotes one at a time, unless it has forgotten the first one
			}
			if !w.quiet && w.rng.IntN(2) == 0 {
				w.postpone(s, func() { w.promote(s, read) })
			} else {
				w.promote(s, read)
			}
		}
	}
}

// relay has a replica that was just locked stream from the candidate.
func (w *world) relay(s *server, read Input) {
	candidate := w.named(read.Choice)
	if candidate != nil && candidate != s && read.Record.MayStreamFrom(candidate.report()) && w.verified(s).Term != 0 {
		s.source, s.relays = candidate, true
	}
}

// postpone interrupts a promotion until goOn.
func (w *world) postpone(s *server, rest func()) {
	s.busy = true
	w.late = append(w.late, rest)
}

// goOn has the promotions take place that were decided.
func (w *world) goOn() {
	late := w.late
	w.late = nil
	for _, s := range w.servers {
		s.busy = false
	}
	for _, do := range late {
		do()
	}
}

// arbitrate is a step of the side with a majority. It fences everybody else first, if it can.
func (w *world) arbitrate() {
	var in Input
	in.Record, in.Quorate = w.record, true
	for _, s := range w.servers {
		if !w.quorate(s) {
			if w.fencing {
				w.crash(s)
				in.Members = append(in.Members, Member{Node: s.name, Dead: true})
			}
			continue
		}
		if s.published == nil {
			w.publish(s)
		}
		in.Members = append(in.Members, *s.published)
	}
	if !slices.ContainsFunc(w.servers, w.quorate) {
		return
	}
	switch k := w.rng.IntN(3); {
	case slices.ContainsFunc(in.Members, func(m Member) bool { return m.Primary }):
	case w.quiet || k == 0:
		in.Choice = w.schedule(in.Members)
	case k == 1:
		in.Choice = w.servers[w.rng.IntN(len(w.servers))].name
	}
	for _, s := range w.servers {
		if in.Choice != "" && !streams(s, w.named(in.Choice)) {
			in.Unreachable = append(in.Unreachable, s.name)
		}
	}
	view := w.snapshot(in.Members)
	for _, m := range in.Members {
		view.Online = append(view.Online, m.Node)
	}
	in.Unlockable = view.ListUnlockable()
	w.carryOut(w.arbiter.Step(w.now, in), in)
}

// promote makes a server the primary, as an agent does: it records the next generation before it takes writes.
func (w *world) promote(s *server, in Input) {
	read := in.Record
	if !s.up || s.primary || s.locked != read.Generation || s.report().Source != "" || w.verified(s).Term == 0 {
		return
	}
	s.source = nil // a candidate ends its own relay
	if s.defect == promotionFails {
		s.failures++
		return
	}
	next := read.After(s.report())
	if !in.IsPrimaryUnknown() {
		s.claim = next.Generation
	}
	if !w.claim(s, read, next) {
		return
	}
	if in.IsPrimaryUnknown() && !w.skipsRecheck && !w.observe(s, read).IsComplete(s.report()) {
		w.say("%s finds that a lock has ended", s.name)
		s.failures++
		return
	}
	s.claim = next.Generation
	s.watermark = Watermark{Generation: next.Generation, Horizon: Horizon{s.report().Term, uint64(len(s.log))}}
	if !w.quiet && w.rng.IntN(8) == 0 {
		w.say("%s dies while it is promoted", s.name)
		s.failures++
		w.crash(s)
		return
	}
	if !w.quiet && w.rng.IntN(8) == 0 {
		w.say("%s is not promoted after all", s.name)
		s.failures++
		return
	}
	if !w.quiet && w.rng.IntN(3) == 0 {
		w.say("%s pauses in its promotion", s.name)
		crashes := s.crashes
		w.postpone(s, func() {
			if s.crashes == crashes {
				w.takeWrites(s, next)
			}
		})
		return
	}
	w.takeWrites(s, next)
}

// takeWrites ends a promotion. If it has paused, another server may have been promoted since.
func (w *world) takeWrites(s *server, next Record) {
	w.say("%s is primary %d with %d writes; %v", s.name, next.Generation, len(s.log), next.Rule)
	if next.Generation == w.record.Generation {
		w.checkComplete(s)
	}
	for _, o := range w.servers {
		o.failures = 0
	}
	w.promoted++
	s.primary, s.locked, s.term, s.rule = true, 0, next.Term, Rule{max(next.Copies, w.least+1), next.Members}
	s.done, s.claim, s.health = len(s.log), 0, Health{}
	w.write(s, 1)
	w.publish(s)
}

// observe returns the reports that a server can read.
func (w *world) observe(s *server, r Record) Input {
	in := Input{Record: r}
	for _, o := range w.servers {
		if connected(s, o) && o.published != nil {
			in.Members = append(in.Members, *o.published)
		}
	}
	return in
}

// disturbElection isolates primaries and candidates, and restarts the replicas that they count on. The other faults
// seldom come in such quick succession.
func (w *world) disturbElection() {
	s := w.servers[w.rng.IntN(len(w.servers))]
	switch {
	case len(w.late) > 0 && w.rng.IntN(30) == 0:
		w.isolate(nil)
		w.goOn()
	case !s.up || w.rng.IntN(4) > 0:
	case s.busy || s.primary && len(w.late) == 0 && w.rng.IntN(4) == 0:
		w.say("%s is isolated", s.name)
		w.isolate(s)
	case s.locked != 0 && s.name == w.record.Primary && s.defect == "":
		w.damage(s, volumeMissing) // it is stopped after its demotion
	case s.locked != 0 && len(w.late) > 0:
		w.say("%s restarts", s.name)
		w.crash(s)
		s.up = true
	}
}

// isolate connects all servers except one, which may be nil.
func (w *world) isolate(s *server) {
	for _, o := range w.servers {
		if o.side = 0; o == s {
			o.side = 1
		}
	}
}
