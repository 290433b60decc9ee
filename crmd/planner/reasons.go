package planner

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/cib/upgrade"
	"github.com/holdfast-ha/holdfast/crmd/incident"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// maxReasons bounds the resources whose scores are recorded.
const maxReasons = 20

// explain runs the scheduler once more and keeps the reasons for what it changes: its notes, and each node's score
// with what it is made of.
func explain(doc *cibxml.Element, now time.Time, changes []incident.Change) (notes []api.Note) {
	defer func() {
		if recover() != nil {
			notes = nil // the plan itself has reported what is wrong
		}
	}()
	current, err := upgrade.ToCurrent(doc)
	if err != nil {
		return nil
	}
	r := whatif.Plan(sched.Input{Doc: current, Now: now.Unix(), Zone: time.Local}, sched.Options{Explain: true}).Result
	for i, c := range changes {
		if i >= maxReasons {
			break
		}
		notes = append(notes, scoresOf(r, c.Resource)...)
		for _, n := range r.Log.Notes {
			if n.Subject == c.Resource && !slices.Contains(notes, n) {
				notes = append(notes, n)
			}
		}
	}
	return notes
}

// scoresOf is a note for each node that a resource has a score on, by the names of the nodes.
func scoresOf(r *sched.Result, rsc string) []api.Note {
	scores := account.Scores(r, rsc)
	slices.SortFunc(scores, func(a, b account.NodeScore) int { return strings.Compare(a.Node, b.Node) })
	var notes []api.Note
	for _, s := range scores {
		var words []string
		for _, c := range s.Parts {
			words = append(words, fmt.Sprintf("%s (%s)", c.Score, c.Why))
		}
		notes = append(notes, api.Note{Subject: rsc, Stage: "score", Why: s.Node + ": " + strings.Join(words, ", ")})
	}
	return notes
}
