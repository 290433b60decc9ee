package ticket

import (
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

const (
	renewalInterval = time.Second
	// minRemoteLease leaves the stops to a DC that is alive, which orders them across nodes.
	minRemoteLease = 5 * time.Second
)

// Renewals passes the leases on to the remote nodes, which would otherwise outlive those of a cluster that is gone. The
// zero value is that of a DC before its first plan, and leaves them with the leases that they have.
type Renewals struct {
	hasPlanned bool
	steps      map[string][]api.LeaseStep // by ticket
	// holds says of each node that has joined whether it has leases.
	holds map[string]bool
	due   time.Time // zero if no node has or needs one
}

// TakePlan makes a renewal due at once, because a resource may have become unmanaged.
func (r *Renewals) TakePlan(now time.Time, steps map[string][]api.LeaseStep) {
	if !r.hasPlanned || len(steps)+len(r.steps) > 0 {
		r.hasPlanned, r.steps, r.due = true, steps, now
	}
}

// TakeJoin follows a remote node that has joined. Its leases may be those of any DC.
func (r *Renewals) TakeJoin(now time.Time, node string, hasLeases bool) {
	if r.holds == nil {
		r.holds = make(map[string]bool)
	}
	if r.holds[node] = hasLeases; hasLeases && r.hasPlanned {
		r.due = now
	}
}

// Deadline is when TakeDue has to be called, zero for never.
func (r *Renewals) Deadline() time.Time { return r.due }

// TakeDue returns the nodes whose leases have to be sent now.
func (r *Renewals) TakeDue(now time.Time, isJoined func(node string) bool) []string {
	if r.due.IsZero() || now.Before(r.due) {
		return nil
	}
	if r.due = (time.Time{}); len(r.steps) > 0 {
		r.due = now.Add(renewalInterval)
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.holds)),
		func(node string) bool { return !isJoined(node) || len(r.steps) == 0 && !r.holds[node] })
}

// Issue returns the leases that go with a call to a node, nil to leave it those that it has. A ticket that is granted
// without a lease has none, and one that is not granted has ended.
func (r *Renewals) Issue(now time.Time, node string, isInMaintenance bool, leases *Leases) *api.RemoteLeases {
	if !r.hasPlanned || len(r.steps) == 0 && !r.holds[node] {
		return nil
	}
	issued := &api.RemoteLeases{}
	for _, id := range slices.Sorted(maps.Keys(r.steps)) {
		if remaining, ends := leases.findRemaining(now, id); ends && !isInMaintenance {
			issued.Tickets = append(issued.Tickets, api.RemoteLease{Ticket: id, Steps: r.steps[id],
				Remaining: max(remaining, minRemoteLease).Milliseconds()})
		}
	}
	r.holds[node] = len(issued.Tickets) > 0
	return issued
}

func (l *Leases) findRemaining(now time.Time, id string) (remaining time.Duration, ends bool) {
	i := slices.IndexFunc(l.tickets, func(t timedTicket) bool { return t.ID == id && t.Granted })
	if i < 0 {
		return 0, true
	}
	return l.tickets[i].end.Sub(now), l.tickets[i].isLeased()
}
