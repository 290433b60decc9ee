package health

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/value"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// Facts is the state of this node at one moment after the request arrived.
type Facts struct {
	Node   string
	Doc    *cibxml.Element
	Config *effective.Config // of Doc
	Policy Policy
	View   *api.View // nil before the first one
	Fenced bool
	Rejoin Rejoin
	// Instances has the local instances of the target's primitives.
	Instances map[string][]worker.Instance
	// Members are the values of MembersAttribute, and Probe is the local server's report. Only a database has them.
	Members []api.AttrValue
	Probe   api.DatabaseProbe
}

// Validate refuses a check that could never pass for this kind of resource.
func (t Target) Validate(r Request) *Refusal {
	switch {
	case t.Database == "" && (r.Check == Sync || r.Check == Async || r.Check == ReadOnlySync):
		return refuse(StatusNotFound, "%s is not a database, so it has no synchronous or asynchronous replicas", t.ID)
	case t.Database == "" && r.MaxLag != nil:
		return refuse(StatusBadRequest, "%s is not a database, so it has no replication lag", t.ID)
	case r.Check == Replica && !t.Promotable:
		return refuse(StatusNotFound, "%s is not promotable, so it has no replicas: use /read-only", t.ID)
	case r.Check == Primary && t.Cloned && !t.Promotable:
		return refuse(StatusNotFound, "%s is not promotable, so it has no primary: use /read-only", t.ID)
	}
	return nil
}

// Answer evaluates a request that Validate has accepted. The check passes if the Reason of the result is empty.
func Answer(now time.Time, r Request, t Target, f Facts) api.HealthCheck {
	own := f.localState(t)
	db := f.database(t)
	out := api.HealthCheck{Node: f.Node, Resource: t.ID, Role: own.role.String(), Reason: f.check(now, r, t, own, db)}
	if t.Promotable && own.role == started {
		out.Role = "replica"
		if db != nil {
			out.Lag = db.lag()
		}
	}
	return out
}

func (f *Facts) localState(t Target) state {
	return stateOfAll(t, func(primitive string) []worker.Instance { return f.Instances[primitive] })
}

// check says why a check fails, or returns "".
func (f *Facts) check(now time.Time, r Request, t Target, own state, db *database) string {
	switch {
	case r.Check == StandbyLeader:
		return "standby clusters are not supported"
	case r.Check == Running && own.role == promoting:
		return ""
	case own.role == unknown:
		return t.ID + " has not been probed on this node"
	case own.role < started:
		return fmt.Sprintf("%s is %s on this node", t.ID, own.role)
	}
	if db != nil {
		if why := db.checkServer(own.role); why != "" {
			return why
		}
	}
	if r.Check == Running {
		return ""
	}
	if why := f.checkMembership(); why != "" {
		return why
	}
	if own.role != t.primaryRole() || t.Cloned && !t.Promotable {
		return f.checkReplica(r, db)
	}
	switch r.Check {
	case Replica, Sync, Async:
		return "this node is the primary"
	case ReadOnly, ReadOnlySync:
		if why := f.checkTags(r); why != "" {
			return why
		}
	}
	return f.checkExclusion(now, t, own, db)
}

// checkReplica is check for an instance that runs, and is not the primary.
func (f *Facts) checkReplica(r Request, db *database) string {
	if r.Check == Primary {
		return "this node is a replica"
	}
	if value.IsTrue(f.nodeAttributes()["noloadbalance"]) {
		return "the node attribute noloadbalance is set"
	}
	if why := f.checkTags(r); why != "" || db == nil {
		return why
	}
	switch sync, lag := db.isSynchronous(f.Node), db.lag(); {
	case !db.hasData():
		return "this node has no copy of the database yet"
	case !sync && (r.Check == Sync || r.Check == ReadOnlySync):
		return "this replica is not synchronous"
	case sync && r.Check == Async:
		return "this replica is synchronous"
	case r.MaxLag == nil:
	case lag == nil:
		return "the lag is unknown, because this replica does not stream from the primary"
	case *lag > *r.MaxLag:
		return fmt.Sprintf("the lag of %d bytes exceeds %d", *lag, *r.MaxLag)
	}
	return ""
}

func (f *Facts) checkTags(r Request) string {
	have := f.nodeAttributes()
	for _, name := range slices.Sorted(maps.Keys(r.Tags)) {
		if v, ok := have[name]; !ok || v != r.Tags[name] {
			return fmt.Sprintf("the node attribute %q is not %q", name, r.Tags[name])
		}
	}
	return ""
}

// nodeAttributes are the permanent attributes of this node.
func (f *Facts) nodeAttributes() map[string]string {
	return f.Config.NodeAttributes(f.Node).Map()
}
