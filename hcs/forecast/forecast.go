// Package forecast asks the scheduler what a cluster would do with a CIB, and why.
package forecast

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/compile"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// Schedule foresees what the cluster would do with a CIB, its status section included.
func Schedule(doc *cibxml.Element, now time.Time) (f *session.Forecast, err error) {
	defer func() { // the scheduler panics when an invariant of its own is broken; a forecast is not worth a crash
		if r := recover(); r != nil {
			f, err = nil, fmt.Errorf("the scheduler cannot process this configuration: %v", r)
		}
	}()
	d := plan(doc, now, sched.Options{})
	res, loops := d.Result, sched.Loops(d.Model, d.Input)
	stuck := account.Stuck(res, loops)
	f = &session.Forecast{Effects: []session.Effect{}}
	for _, n := range res.Transition.NodeChanges() {
		verb := "Shut down"
		if n.Fence {
			verb = "Fence"
		}
		f.Effects = append(f.Effects, session.Effect{Verb: verb, From: n.Node.Name, Reason: n.Reason})
	}
	for _, c := range res.Transition.Changes() {
		e := effect(c)
		if stuck[c.Resource.ID] {
			e.Blocked, e.Reason = true, account.Contradicting
		}
		f.Effects = append(f.Effects, e)
	}
	for _, w := range d.Withheld {
		f.Effects = append(f.Effects, session.Effect{Verb: "Start", Resource: w.ID, Blocked: true, Reason: w.Why()})
	}
	blockUnfenceable(f, d)
	for _, a := range res.Transition.Steps {
		if a.Rsc != nil && a.Task == "monitor" {
			f.Monitors++
		}
	}
	return f, nil
}

func plan(doc *cibxml.Element, now time.Time, opt sched.Options) *whatif.Decision {
	return whatif.Plan(sched.Input{Doc: doc, Now: now.Unix(), Zone: now.Location()}, opt)
}

// blockUnfenceable marks a fence for which the configuration has no device, and the effects that wait for it.
func blockUnfenceable(f *session.Forecast, d *whatif.Decision) {
	for _, e := range slices.Clone(f.Effects) {
		if e.Verb != "Fence" || !d.Model.State.Node(d.Model.NodeNamed(e.From)).Unclean || d.IsGuest(e.From) {
			continue
		}
		now := time.Unix(d.Input.Now, 0).In(cmp.Or(d.Input.Zone, time.UTC))
		coverage := devices.Coverage{Config: devices.Read(d.Input.Doc, now), Excludes: d.Excludes}
		survivors := slices.DeleteFunc(d.Online(), func(n string) bool { return n == e.From })
		route := coverage.Router(d.IsRemote)(e.From, survivors, d.Model.Quorum)
		if route.Problem == "" || len(survivors) == 0 { // the last node fences itself
			continue
		}
		waiting := map[string]bool{}
		for _, name := range d.WaitingForFence(e.From) {
			waiting[name] = true
		}
		for i, x := range f.Effects {
			if x == e {
				f.Effects[i].Blocked, f.Effects[i].Reason = true, route.Problem
			} else if waiting[x.Resource] && (x.From == "" || x.From == e.From || x.Verb == "Promote") {
				f.Effects[i].Blocked, f.Effects[i].Reason = true, e.From+" cannot be fenced"
			}
		}
	}
}

func effect(c compile.Change) session.Effect {
	e := session.Effect{Verb: c.Verb, Resource: c.Resource.Name(), Reason: c.Reason, Blocked: c.Blocked}
	if c.From != nil {
		e.From = c.From.Name
	}
	if c.To != nil {
		e.To = c.To.Name
	}
	if c.Role != c.NextRole && c.NextRole > model.Started {
		e.Role = c.NextRole.String()
	}
	return e
}

// NodeScore is how much a resource likes a node, and why.
type NodeScore struct {
	Node    string   `json:"node"`
	Score   string   `json:"score"`
	Reasons []string `json:"reasons"`
}

// Scores are the scores of a resource on each node, the best first.
func Scores(doc *cibxml.Element, now time.Time, id string) []NodeScore {
	return ScoresIn(plan(doc, now, sched.Options{Explain: true}).Result, id)
}

// ScoresIn is Scores for a plan that was made with Options.Explain.
func ScoresIn(res *sched.Result, id string) []NodeScore {
	var list []NodeScore
	for _, s := range account.Scores(res, id) {
		n := NodeScore{Node: s.Node, Score: s.Total.String()}
		for _, c := range s.Parts {
			n.Reasons = append(n.Reasons, fmt.Sprintf("%s: %s", c.Score, c.Why))
		}
		list = append(list, n)
	}
	return list
}

// Decisions are the notes of the scheduler about a resource: how it found it, where that is going to be and why,
// and what its actions wait for. Schedule and Scores have the rest.
func Decisions(doc *cibxml.Element, now time.Time, id string) []api.Note {
	return DecisionsIn(plan(doc, now, sched.Options{Explain: true}).Result, id)
}

// DecisionsIn is Decisions for a plan that was made with Options.Explain.
func DecisionsIn(res *sched.Result, id string) []api.Note {
	return slices.DeleteFunc(account.Resource(res, id), func(n api.Note) bool { return n.Stage == "score" || n.Stage == "action" })
}
