package constraint

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Relation is a resource with what ties it to the one above it, and those that are tied to it in turn.
type Relation struct {
	Resource string `json:"resource"`
	How      string `json:"how,omitempty"`
	// Constraint is "" for resources that contain each other.
	Constraint string     `json:"constraint,omitempty"`
	Relations  []Relation `json:"relations,omitempty"`
}

// Relations is "resource relations".
func Relations(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "relations ID", Short: "Show the resources that are related to a resource, directly or indirectly",
		Min: 1, Max: 1, Complete: complete.First(complete.Resources(s)),
		Long: "These are relations by order, colocation, group and clone. Every resource is shown once, at its shortest distance.",
		Run: func(ctx context.Context, args []string) error {
			doc, err := s.Document(ctx)
			if err != nil {
				return err
			}
			conf := doc.Child("configuration")
			if _, err := edit.Resource(conf, args[0]); err != nil {
				return err
			}
			r := related(conf, args[0])
			if s.JSON {
				return s.PrintJSON(r)
			}
			if len(r.Relations) == 0 {
				s.Say("%s is not related to any other resource.", args[0])
				return nil
			}
			t := render.NewTable(s, "resource", "because", "constraint")
			r.rows(t, 0)
			t.Write(s.Out)
			return nil
		},
	})
}

func (r *Relation) rows(t *render.Table, depth int) {
	t.Row(render.C(strings.Repeat("  ", depth)+r.Resource), render.C(r.How), render.T(render.Quiet, r.Constraint))
	for i := range r.Relations {
		r.Relations[i].rows(t, depth+1)
	}
}

// related walks from a resource to its neighbours, and from those on, so that each is reached the shortest way.
func related(conf *cibxml.Element, id string) *Relation {
	root := &Relation{Resource: id}
	seen := map[string]bool{id: true}
	for level := []*Relation{root}; len(level) > 0; {
		var next []*Relation
		for _, r := range level {
			for _, n := range neighbours(conf, r.Resource) {
				if !seen[n.Resource] {
					seen[n.Resource] = true
					r.Relations = append(r.Relations, n)
				}
			}
			for i := range r.Relations {
				next = append(next, &r.Relations[i])
			}
		}
		level = next
	}
	return root
}

// neighbours are the resources that something ties to one directly.
func neighbours(conf *cibxml.Element, id string) []Relation {
	var list []Relation
	if p := edit.Parent(conf, id); p != nil {
		list = append(list, Relation{Resource: p.ID(), How: p.Name + ", which contains " + id})
	}
	e := edit.Find(conf, id)
	for m := range e.Tags(edit.ResourceTags...) {
		list = append(list, Relation{Resource: m.ID(), How: "in " + e.Name + " " + id})
	}
	for c := range conf.Child("constraints").Tags("rsc_order", "rsc_colocation") {
		if names := edit.Referred(c); slices.Contains(names, id) {
			for _, other := range names {
				list = append(list, Relation{Resource: other, How: describe(c).Text, Constraint: c.ID()})
			}
		}
	}
	return list
}
