package whatif

import (
	"slices"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/cib/upgrade"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/handover"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/order"
	"github.com/holdfast-ha/holdfast/sched/remote"
	"github.com/holdfast-ha/holdfast/sched/scalar"
)

// Decision is the plan that a running cluster carries out.
type Decision struct {
	*sched.Result
	// Input is what the scheduler was given in the end, with the corrections.
	Input sched.Input
	// Withheld are the resources that are planned as disabled, because they would run twice under two names.
	Withheld []handover.Withheld
}

// Plan decides what a running cluster does with a CIB. crmd and every forecast call it, so they cannot disagree. It
// corrects the scheduler, which decides as Pacemaker's does and serves crm_simulate unchanged:
//   - What needs a remote node is left out while a member's version does not know them.
//   - A failure does not expire before its recovery, and the expiry of a failed stop retries it.
//   - multiple-active=stop_unexpected spares only a healthy instance that need not restart.
//   - A renamed resource does not start while it cannot be stopped under its old name.
//   - A resource is restarted instead of live-migrated where the migration would start a second copy.
//   - A promoted instance that is unmanaged, as on a node in maintenance, counts against promoted-max.
//   - A promoted instance that an order constraint restarts is promoted again, and every promotion is monitored.
//   - A bundle's promotion does not wait for a replica whose connection has already failed to start.
//   - Without quorum, no stop waits for a resource on a lost node.
func Plan(in sched.Input, opt sched.Options) *Decision {
	in.Doc = upgrade.Readable(in.Doc)
	if lrm.ParsePlanInput(in.Doc.Child("status")).NoRemoteNodes {
		in.Doc = remote.Without(in.Doc)
	}
	r := sched.Schedule(in, opt)
	if r.Model.HasOverdueRecovery {
		in.Doc = editPlanInput(in.Doc, func(p *lrm.PlanInput) { p.KeepUnrecovered = true })
		r = sched.Schedule(in, opt)
	}
	if ids := findWronglySpared(r); len(ids) > 0 {
		in.Doc = overridden(in.Doc, ids, "multiple-active", "stop_start")
		r = sched.Schedule(in, opt)
	}
	if ids := findSparedRestarts(in, r, opt); len(ids) > 0 {
		in.Doc = overridden(in.Doc, ids, "multiple-active", "stop_start")
		r = sched.Schedule(in, opt)
	}
	withheld := handover.Held(r)
	if len(withheld) > 0 {
		var ids []string
		for _, w := range withheld {
			ids = append(ids, w.ID)
		}
		in.Doc = overridden(in.Doc, ids, "target-role", "Stopped")
		r = sched.Schedule(in, opt)
	}
	if ids := append(replacedButSent(r), stoppedOnArrival(r)...); len(ids) > 0 {
		in.Doc = overridden(in.Doc, ids, "allow-migrate", "false")
		r = sched.Schedule(in, opt)
	}
	in, r = skipUnreachableReplicas(in, r, opt)
	if overlooksPromotion(r) {
		in.Doc = editPlanInput(in.Doc, func(p *lrm.PlanInput) { p.PinPromotedGroups, p.ReservePromotions = true, true })
		r = sched.Schedule(in, opt)
	}
	var repromoted []lrm.Place
	for { // a promotion may restart the next clone of a chain
		lost := slices.DeleteFunc(findLostPromotions(r),
			func(p lrm.Place) bool { return slices.Contains(repromoted, p) })
		if len(lost) == 0 {
			break
		}
		repromoted = append(repromoted, lost...)
		in.Doc = editPlanInput(in.Doc, func(p *lrm.PlanInput) { p.Repromote = repromoted })
		r = sched.Schedule(in, opt)
	}
	if isStuckWithoutQuorum(r) {
		in.Doc = withoutLostHistories(in.Doc, r.Model)
		r = sched.Schedule(in, opt)
	}
	return &Decision{Result: r, Input: in, Withheld: withheld}
}

// Conditions judges every resource. The plan must have been made with Options.Explain.
func (d *Decision) Conditions(loops []order.Loop) []account.Condition {
	list := account.Conditions(d.Result, loops)
	for _, w := range d.Withheld {
		if i := slices.IndexFunc(list, func(c account.Condition) bool { return c.Resource == w.ID }); i >= 0 {
			list[i] = account.Condition{Resource: w.ID, Wanted: true, Cause: account.Waiting, Source: w.By.Rsc.XMLID,
				Why: w.Why()}
		}
	}
	return list
}

// Excludes reports whether location constraints alone keep a resource off a node. Failures, standby and colocations
// do not count: they end the monitoring of a fence device, but not its use.
func (d *Decision) Excludes(resource, node string) bool {
	i := slices.IndexFunc(d.Model.All, func(x *model.Resource) bool { return x.XMLID == resource })
	if i < 0 || d.Model.NodeNamed(node) == nil {
		return false
	}
	total, allowed := scalar.Score(0), d.Model.Options.Symmetric
	for x := d.Model.All[i]; x != nil; x = x.Parent {
		for _, l := range d.Assignment.Set.By[x.Index].Locations {
			for _, s := range l.Nodes {
				if s.Node.Name == node && l.Role == model.RoleUnknown {
					total, allowed = scalar.Add(total, s.Score), true
				}
			}
		}
	}
	return !allowed || total < 0
}

// Online are the names of the members that are online and need no fencing.
func (d *Decision) Online() []string { return onlineMembers(d.Model) }

// WaitingForFence names the resources whose stop, start or promotion waits for the fence of a node.
func (d *Decision) WaitingForFence(node string) (names []string) {
	plan, seen := newSteps(d), map[string]bool{}
	for i, waits := range plan.waitFor(node) {
		if a := plan.actions[i]; waits && a.Rsc != nil &&
			slices.Contains([]string{"stop", "start", "promote"}, a.Task) && !seen[a.Rsc.Name()] {
			seen[a.Rsc.Name()] = true
			names = append(names, a.Rsc.Name())
		}
	}
	return names
}
