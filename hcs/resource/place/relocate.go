package place

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/interrupt"
)

// relocatePrefix begins the ids of relocate's constraints. It is that of pcs, so either tool clears those of the other.
const relocatePrefix = "pcs-relocate-"

// cleanupTimeout bounds the removal of those constraints after an error or an interrupt.
const cleanupTimeout = 15 * time.Second

// relocation is a resource that is not on its preferred node.
type relocation struct {
	Resource string `json:"resource"`
	From     string `json:"from,omitempty"`
	To       string `json:"to"`
	Promoted bool   `json:"promoted,omitempty"`
}

func (r relocation) String() string {
	text := r.Resource
	if r.Promoted {
		text = "the promoted instance of " + text
	}
	if r.From != "" {
		text += " from " + r.From
	}
	return text + " to " + r.To
}

// Relocate is "resource relocate".
func Relocate(s *session.Session) *cobra.Command {
	resources := complete.Each(complete.Resources(s))
	return verb.Noun("relocate", "Move resources to the nodes that they prefer without stickiness",
		"Use it to rebalance after a node has come back. For a clone, only the promoted instance is moved.",
		verb.New(verb.Verb{
			Use: "dry-run [ID]...", Aliases: []string{"show"}, Short: "Show what \"relocate run\" would move", Max: -1,
			Complete: resources,
			Run: func(ctx context.Context, ids []string) error {
				moves, err := planRelocation(ctx, s, ids)
				if err != nil {
					return err
				}
				return printRelocations(s, "Would move", moves)
			},
		}),
		verb.New(verb.Verb{
			Use: "run [ID]...", Short: "Move these resources, or all, to their preferred nodes", Max: -1,
			Complete: resources,
			Long:     "The command adds location constraints, waits for the moves, and removes the constraints again.",
			Flags:    func(f *pflag.FlagSet) { verb.Wait(s, f) },
			Run:      func(ctx context.Context, ids []string) error { return relocate(ctx, s, ids) },
		}),
		verb.New(verb.Verb{
			Use: "clear", Short: "Remove the constraints left by an interrupted \"relocate run\"",
			Run: func(ctx context.Context, _ []string) error {
				_, err := s.Change(ctx, "Removed the constraints of relocate.", clearRelocations)
				return err
			},
		}))
}

// planRelocation asks the scheduler where resources would go without stickiness.
func planRelocation(ctx context.Context, s *session.Session, ids []string) ([]relocation, error) {
	doc, st, err := read(ctx, s)
	if err != nil {
		return nil, err
	}
	conf := doc.Child("configuration")
	var chosen []string
	for _, id := range ids {
		if _, err := edit.Resource(conf, id); err != nil {
			return nil, err
		}
		chosen = append(chosen, outermost(conf, id).ID())
	}
	loose := conf.Clone()
	for e := range loose.Child("resources").Tags() {
		if len(ids) == 0 || slices.Contains(chosen, e.ID()) {
			dropStickiness(e)
		}
	}
	forecast := s.Foresee(doc.WithChild(conf, loose))
	if forecast == nil {
		return nil, session.Fail(api.CodeError, "cannot predict where the resources would go; nothing was changed")
	}
	moves := []relocation{}
	for _, e := range forecast.Effects {
		id, _, _ := strings.Cut(e.Resource, ":")
		top := outermost(conf, id)
		if top == nil || e.Blocked || len(ids) > 0 && !slices.Contains(chosen, top.ID()) {
			continue
		}
		m := relocation{Resource: top.ID(), From: e.From, To: e.To}
		if m.Promoted = top.Name != "primitive" && top.Name != "group"; m.Promoted {
			if m.From, m.To = "", cmp.Or(e.To, e.From); e.Verb != "Promote" {
				continue
			}
			if r := st.Find(top.ID()); r != nil {
				m.From = strings.Join(where(r, true), ", ")
			}
		} else if e.Verb != "Move" && e.Verb != "Migrate" {
			continue
		}
		if !slices.Contains(moves, m) {
			moves = append(moves, m)
		}
	}
	return moves, nil
}

// outermost returns the resource, or the group or clone around it; nil for an unknown id.
func outermost(conf *cibxml.Element, id string) *cibxml.Element {
	e := edit.Find(conf, id)
	for p := edit.Parent(conf, id); p != nil; p = edit.Parent(conf, p.ID()) {
		e = p
	}
	return e
}

// dropStickiness overrides the stickiness of a resource and its members, in place.
func dropStickiness(resource *cibxml.Element) {
	resource.Walk(func(e *cibxml.Element) bool {
		if !slices.Contains(edit.ResourceTags, e.Name) {
			return false
		}
		set := build.Set("meta_attributes", relocatePrefix+e.ID()+"-meta",
			[]build.Pair{{Name: "resource-stickiness", Value: "0"}})
		e.Children = slices.Insert(e.Children, 0, set.WithAttr("score", "INFINITY"))
		return true
	})
}

func printRelocations(s *session.Session, verb string, moves []relocation) error {
	if s.JSON {
		return s.PrintJSON(moves)
	}
	if len(moves) == 0 {
		s.Say("Nothing to move: the resources are on their preferred nodes.")
	}
	for _, m := range moves {
		s.Say("%s %s.", verb, m)
	}
	return nil
}

func clearRelocations(conf *cibxml.Element) (*cibxml.Element, error) {
	for e := range conf.Child("constraints").Tags("rsc_location") {
		if strings.HasPrefix(e.ID(), relocatePrefix) {
			conf = edit.Replace(conf, e, nil)
		}
	}
	return conf, nil
}

func relocate(ctx context.Context, s *session.Session, ids []string) error {
	if s.CIBFile != "" {
		return session.Fail(api.CodeUsage, "relocate run works on the running cluster; use dry-run for a file")
	}
	moves, err := planRelocation(ctx, s, ids)
	if err != nil {
		return err
	}
	if len(moves) > 0 {
		if err := carryOutRelocations(ctx, s, moves); err != nil {
			return err
		}
	}
	for _, m := range moves {
		on, err := location(ctx, s, wish{resource: m.Resource, promoted: m.Promoted})
		if err != nil {
			return err
		}
		if !slices.Contains(on, m.To) {
			return session.Fail(api.CodeError, "cannot move %s: it runs on %s. Why: hcs explain %s", m,
				listOr(on, "no node"), m.Resource)
		}
	}
	return printRelocations(s, "Moved", moves)
}

// carryOutRelocations pins the resources until they have moved. The constraints are removed whatever happens.
func carryOutRelocations(ctx context.Context, s *session.Session, moves []relocation) error {
	if s.Wait == 0 {
		s.Wait = moveLimit
	}
	defer interrupt.Hold(ctx)()
	edited, err := s.Edit(ctx, func(conf *cibxml.Element) (*cibxml.Element, error) {
		ids := build.NewIDs(conf)
		for _, m := range moves {
			e := cibxml.New("rsc_location", "id", ids.New(relocatePrefix+m.Resource), "rsc", m.Resource, "node", m.To,
				"score", "INFINITY")
			if m.Promoted {
				e.Set("role", "Promoted")
			}
			conf = edit.Append(conf, "constraints", e)
		}
		return conf, nil
	})
	if err == nil {
		err = s.WaitFor(ctx, edited)
	}
	cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	cleared, failed := s.Edit(cleanup, clearRelocations)
	switch {
	case failed != nil && edited != nil:
		return session.Fail(session.Code(failed),
			"cannot remove the temporary constraints: %v\nRemove them with: hcs resource relocate clear",
			errors.Join(err, failed))
	case err != nil:
		return err
	}
	return s.WaitFor(ctx, cleared)
}
