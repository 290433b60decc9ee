package health

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// MembersAttribute is the node attribute in which the servers of a database publish their state.
func MembersAttribute(database string) string { return arbitration.Property(database) }

// database is what is known of a replicated database beyond the operation history.
type database struct {
	record  arbitration.Record
	self    arbitration.Member
	primary *arbitration.Member // nil while there is none
	probe   api.DatabaseProbe
}

func (f *Facts) database(t Target) *database {
	if t.Database == "" {
		return nil
	}
	db := &database{probe: f.Probe}
	text := f.Config.Options().Configured(arbitration.Property(t.Database))
	if record, _, err := arbitration.ParseRecord(text); err == nil { // without a record, no node is the primary
		db.record = record
	}
	for _, a := range f.Members {
		switch m, ok := arbitration.ParseMember(a.Node, a.Value); {
		case !ok:
		case m.Node == f.Node:
			db.self = m
		case m.Primary && m.Node == db.record.Primary:
			db.primary = &m
		}
	}
	return db
}

// checkServer says how the server contradicts the role that the cluster knows, or returns "". A primary that does
// not answer passes: it may only be busy, and its monitor decides whether it is replaced.
func (db *database) checkServer(r role) string {
	switch state := db.probe.State; {
	case state == api.DatabaseStopped:
		return "the server is not running"
	case state == api.DatabaseCopying:
		return "the server is being copied, rewound or recovered"
	case db.probe.Unreachable != "":
		return "the server " + db.probe.Unreachable
	case r == promoted && state == api.DatabaseReplica:
		return "the server is in recovery, although the cluster has promoted it"
	case r == promoted:
		return ""
	case state == api.DatabasePrimary:
		return "the server accepts writes, although the cluster has not promoted it"
	case state != api.DatabaseReplica:
		return "the server has not answered"
	}
	return ""
}

// hasData reports whether the agent has found a copy of the cluster's database on this node.
func (db *database) hasData() bool { return db.self.Term != 0 }

func (db *database) isSynchronous(node string) bool { return slices.Contains(db.record.Members, node) }

// lag is how far replay is behind the newest LSN that this node knows of. It is nil for a replica that does not
// stream from a running primary, because every LSN that it knows of can then be arbitrarily old.
func (db *database) lag() *uint64 {
	if db.probe.State != api.DatabaseReplica || db.primary == nil || !db.probe.Streaming {
		return nil
	}
	newest := max(db.probe.Received, db.primary.Position)
	lag := newest - min(newest, db.probe.Replayed)
	return &lag
}

// Tenure identifies the period in which a local instance has one role. A probe counts only within its tenure.
type Tenure struct{ state state }

// Tenure returns the current tenure of a primitive.
func (f *Facts) Tenure(primitive string) Tenure {
	return Tenure{f.localState(Target{Primitives: []string{primitive}})}
}

// IsActive reports whether the instance is started or promoted.
func (t Tenure) IsActive() bool { return t.state.role >= started }

// IsNewPrimary reports whether a promote has succeeded within the given time.
func (t Tenure) IsNewPrimary(now time.Time, within time.Duration) bool {
	return t.state.role == promoted && t.state.assigned && now.Sub(time.Unix(t.state.since, 0)).Abs() < within
}
