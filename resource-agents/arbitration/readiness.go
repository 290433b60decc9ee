package arbitration

import (
	"cmp"
	"slices"
	"strings"
)

// Readiness is the input for the question whether a set could fail over now without losing an acknowledged write.
type Readiness struct {
	Record   Record
	Members  []Member
	Health   map[string]Health // by node
	Fencing  bool
	Paused   bool
	Failures int // ignored, as in Input
}

// Candidates returns the members that could replace the primary if its node were lost now. If there is none, why
// gives the reason.
func (r Readiness) Candidates() (nodes []string, why string) {
	primary := r.Record.Primary
	switch {
	case r.Record.Generation == 0:
		return nil, "no primary is recorded yet"
	case !slices.ContainsFunc(r.Members, func(m Member) bool { return m.Node == primary && m.Primary && !m.Dead }):
		return nil, "there is no primary"
	case r.Paused:
		return nil, "automatic failover is paused"
	case r.Health[primary].Unsafe != "":
		return nil, r.Health[primary].Unsafe
	case r.Record.Copies <= 1:
		return nil, "no replica is synchronous, so " + primary + " acknowledges commits alone"
	case r.Health[primary].HoldsQuorum:
		return nil, "the other nodes would have no quorum without " + primary
	}
	var survivors []Member
	var obstacles []string
	for _, name := range r.Record.Members {
		i := slices.IndexFunc(r.Members, func(m Member) bool { return m.Node == name })
		switch {
		case name == primary || i < 0:
			if r.Fencing {
				survivors = append(survivors, Member{Node: name, Dead: true})
			}
			if name != primary {
				obstacles = append(obstacles, name+" is lost")
			}
			continue
		case r.Members[i].Dead:
			obstacles = append(obstacles, name+" is stopped")
		case r.Members[i].IsRestored():
			obstacles = append(obstacles, name+" is restored and has not caught up")
		case r.Members[i].Term == 0:
			obstacles = append(obstacles, name+" has no usable data")
		case r.Obstacle(name) != "":
			obstacles = append(obstacles, name+" "+r.Obstacle(name))
			if !r.Health[name].IsLockable() {
				continue
			}
		default:
			nodes = append(nodes, name)
		}
		survivors = append(survivors, r.Members[i])
	}
	switch {
	case len(nodes) > 0 && Awaited(r.Record, survivors) == nil:
		return nodes, ""
	case len(obstacles) > 0:
		return nil, strings.Join(obstacles, ", ")
	}
	return nil, "without fencing, the replicas are not a majority of the servers"
}

// Obstacle says why a replica should not take over, "" if nothing speaks against it.
func (r Readiness) Obstacle(node string) string {
	return cmp.Or(r.Health[node].PromotionObstacle(), r.NetworkObstacle(node))
}

// WithoutForeignTerms corrects the members that were promoted by hand. Such a member has a term that the record never
// began, and would outrank members with newer commits. It counts with what it had when it left the set's history.
// If an election shows that no member has more, it keeps its term, and with that its own commits. The record alone does
// not show that further WAL is unacknowledged: the administrator may have let the primary continue alone too.
func WithoutForeignTerms(r Record, all []Member, health map[string]Health) []Member {
	corrected := slices.Clone(all)
	for i, m := range all {
		shared := slices.ContainsFunc(all, func(o Member) bool { return o.Node != m.Node && o.Term == m.Term })
		if r.Generation == 0 || m.Term <= r.Term || m.Node == r.Primary || shared {
			continue
		}
		for _, fork := range health[m.Node].Forks {
			if fork.Timeline <= r.Term {
				corrected[i].Term, corrected[i].Position = fork.Timeline, fork.Position
			}
		}
	}
	in := Input{Record: r, Members: slices.Clone(corrected)}
	for i, m := range corrected {
		isAhead := func(o Member) bool { return Newest(o, m) < 0 }
		if m != all[i] && in.IsComplete(m) && !slices.ContainsFunc(in.Members, isAhead) {
			corrected[i] = all[i]
		}
	}
	return corrected
}
