package cluster

import "time"

// rareFaultPause lets most clusters recover from their random faults first.
const rareFaultPause = 20 * time.Second

// appendRareFault ends some histories with a situation that random faults seldom produce. Without it, whether a planted
// mistake is found depends on the timing of a single seed.
func appendRareFault(events []event, seed uint64, s *site) []event {
	var together []kind
	switch hasRemotes, turn := seed >= firstRemoteSeed, seed%9; {
	case s.harmless || s.gentle:
	case hasRemotes && turn == 0: // a new DC has no history of a node that it cannot reach
		together = []kind{"all paths break", "everything is refreshed", "the host and the DC lose power"}
	case !hasRemotes && turn == 0:
		together = []kind{splitVote.kind}
	case !hasRemotes && turn == 1:
		together = []kind{"an order is lost"}
	}
	last := events[len(events)-1]
	for i, k := range together {
		events = append(events, event{number: len(events), kind: k, remote: min(1, len(s.remotes)),
			at: last.at + rareFaultPause + time.Duration(i)*10*time.Millisecond, last: 10 * time.Second})
	}
	return events
}

// splitVote gives a raft term several candidates, which the controller's staggered campaigns avoid.
var splitVote = faultKind{"all followers campaign at once", func(c *Cluster, _ event) {
	for _, n := range c.nodes {
		if d := n.crm; d != nil {
			d.do(func() { d.raft.acceptTransfer() })
		}
	}
}}
