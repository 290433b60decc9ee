package state

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/internal/verdict"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/compile"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// Goal is what a change of the configuration is to bring about. Resources that the change does not concern are not
// part of it, whatever happens to them.
type Goal struct {
	// up are to run in the end, down are not to run any more.
	up, down []string
	// promoted are the resources for which the scheduler foresees a promoted instance.
	promoted []string
	// concerned are all of which something becomes because of the change; with all, every resource is.
	concerned []string
	all       bool
	// repeats tells those that are started and stopped again and again, which all does not mean.
	repeats account.Repeats
}

// Everything is the goal that the cluster has nothing left to do.
func Everything() *Goal { return &Goal{all: true, repeats: account.Repeats{}} }

// NewGoal compares what the cluster makes of a CIB before and after a change.
func NewGoal(before, after *cibxml.Element, now time.Time) *Goal {
	return NewGoalFor(before, after, now, nil)
}

// NewGoalFor is NewGoal, and includes the named resources whether their target has changed or not.
func NewGoalFor(before, after *cibxml.Element, now time.Time, names []string) *Goal {
	g := &Goal{}
	was, errBefore := Diagnose(before, now)
	is, errAfter := Diagnose(after, now)
	if errBefore != nil || errAfter != nil {
		return g
	}
	changed, named := becomes(was, is), map[string]bool{}
	for _, name := range names {
		for _, id := range is.Members(name) {
			named[id] = true
		}
	}
	g.promoted = listPromotions(is)
	for _, c := range is.Conditions {
		old := was.Of(c.Resource)
		ran := old != nil && len(old.On) > 0
		wanted := old != nil && old.Wanted
		switch {
		case c.Wanted && (!wanted || named[c.Resource]):
			g.up = append(g.up, c.Resource)
		case !c.Wanted && (wanted || named[c.Resource]):
			g.down = append(g.down, c.Resource)
		case !changed[c.Resource]:
			continue
		case c.Wanted && placed(is, c.Resource):
			g.up = append(g.up, c.Resource)
		case ran:
			g.down = append(g.down, c.Resource)
		}
		g.concerned = append(g.concerned, c.Resource)
	}
	return g
}

// Run is the goal that resources run, whatever it was before; without names all that are wanted and do not.
func Run(doc *cibxml.Element, now time.Time, ids ...string) *Goal {
	g := &Goal{}
	d, _ := Diagnose(doc, now) // of what cannot be judged nothing is asked
	g.promoted = listPromotions(d)
	var members []string
	for _, id := range ids {
		members = append(members, d.Members(id)...)
	}
	for _, c := range d.Conditions {
		if named := slices.Contains(members, c.Resource); c.Wanted && (named || len(ids) == 0 && c.Cause != "") {
			g.up = append(g.up, c.Resource)
			g.concerned = append(g.concerned, c.Resource)
		}
	}
	return g
}

func listPromotions(d *Diagnosis) (ids []string) {
	if d.Plan == nil {
		return nil
	}
	for _, r := range d.Plan.Model.All {
		if r.Kind == model.Primitive && d.Plan.Assignment.S.Rsc(r).NextRole == model.Promoted {
			ids = append(ids, r.XMLID)
		}
	}
	return ids
}

// becomes are the resources of which something else becomes after a change than would have without it.
func becomes(was, is *Diagnosis) map[string]bool {
	type fate struct{ verb, resource, from, to string }
	read := func(c compile.Change) fate {
		f := fate{verb: c.Verb, resource: c.Resource.ID}
		if c.From != nil {
			f.from = c.From.Name
		}
		if c.To != nil {
			f.to = c.To.Name
		}
		return f
	}
	anyway := map[fate]bool{}
	for _, c := range was.Plan.Transition.Changes() {
		anyway[read(c)] = true
	}
	changed := map[string]bool{}
	for _, c := range is.Plan.Transition.Changes() {
		if !anyway[read(c)] {
			changed[c.Resource.XMLID] = true
		}
	}
	return changed
}

// placed reports whether any instance of a resource has a node in the plan.
func placed(d *Diagnosis, id string) bool {
	return slices.ContainsFunc(d.Plan.Model.All, func(r *model.Resource) bool { return r.XMLID == id && d.Plan.Assignment.Node(r) != nil })
}

// Left are the resources of the goal of which something still has to become, or is becoming.
func (g *Goal) Left(d *Diagnosis) []string {
	var left []string
	add := func(r *model.Resource) {
		if (g.all && !g.repeats.Endless(r.XMLID) || slices.Contains(g.concerned, r.XMLID)) && !slices.Contains(left, r.XMLID) {
			left = append(left, r.XMLID)
		}
	}
	if d.Plan == nil {
		return g.concerned
	}
	if g.all {
		g.repeats.Look(d.Plan.Model)
	}
	for _, c := range d.Plan.Transition.Changes() {
		if x := d.Of(c.Resource.XMLID); !c.Blocked && (x == nil || x.Cause != account.Circling) {
			add(c.Resource)
		}
	}
	for _, r := range d.Plan.Model.All {
		if p := d.Plan.Model.State.Rsc(r).Pending; p != "" && p != "monitor" {
			add(r)
		}
	}
	for _, s := range g.listUnpromoted(d) { // its agents may still be choosing a primary
		if slices.Contains(g.promoted, s.ID) && !slices.Contains(left, s.ID) {
			left = append(left, s.ID)
		}
	}
	return left
}

func (g *Goal) listUnpromoted(d *Diagnosis) []verdict.Service {
	v := verdict.Judge(d.Observe())
	return slices.DeleteFunc(v.List(verdict.Down), func(s verdict.Service) bool {
		return !s.Unpromoted || !slices.Contains(g.up, s.ID)
	})
}

// demandsPromotion reports whether a resource without a promoted instance has missed the goal. It has not if the
// cluster never had a candidate: the change has asked for that, or the agents have yet to set a promotion score.
func (g *Goal) demandsPromotion(d *Diagnosis, id string) bool {
	return slices.Contains(g.promoted, id) || slices.ContainsFunc(d.Plan.Model.Failures, func(o *model.Op) bool {
		return o.Task == "promote" && o.Rsc != nil && o.Rsc.XMLID == id
	})
}

// Missed says what did not come about, with the reason, a line for each resource; none when all is as it was asked for.
func (g *Goal) Missed(d *Diagnosis) []string {
	v := verdict.Judge(d.Observe())
	if len(g.up)+len(g.down) > 0 && len(v.Doubts) > 0 {
		return []string{"cannot tell whether the resources reached their target state: " + v.Doubts[0]}
	}
	var missed []string
	services := v.Index()
	// One instance of a clone can be in trouble while the service runs.
	troubles := []account.Cause{account.Failed, account.Blocked, account.Lost, account.Circling}
	for _, id := range g.up {
		switch s, c := services[id], d.Of(id); {
		case s == nil || c == nil || !c.Wanted: // somebody else changed it meanwhile
		case len(s.On) == 0:
			missed = append(missed, id+" does not run: "+c.Why)
		case slices.Contains(troubles, c.Cause):
			missed = append(missed, id+" is not in its target state: "+c.Why)
		case s.Unpromoted && !g.demandsPromotion(d, id):
		case s.State == verdict.Down || s.State == verdict.Duplicated:
			missed = append(missed, id+" is not in its target state: "+s.Why)
		}
	}
	for _, id := range g.down {
		if s, c := services[id], d.Of(id); s != nil && len(s.On) > 0 {
			text := id + " still runs on " + strings.Join(s.On, " and ")
			if c != nil && c.Why != "" {
				text += ": " + c.Why
			}
			missed = append(missed, text)
		}
	}
	return missed
}

// ListWarnings names the resources that have reached the goal, and still serve no client.
func (g *Goal) ListWarnings(d *Diagnosis) (warnings []string) {
	for _, s := range g.listUnpromoted(d) {
		if !g.demandsPromotion(d, s.ID) {
			warnings = append(warnings, s.ID+" runs, but "+s.Why)
		}
	}
	return warnings
}
