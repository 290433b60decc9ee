package matrix

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/matrix/judge"
)

// askDoctor reports whether hcs doctor promises that the loss of a node would be recovered.
func (r *rig) askDoctor(target *lab.Node) bool {
	if r.stack.peer {
		return false
	}
	n := r.listRunning()[0]
	out, err := r.runScript(n, "hcs --json doctor 2>/dev/null; true", commandTimeout) // findings make it exit with 1
	var report api.Readiness
	if err != nil || json.Unmarshal([]byte(out), &report) != nil {
		r.logf("doctor on %s has not answered: %v", n.Name, err)
		return false
	}
	isPromised := slices.ContainsFunc(report.Scenarios, func(s api.Scenario) bool {
		return s.Kind == api.ScenarioNode && s.Subject == target.Name && s.Survives
	})
	for _, f := range report.Findings {
		r.logf("doctor on %s: %s", n.Name, f.Summary)
		isPromised = isPromised && f.Check != "service-down"
	}
	r.logf("doctor on %s: the loss of %s would be recovered: %t", n.Name, target.Name, isPromised)
	return isPromised
}

// testPromise withholds the repair and the operator until the service answers, or the time is up.
func (r *rig) testPromise(target *lab.Node) {
	// The service may answer from a node that is about to lose its quorum, so only the present counts.
	p := judge.Promise{Node: target.Name, From: r.readClock()}
	r.poll(r.stack.recoveryLimit, func() (isKept bool) {
		p.Until = r.readClock()
		r.withEvidence(func(e *judge.Evidence) { isKept = p.IsKept(e.Requests) })
		return isKept
	})
	r.withEvidence(func(e *judge.Evidence) { e.Promises = append(e.Promises, p) })
	r.result.promises++
}

// lead is the incident with which hcs explain has led.
type lead struct {
	subject, cause string
	// lastActive is when the incident has ended, or when it was read if it has not.
	lastActive time.Duration
}

// findObserver returns a node that sees the most of the cluster, nil if none answers.
func (r *rig) findObserver() *lab.Node {
	var fallback *lab.Node
	for _, n := range slices.Backward(r.listRunning()) {
		if !n.Powered() || r.lost.has(n) {
			continue
		}
		if v := r.readView(n); v.DC.Name != "" && v.findNode(n.Name).Online {
			return n
		}
		fallback = n
	}
	return fallback
}

// toRigClock converts an incident's Unix ms.
func (r *rig) toRigClock(ms int64) time.Duration {
	return r.readClock() - time.Since(time.UnixMilli(ms))
}

// askExplain asks for the services and for the event's node, and records the status and what is called recovered.
func (r *rig) askExplain(target *lab.Node) (leads []lead) {
	if r.stack.peer {
		return nil
	}
	n := r.findObserver()
	if n == nil {
		return nil
	}
	r.recordStatus(n)
	for _, subject := range slices.Compact([]string{"service", "db-clone", target.Name, r.owner.Name}) {
		var e struct{ Incident *api.Incident }
		asked := r.readClock()
		if r.queryHCS(n, "explain "+subject, &e); e.Incident == nil {
			continue
		}
		in, now := e.Incident, r.readClock()
		r.logf("explain %s on %s: %s, %s, %s: %s", subject, n.Name, in.Kind, in.State, in.Cause.Name, in.Cause.Text)
		l := lead{subject, in.Cause.Name, now}
		if in.Ended != 0 {
			l.lastActive = r.toRigClock(in.Ended)
		}
		leads = append(leads, l)
		r.withEvidence(func(e *judge.Evidence) {
			isDown := len(e.Requests) > 0 && e.Requests[len(e.Requests)-1].Failure == failures[subject]
			if in.State == api.IncidentRecovered && failures[subject] != "" && isDown && now-asked < statusInterval {
				e.RecoveredReports = append(e.RecoveredReports, judge.NodeEvent{At: now, Node: n.Name})
			}
		})
	}
	return leads
}

// failures say how the client notices the outage of each resource.
var failures = map[string]string{"service": applicationDown, "app": applicationDown, "vip": applicationDown,
	"db-clone": primaryDown, "db": primaryDown, "shop-clone": databaseDown, "shop": databaseDown}

// collectRecoveries records the incidents that say "recovered".
func (r *rig) collectRecoveries() {
	n := r.findObserver()
	if n == nil {
		return
	}
	var list []api.Incident
	var claims []judge.RecoveryClaim
	r.queryHCS(n, "incidents", &list)
	for _, in := range list {
		r.logf("incident %s: %s of %s, %s, %s: %s", in.ID, in.Kind, in.Subject, in.State, in.Cause.Name, in.Result)
		claim := judge.RecoveryClaim{At: r.toRigClock(in.Ended), ID: in.ID}
		for _, id := range in.Resources {
			if failure := failures[id]; failure != "" && in.State == api.IncidentRecovered {
				claim.Failures = append(claim.Failures, failure)
			}
		}
		if len(claim.Failures) > 0 {
			claims = append(claims, claim)
		}
	}
	r.withEvidence(func(e *judge.Evidence) { e.Recoveries = claims })
}
