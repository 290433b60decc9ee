// Package account explains why the scheduler decided as it did. It writes notes for people, resource by resource and node
// by node.
package account

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/compile"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// Stages of the scheduler to which a note belongs.
const (
	stageModel  = "model"
	stageScore  = "score"
	stagePlace  = "place"
	stageAction = "action"
	stageOrder  = "order"
)

// Changes returns the notes about everything that a plan changes, and those that the stages themselves have made. There are
// none when the plan does nothing.
func Changes(r *sched.Result) []api.Note {
	notes := append([]api.Note(nil), r.Log.Notes...)
	for _, c := range r.Transition.NodeChanges() {
		notes = append(notes, api.Note{Subject: c.Node.Name, Stage: stageAction, Why: nodeChange(c)})
	}
	bySubject := map[string][]api.Note{}
	for _, n := range notes {
		bySubject[n.Subject] = append(bySubject[n.Subject], n)
	}
	add := func(n api.Note) { notes, bySubject[n.Subject] = append(notes, n), append(bySubject[n.Subject], n) }
	for _, c := range r.Transition.Changes() {
		add(api.Note{Subject: c.Resource.Name(), Stage: stageAction, Why: change(c)})
		if c.To == nil && !c.Blocked {
			note := api.Note{Subject: c.Resource.Name(), Stage: stagePlace, Why: Nowhere(r, c.Resource)}
			if note.Why != "" && !said(bySubject[note.Subject], note) {
				add(note)
			}
		}
	}
	return notes
}

// said reports whether another stage has already made the same note.
func said(notes []api.Note, n api.Note) bool {
	return slices.ContainsFunc(notes, func(x api.Note) bool { return x.Subject == n.Subject && x.Why == n.Why })
}

func nodeChange(c compile.NodeChange) string {
	if !c.Fence {
		return "is shut down"
	}
	text := "is fenced (" + c.Task + ")"
	if c.Reason != "" {
		text += ": " + c.Reason
	}
	return text
}

// verbs has a clause about the resource for each kind of change.
var verbs = map[string]string{"Start": "starts", "Stop": "stops", "Move": "moves", "Migrate": "migrates live", "Recover": "is recovered",
	"Restart": "is restarted", "Reload": "is reloaded", "Promote": "is promoted", "Demote": "is demoted", "Re-promote": "is demoted and promoted again"}

// change returns a clause that describes a change to its resource.
func change(c compile.Change) string {
	var b strings.Builder
	if c.Blocked {
		b.WriteString("is blocked from its next action: ")
	}
	b.WriteString(cmp.Or(verbs[c.Verb], strings.ToLower(c.Verb)))
	switch {
	case c.From != nil && c.To != nil && c.From != c.To:
		fmt.Fprintf(&b, " from %s to %s", c.From.Name, c.To.Name)
	case c.To != nil:
		fmt.Fprintf(&b, " on %s", c.To.Name)
	case c.From != nil:
		fmt.Fprintf(&b, " on %s", c.From.Name)
	}
	if c.Role != c.NextRole && c.NextRole > model.Started && c.Verb != "Promote" && c.Verb != "Demote" {
		fmt.Fprintf(&b, " as %s", strings.ToLower(c.NextRole.String()))
	}
	if plain := PlainReason(c.Reason); plain != c.Reason {
		fmt.Fprintf(&b, ", because %s", plain)
	} else if c.Reason != "" {
		fmt.Fprintf(&b, ", because of: %s", c.Reason)
	}
	return b.String()
}
