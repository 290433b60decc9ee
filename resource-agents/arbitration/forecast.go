package arbitration

import (
	"fmt"
	"slices"
)

// ForecastOutage says why commits would stop if some nodes were lost now, for reasons that no promotion score shows. It
// is "" if there is no such reason, or if the nodes run no server of a set that has a primary.
func (r Readiness) ForecastOutage(lost []string, minStandbys int) string {
	s := Snapshot{Record: r.Record, Members: r.Members, Fencing: r.Fencing}
	isLost := func(m Member) bool { return !m.Dead && slices.Contains(lost, m.Node) }
	if !s.hasPrimary() || !slices.ContainsFunc(s.Members, isLost) {
		return ""
	}
	s.Members = slices.DeleteFunc(slices.Clone(s.Members), isLost)
	replicas := -1 // one of the servers is the primary
	for _, m := range s.Members {
		s.Online = append(s.Online, m.Node)
		if kind := r.Health[m.Node].Kind; !m.Dead && m.Term != 0 && kind != Asynchronous && kind != Delayed {
			replicas++
		}
	}
	subject, config := "a new primary", r.Health[r.Record.Primary].Config
	if s.hasPrimary() {
		subject = "the primary"
	} else {
		isUnlockable := func(m Member) bool { return !m.Dead && !r.Health[m.Node].IsLockable() }
		s.Members = slices.DeleteFunc(s.Members, isUnlockable)
	}
	switch {
	case s.IsBlocked():
		return "too few usable servers would remain to guarantee every acknowledged commit"
	case replicas >= 0 && replicas < minStandbys:
		return fmt.Sprintf("%s would have %d of the %d replicas that min_standbys requires, so commits would wait",
			subject, replicas, minStandbys)
	case s.hasPrimary() && config.ReloadBlocked && s.CountRunning() < r.Record.Copies:
		return "commits would wait, because " + r.Record.Primary + " cannot change its settings: " + config.Error
	}
	return ""
}
