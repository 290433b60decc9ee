package state

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/rule"
	"github.com/holdfast-ha/holdfast/internal/verdict"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/order"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// Diagnosis is what the scheduler finds about the resources of a cluster: in which state each is, and why.
type Diagnosis struct {
	Conditions []account.Condition
	// Unpromoted are the promotable clones that run without a promoted instance, although they should have one.
	Unpromoted []account.Condition
	// Loops are orders that can never be kept.
	Loops []order.Loop
	// Plan is what the conditions were judged by.
	Plan *sched.Result

	// Indexes by id, built at the first lookup.
	conditionIndex map[string]int
	resourceIndex  map[string][]*model.Resource
}

// Diagnose judges the resources of a CIB with its status section.
func Diagnose(doc *cibxml.Element, now time.Time) (d *Diagnosis, err error) {
	defer func() { // the scheduler panics when an invariant of its own is broken; a diagnosis is not worth a crash
		if r := recover(); r != nil {
			d, err = &Diagnosis{}, fmt.Errorf("the scheduler cannot process this configuration: %v", r)
		}
	}()
	plan := whatif.Plan(sched.Input{Doc: doc, Now: now.Unix(), Zone: now.Location()}, sched.Options{Explain: true})
	d = &Diagnosis{Loops: sched.Loops(plan.Model, plan.Input), Plan: plan.Result}
	d.Conditions, d.Unpromoted = plan.Conditions(d.Loops), account.Unpromoted(d.Plan)
	spellRules(doc, d.Conditions)
	spellRules(doc, d.Unpromoted)
	return d, nil
}

// Observe returns the input for the verdict on the diagnosed CIB. A diagnosis that has failed observes nothing.
func (d *Diagnosis) Observe() verdict.Input {
	if d == nil || d.Plan == nil {
		return verdict.Input{}
	}
	return verdict.Input{Now: time.Unix(d.Plan.Model.NowUnix, 0),
		Causes: &verdict.Causes{Plan: d.Plan, Conditions: d.Conditions, Unpromoted: d.Unpromoted}}
}

// spellRules adds to each obstacle that is a rule what the rule says.
func spellRules(doc *cibxml.Element, list []account.Condition) {
	locations := map[string]*cibxml.Element{}
	for l := range doc.Child("configuration").Child("constraints").Tags("rsc_location") {
		locations[l.ID()] = l
	}
	for i := range list {
		c := &list[i]
		for k := range c.Obstacles {
			o := &c.Obstacles[k]
			if o.Is != account.Constrained || !strings.HasPrefix(o.Why, "rule ") {
				continue
			}
			id, _, _ := strings.Cut(strings.TrimPrefix(o.Why, "rule "), " ")
			says := locations[o.About].Find("rule", id)
			text, _ := rule.Format(says)
			if text == "" {
				continue
			}
			was := o.Node + ": " + o.Why
			o.Why += " (" + text + ")"
			c.Why = strings.Replace(c.Why, was, o.Node+": "+o.Why, 1)
			says.Walk(func(e *cibxml.Element) bool {
				if a := e.Get("attribute"); a != "" && !strings.HasPrefix(a, "#") {
					o.Is = account.Ruled
				}
				return true
			})
		}
	}
}

// Loops are the orders of a CIB that can never be kept; none when the scheduler does not understand it.
func Loops(doc *cibxml.Element, now time.Time) (list []order.Loop) {
	defer func() {
		if recover() != nil {
			list = nil
		}
	}()
	in := sched.Input{Doc: doc, Now: now.Unix(), Zone: now.Location()}
	return sched.Loops(sched.Parse(in), in)
}

// Of is the condition of a resource, nil when nothing is known of it.
func (d *Diagnosis) Of(id string) *account.Condition {
	if d.conditionIndex == nil {
		d.conditionIndex = make(map[string]int, len(d.Conditions))
		for i := len(d.Conditions) - 1; i >= 0; i-- {
			d.conditionIndex[d.Conditions[i].Resource] = i
		}
	}
	if i, ok := d.conditionIndex[id]; ok {
		return &d.Conditions[i]
	}
	return nil
}

// Members are the ids of the primitives in a resource.
func (d *Diagnosis) Members(id string) []string {
	var ids []string
	if d.Plan == nil {
		return nil
	}
	if d.resourceIndex == nil {
		d.resourceIndex = map[string][]*model.Resource{}
		for _, r := range d.Plan.Model.All {
			d.resourceIndex[r.XMLID] = append(d.resourceIndex[r.XMLID], r)
		}
	}
	for _, r := range d.resourceIndex[id] {
		r.Primitives(func(p *model.Resource) { ids = append(ids, p.XMLID) })
	}
	return ids
}

// Meta is the value of a meta attribute that a resource has in a configuration: its own, or that of what it is in, of
// its template or of the defaults.
func Meta(conf *cibxml.Element, now time.Time, id, name string) string {
	m := sched.Parse(sched.Input{Doc: cibxml.New("cib").Append(conf), Now: now.Unix(), Zone: now.Location()})
	for _, r := range m.All {
		if r.XMLID == id {
			return r.Meta.Get(name)
		}
	}
	return ""
}
