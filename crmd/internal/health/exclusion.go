package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/fencekind"
)

// Policy is what the cluster's configuration says about partitions.
type Policy struct {
	Fencing bool
	// PowerFencing is set if a fenced node cannot answer any more. Fabric fencing leaves it running.
	PowerFencing bool
	// IgnoreQuorum is no-quorum-policy=ignore.
	IgnoreQuorum bool
}

// PolicyOf reads the policy of a CIB.
func PolicyOf(doc *cibxml.Element, now time.Time) Policy {
	f := devices.Read(doc, now)
	fabric := slices.ContainsFunc(f.Devices, func(d api.FenceDevice) bool {
		return d.Unfencing || fencekind.Classify(d.Agent).IsFabric()
	})
	noQuorum := effective.New(doc, now).Options().NoQuorum
	return Policy{Fencing: f.Enabled, PowerFencing: f.Enabled && !fabric,
		IgnoreQuorum: noQuorum == effective.QuorumIgnore}
}

// Rejoin tracks whether this node has caught up with the cluster since crmd started, or since it was without quorum.
// Until then, its status section may not show that another node has taken over. The zero value is for a new crmd.
type Rejoin struct {
	caughtUp bool
	lost     bool      // it has had quorum before
	regained time.Time // zero while it has none
}

// Step takes the current view and CIB. It has to be called for every view.
func (r *Rejoin) Step(now time.Time, v *api.View, doc *cibxml.Element) {
	switch {
	case v == nil:
	case v.Stale || !v.Quorum.Quorate:
		*r = Rejoin{lost: r.lost || !r.regained.IsZero()}
	case r.regained.IsZero():
		r.regained = now
	}
	if r.caughtUp || r.regained.IsZero() || r.lost && now.Sub(r.regained) < settleTime(v) {
		return
	}
	r.caughtUp = !slices.ContainsFunc(v.Members, func(m api.Member) bool {
		return nodeState(doc, m.Name).Get("join") != "member"
	})
}

// settleTime is how long after a change of the membership every running node has noticed it. Each one does so after
// a token, or finds its view stale.
func settleTime(v *api.View) time.Duration { return 2 * time.Duration(v.Token) * time.Millisecond }

// checkMembership says why this node cannot know whether its resources should serve, or returns "".
func (f *Facts) checkMembership() string {
	switch {
	case f.Fenced:
		return "this node has been fenced"
	case f.View == nil:
		return "this node has not joined the cluster yet"
	case f.View.Stale:
		return "this node's view of the cluster may be out of date"
	case !f.View.Quorum.Quorate && !f.Policy.IgnoreQuorum:
		return "this node has no quorum"
	}
	return ""
}

// checkExclusion says why another node may pass /primary as well, or returns "".
func (f *Facts) checkExclusion(now time.Time, t Target, own state, db *database) string {
	if db != nil && db.record.Primary != f.Node {
		return "the cluster has not recorded this node as the primary"
	}
	if why := f.checkPartition(now, own, db != nil); why != "" {
		return why
	}
	// Without power fencing, a role from before a loss of quorum may have been assigned again meanwhile.
	fresh := own.assigned && (f.Policy.PowerFencing || !f.Rejoin.lost || own.since > f.Rejoin.regained.Unix())
	if !fresh && !f.Rejoin.caughtUp && f.View.Quorum.Quorate && (db == nil || !f.Policy.PowerFencing) {
		return "this node has not caught up with the cluster yet"
	}
	if db != nil {
		return ""
	}
	// The DC orders all reports. So of two nodes that find the role, at least one sees both.
	if !own.assigned && reportedRole(f.Doc, t, f.Node) != own.role {
		return "the DC has not confirmed the role yet"
	}
	var others []string
	for _, m := range f.View.Members {
		if m.Name != f.Node && reportedRole(f.Doc, t, m.Name) == own.role {
			others = append(others, m.Name)
		}
	}
	if len(others) >= t.MaxPrimaries {
		return fmt.Sprintf("%s has the same role on %s", t.ID, strings.Join(others, ", "))
	}
	return ""
}

// checkPartition looks at the nodes outside of the view. Power fencing ends them before anything takes over. Without
// it, they may still be answering.
func (f *Facts) checkPartition(now time.Time, own state, arbitrated bool) string {
	if f.Policy.PowerFencing {
		return ""
	}
	// Without fencing, the arbitration of a database needs a majority of its servers.
	if (f.View.TwoNode || !f.View.Quorum.Quorate) && (!arbitrated || f.Policy.Fencing) {
		for _, n := range f.View.Nodes {
			if !f.View.Has(n.ID) && nodeState(f.Doc, n.Name).Get("expected") != "down" {
				return n.Name + " may be serving too: it is not confirmed to be down, and quorum cannot rule it out"
			}
		}
	}
	if age := now.Sub(time.UnixMilli(f.View.At)); age < 0 || age >= settleTime(f.View) {
		return ""
	}
	for _, d := range f.View.Departed {
		if d.How == api.DepartureLost && own.assigned && own.since >= d.LastHeard/1000 {
			return d.Name + " may not have noticed yet that it has lost quorum"
		}
	}
	return ""
}
