package status

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/doctor"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
)

// fetchFacts asks for what a forecast needs in addition to the CIB. If crmd does not tell, because it is an older
// version or access control forbids it, the view and the fence devices of this node have to do.
func fetchFacts(ctx context.Context, s *session.Session) *api.ReadinessFacts {
	if s.CIBFile != "" {
		return nil
	}
	if r, err := doctor.Fetch(ctx, s); err == nil {
		return &r.Facts
	}
	corosync, fencer := s.Corosync(), s.Fencer()
	defer corosync.Close()
	defer fencer.Close()
	var cs api.CorosyncStatus
	if err := corosync.Call(ctx, http.MethodGet, api.PathCorosyncStatus, nil, &cs); err != nil {
		s.Warn("cannot count the votes, so quorum is assumed: %v", err)
	}
	facts := &api.ReadinessFacts{View: cs.View}
	var health api.FenceHealth
	var status api.FenceStatus
	if fencer.Call(ctx, http.MethodGet, api.PathFenceHealth, nil, &health) != nil {
		return facts
	}
	_ = fencer.Call(ctx, http.MethodGet, api.PathFenceStatus, nil, &status) // only says whose watchdog is armed
	for _, m := range cs.View.Members {
		n := api.NodeFacts{Node: m.Name, Fencing: &health, Guarded: append(slices.Clone(status.Guarded), cs.Name)}
		if m.Name != cs.Name { // a wrong mapping is wrong everywhere, a broken path is not
			n.Fencing = &api.FenceHealth{Mappings: health.Mappings}
		}
		facts.Nodes = append(facts.Nodes, n)
	}
	return facts
}

// quickTimeout bounds how long hcs status waits for the readiness check.
const quickTimeout = 1500 * time.Millisecond

// fetchRisks asks which failover would not work. It returns nil during a recovery, which must not be delayed, and when
// crmd cannot tell quickly. The alarm failover.at-risk then has the last answer.
func fetchRisks(ctx context.Context, s *session.Session, o *Overview) *api.Readiness {
	recovering := func(n state.Node) bool { return n.State == "unclean" || n.State == "pending" }
	if o.CRM == nil || o.CRM.DC == "" || len(o.CRM.Unreachable) > 0 || o.Cluster == nil || !o.Cluster.Quorate ||
		slices.ContainsFunc(o.Cluster.Nodes, recovering) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, quickTimeout)
	defer cancel()
	crm := s.CRM()
	defer crm.Close()
	var r api.Readiness
	if crm.Call(ctx, http.MethodGet, api.PathReadiness+"?quick=1", nil, &r) != nil {
		return nil
	}
	return &r
}
