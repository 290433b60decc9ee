package state

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/compile"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// Goal is what a change of the configuration is to bring about. Resources that the change does not concern are not
// part of it, whatever happens to them.
type Goal struct {
	// up are to run in the end, down are not to run any more.
	up, down []string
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
	g := &Goal{}
	was, errBefore := Diagnose(before, now)
	is, errAfter := Diagnose(after, now)
	if errBefore != nil || errAfter != nil {
		return g
	}
	changed := becomes(was, is)
	for _, c := range is.Conditions {
		old := was.Of(c.Resource)
		ran := old != nil && len(old.On) > 0
		wanted := old != nil && old.Wanted
		switch {
		case c.Wanted && !wanted:
			g.up = append(g.up, c.Resource)
		case !c.Wanted && wanted:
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
	return left
}

// Missed says what did not come about, with the reason, a line for each resource; none when all is as it was asked for.
func (g *Goal) Missed(d *Diagnosis) []string {
	var missed []string
	for _, id := range g.up {
		c := d.Of(id)
		switch {
		case c == nil || !c.Wanted: // somebody else changed it meanwhile
		case len(c.On) == 0:
			missed = append(missed, id+" does not run: "+c.Why)
		case c.Cause == account.Failed || c.Cause == account.Blocked || c.Cause == account.Multiple || c.Cause == account.Lost || c.Cause == account.Circling:
			missed = append(missed, id+" is not in its target state: "+c.Why)
		}
	}
	for _, id := range g.down {
		if c := d.Of(id); c != nil && len(c.On) > 0 {
			text := id + " still runs on " + strings.Join(c.On, " and ")
			if c.Why != "" {
				text += ": " + c.Why
			}
			missed = append(missed, text)
		}
	}
	return missed
}
