// Package status holds the commands that show how a cluster is and why.
package status

import (
	"context"
	"net/http"
	"slices"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/checkup"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/internal/dbstatus"
	"github.com/holdfast-ha/holdfast/internal/verdict"
)

// Overview is what status prints with --json.
type Overview struct {
	Health   checkup.Health      `json:"health"`
	Cluster  *state.Cluster      `json:"cluster,omitempty"`
	CRM      *api.CRMStatus      `json:"crm,omitempty"`
	Corosync *api.CorosyncStatus `json:"corosync,omitempty"`
	Links    []api.LinkStatus    `json:"links"`
	Alarms   []api.Alarm         `json:"alarms"`
	Problems []checkup.Problem   `json:"problems"`
	// Preferences are those of the active resources whose location constraints rank the nodes.
	Preferences []state.Preference `json:"preferences,omitempty"`
	Databases   []Database         `json:"databases,omitempty"`
	// Verdict says for each service whether it runs as configured.
	Verdict verdict.Verdict `json:"verdict"`

	// doc is the CIB, nil with the reason in docErr. facts are what Problems were found in.
	doc    *cibxml.Element
	docErr error
	facts  checkup.Facts
}

// gather asks the daemons. A daemon that does not answer leaves its part out; that none does is an error.
func gather(ctx context.Context, s *session.Session) (*Overview, error) {
	o, err := observe(ctx, s)
	if err != nil {
		return nil, err
	}
	if s.CIBFile == "" {
		askFencer(ctx, s, &o.facts)
		o.facts.Readiness = fetchRisks(ctx, s, o)
	}
	if !o.facts.Partial {
		o.Preferences = o.facts.Diagnosis.Preferences()
	}
	o.Problems = checkup.Find(o.facts)
	if s.CIBFile == "" && o.CRM == nil {
		o.Problems = append([]checkup.Problem{{Severity: checkup.Bad, Text: "crmd is not running on this node: the " +
			"state of its resources is unknown",
			Advice: "hcs cluster start, or see crmd's log"}}, o.Problems...)
	}
	o.Health = checkup.JudgeHealth(o.facts, o.Problems)
	return o, nil
}

// observe reads the state of the cluster and judges its services, for status and explain.
func observe(ctx context.Context, s *session.Session) (*Overview, error) {
	o := &Overview{Links: []api.LinkStatus{}, Alarms: []api.Alarm{}}
	if s.CIBFile == "" {
		corosync := s.Corosync()
		defer corosync.Close()
		var cs api.CorosyncStatus
		if err := corosync.Call(ctx, http.MethodGet, api.PathCorosyncStatus, nil, &cs); err == nil {
			o.Corosync = &cs
			_ = corosync.Call(ctx, http.MethodGet, api.PathLinks, nil, &o.Links) // shown when it is there
		}
		crm := s.CRM()
		defer crm.Close()
		var st api.CRMStatus
		if err := crm.Call(ctx, http.MethodGet, api.PathCRMStatus, nil, &st); err == nil {
			o.CRM = &st
			var as api.AlarmStatus
			_ = crm.Call(ctx, http.MethodGet, api.PathAlarms, nil, &as) // shown when it is there
			o.Alarms = append(o.Alarms, flat(&as)...)
			o.Alarms = slices.DeleteFunc(o.Alarms, func(a api.Alarm) bool { return a.Cleared != 0 })
		} else if o.Corosync == nil && session.Code(err) == api.CodePermission {
			return nil, err
		} else if o.Corosync == nil {
			return nil, session.Fail(session.Code(err),
				"the cluster does not run on this node: %v\nStart it with: hcs cluster start", err)
		}
	}
	var diagnosis *state.Diagnosis
	var databases []dbstatus.Database
	doc, partial, err := s.View(ctx)
	switch {
	case err == nil:
		diagnosis = diagnose(s, doc)
		o.Cluster = diagnosis.ReadCluster(doc, s.Now())
		markBoothTickets(s, o.Cluster)
		if o.CRM != nil {
			databases = fetchDatabases(ctx, s, doc)
		}
	case s.CIBFile != "", session.Code(err) == api.CodePermission:
		return nil, err
	}
	for _, db := range databases {
		o.Databases = append(o.Databases, summarizeDatabase(db))
	}
	o.doc, o.docErr = doc, err
	o.fill()
	o.facts = checkup.Facts{Cluster: o.Cluster, Diagnosis: diagnosis, CRM: o.CRM, Corosync: o.Corosync, Links: o.Links,
		Alarms: o.Alarms, Partial: partial, Verdict: &o.Verdict}
	in := o.facts.Observe()
	if o.CRM != nil {
		if in.Daemons.DC = fetchDC(ctx, s, o.CRM); in.Daemons.DC != nil {
			o.facts.Unfenced = in.Daemons.DC.Unfenced
		}
		o.facts.Throttled = fetchWaiters(ctx, s, diagnosis)
	}
	in.Hidden = s.HidesServices()
	dbstatus.AddToVerdict(&in, databases)
	o.Verdict = verdict.Judge(in)
	return o, nil
}

// diagnose has the scheduler judge the resources.
func diagnose(s *session.Session, doc *cibxml.Element) *state.Diagnosis {
	d, err := state.Diagnose(doc, s.Now())
	if err != nil {
		s.Warn("cannot explain the state of the resources: %v", err)
	}
	return d
}

// fetchDC returns the status of the DC, nil if it does not answer soon. The local crmd reports a silent DC by itself.
func fetchDC(ctx context.Context, s *session.Session, local *api.CRMStatus) *api.CRMStatus {
	if local.DC == "" || local.DC == local.Node {
		return local
	}
	ctx, cancel := context.WithTimeout(ctx, quickTimeout)
	defer cancel()
	crm := s.CRM()
	defer crm.Close()
	dc, _ := session.DCStatus(ctx, crm)
	return dc
}

// askFencer adds what fenced knows, as far as it answers.
func askFencer(ctx context.Context, s *session.Session, facts *checkup.Facts) {
	fencer := s.Fencer()
	defer fencer.Close()
	var health api.FenceHealth
	if fencer.Call(ctx, http.MethodGet, api.PathFenceHealth, nil, &health) == nil {
		facts.Fencing = &health
	}
	var b api.FenceBudget
	if fencer.Call(ctx, http.MethodGet, api.PathFenceBudget, nil, &b) == nil {
		facts.Budget = &b
	}
	if fencer.Call(ctx, http.MethodGet, api.PathFenceHistory, nil, &facts.FenceHistory) == nil {
		facts.FenceHistoryAt = s.Now()
	}
}

// fill takes from the daemons what the CIB does not say yet.
func (o *Overview) fill() {
	if o.Cluster == nil {
		return
	}
	if o.Corosync != nil {
		if o.CRM != nil && o.CRM.DC == "" {
			o.present()
		}
		o.Cluster.Quorate = o.Corosync.View.Quorum.Quorate
		if o.Cluster.Name == "" {
			o.Cluster.Name = o.Corosync.Cluster
		}
	}
	if o.CRM != nil && o.CRM.DC != "" {
		o.Cluster.DC = o.CRM.DC
	}
}

// present tells of members that no DC has taken in yet that they are here: the CIB has them as it was before the start.
func (o *Overview) present() {
	for _, m := range o.Corosync.View.Members {
		if n := o.Cluster.Node(m.Name); n != nil && !n.Online {
			n.State, n.Unclean = "pending", false
		}
	}
}
