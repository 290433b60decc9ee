package arbitration

import (
	"slices"
	"time"
)

// AsStopped returns the report of a member that is stopped while another one is about to be promoted. If it was locked,
// the report keeps where its WAL ends.
func (m Member) AsStopped() Member {
	stopped := Member{Node: m.Node, Dead: true}
	if m.Locked != 0 && m.Term != 0 && m.Source == "" {
		stopped.Stopped = Watermark{Generation: m.Locked, Horizon: Horizon{m.Term, m.Position}}
	}
	return stopped
}

// isHandedOver reports whether one of the named members has all WAL of the last primary, which was locked and then
// stopped. That includes every acknowledged write, however many other members are absent.
func (in Input) isHandedOver(names []string) bool {
	r := in.Record
	end := Snapshot{Members: in.Members}.Member(r.Primary).Stopped
	return end.Generation == r.Generation && end.Timeline == r.Term && r.Generation > 0 &&
		slices.ContainsFunc(in.Members, func(x Member) bool {
			return slices.Contains(names, x.Node) && slices.Contains(r.Members, x.Node) &&
				x.Term == end.Timeline && x.Position >= end.Position
		})
}

// explainFutility says why waiting cannot give the chosen candidate enough locked members, "" if it may. The cluster
// neither starts nor locks another server during a promotion, so only a late report is worth some time.
func (in Input) explainFutility(isOverdue bool) string {
	missing := Awaited(in.Record, in.Members)
	isUnknown := func(name string) bool {
		return !slices.ContainsFunc(in.Members, func(x Member) bool { return x.Node == name })
	}
	switch {
	case in.Choice == "":
	case missing != nil && slices.ContainsFunc(in.Members, Member.IsRestored):
		return "a restored server may lack acknowledged commits"
	case in.Record.Generation == 0, !in.isLocked(Snapshot{Members: in.Members}.Member(in.Choice)):
	case missing != nil && !slices.ContainsFunc(missing, isUnknown):
		return "the election needs servers that are stopped or have no data: " + list(missing)
	case isOverdue:
		return "too few members have stopped replicating in time"
	}
	return ""
}

// staleReportTime is how long a demoted primary's last report may take to be replaced.
const staleReportTime = 3 * time.Second

// yieldToRival ends a promotion beside an unfenced primary that has returned. The cluster demotes that only afterwards.
func (m *Machine) yieldToRival(now time.Time, in Input) []Output {
	i := slices.IndexFunc(in.Members, func(x Member) bool { return x.Primary && !x.Dead && x.Node != in.Choice })
	switch {
	case i < 0 || in.Choice == "":
		m.rivalSeen = time.Time{}
	case m.rivalSeen.IsZero():
		m.rivalSeen = now
	case now.Sub(m.rivalSeen) >= staleReportTime:
		return []Output{{Do: Yield, Node: in.Choice, Why: in.Members[i].Node + " is still a primary"}}
	}
	return nil
}

// MayStreamFrom reports whether a locked replica may stream from the candidate before its promotion. It may not if an
// earlier promotion may still be in flight there: it would confirm the commits of a generation that has ended.
func (r Record) MayStreamFrom(candidate Member) bool {
	mayBePromoting := candidate.Node == r.Primary || candidate.Locked != 0 && over(candidate.Locked, r)
	return !mayBePromoting && !candidate.Primary && !candidate.Dead
}
