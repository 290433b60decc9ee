package place

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// moveLimit is how long a move may take unless --wait says otherwise.
const moveLimit = 5 * time.Minute

// Move is "resource move".
func Move(s *session.Session) *cobra.Command {
	var promoted, keep, strict bool
	var lifetime time.Duration
	return verb.New(verb.Verb{
		Use: "move ID [NODE]", Short: "Move a resource to another node", Min: 1, Max: 2, Complete: complete.Each(complete.Resources(s), complete.Nodes(s)), Named: []string{"lifetime"},
		Long: `The command adds a location constraint, waits for the move, and removes the constraint again. The
constraint stays with --keep, or if the resource would move back at once without it. Without NODE the resource moves
to the best other node. A move that the cluster would not carry out is refused, except with --keep or --promoted.
For a promotable clone or bundle, the promoted instance is moved.`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&promoted, "promoted", false, "move the promoted instance")
			verb.Older(f, "promoted", "master")
			f.BoolVar(&keep, "keep", false, "leave the constraint in place; hcs resource clear removes it")
			f.BoolVar(&strict, "strict", false, "refuse if other resources would be affected")
			verb.Span(f, &lifetime, "lifetime", "with --keep: how long the constraint is in effect, such as 30m or 2h")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error {
			if lifetime > 0 && !keep {
				return session.Fail(api.CodeUsage,
					"a lifetime needs --keep: otherwise the constraint is removed after the move")
			}
			w := wish{resource: args[0], promoted: promoted, strict: strict, lifetime: lifetime}
			if len(args) == 2 {
				w.node = args[1]
			}
			return move(ctx, s, w, keep)
		},
	})
}

// Promote moves the promoted instance of a clone to a node, as move does.
func Promote(ctx context.Context, s *session.Session, clone, node string) error {
	return move(ctx, s, wish{resource: clone, node: node, promoted: true}, false)
}

// Moved is what move prints with --json.
type Moved struct {
	Resource string   `json:"resource"`
	From     []string `json:"from"`
	To       []string `json:"to"`
	// Constraint is what was left in place, "" when nothing was.
	Constraint string `json:"constraint,omitempty"`
}

func move(ctx context.Context, s *session.Session, w wish, keep bool) error {
	doc, st, err := read(ctx, s)
	if err != nil {
		return err
	}
	if err := checked(doc.Child("configuration"), st, &w); err != nil {
		return err
	}
	from := []string{}
	if r := st.Find(w.resource); r != nil {
		from = append(from, where(r, w.promoted)...)
	}
	if w.node != "" && slices.Equal(from, []string{w.node}) {
		return session.Fail(api.CodeExists, "%s is already running on %s", w.resource, w.node)
	}
	if w.node == "" {
		w.ban = true
		if w.node, err = current(st, w); err != nil {
			return err
		}
		if err := w.resolveReplica(st); err != nil {
			return err
		}
	}
	if err := possible(s, doc, st, w, keep); err != nil {
		return err
	}
	if err := checkStrict(s, doc, w); err != nil {
		return err
	}
	e := w.constraint(s.Now())
	if s.Wait == 0 {
		s.Wait = moveLimit
	}
	edited, err := s.Edit(ctx, func(conf *cibxml.Element) (*cibxml.Element, error) { return w.add(conf, s.Now()), nil })
	if err != nil {
		return err
	}
	if s.CIBFile != "" || keep {
		return told(s, Moved{w.resource, from, []string{}, e.ID()}, edited)
	}
	if err := s.WaitFor(ctx, edited); err != nil {
		return session.Fail(session.Code(err), "%v\nThe constraint %s is still in place; remove it with: hcs resource clear %s", err, e.ID(), w.resource)
	}
	return settle(ctx, s, w, from, e.ID())
}

// settle looks where the resource went and takes the constraint back.
func settle(ctx context.Context, s *session.Session, w wish, from []string, id string) error {
	to, err := location(ctx, s, w)
	if err != nil {
		return err
	}
	arrived := len(to) > 0 && (w.ban && !slices.Contains(to, w.node) || !w.ban && slices.Contains(to, w.node))
	if !arrived {
		return session.Fail(api.CodeError, "%s has not moved: it runs on %s. Why: hcs explain %s\nThe constraint %s is still in place; remove it with: hcs resource clear %s",
			w.resource, listOr(to, "no node"), w.resource, id, w.resource)
	}
	stay, err := wouldStay(ctx, s, w, id, to)
	if err != nil {
		return err
	}
	moved := Moved{w.resource, from, to, ""}
	if !stay {
		moved.Constraint = id
		return told(s, moved, nil)
	}
	e, err := s.Edit(ctx, func(conf *cibxml.Element) (*cibxml.Element, error) { return edit.RemoveByID(conf, "constraints", id) })
	if err != nil {
		return err
	}
	if err := s.WaitFor(ctx, e); err != nil {
		return err
	}
	if after, err := location(ctx, s, w); err == nil && !slices.Equal(after, to) {
		moved.To = after
		s.Warn("%s moved on to %s after the constraint was removed; to keep it in place, use --keep or raise its resource-stickiness", w.resource, listOr(after, "no node"))
	}
	return told(s, moved, e)
}

func location(ctx context.Context, s *session.Session, w wish) ([]string, error) {
	_, st, err := read(ctx, s)
	if err != nil {
		return nil, err
	}
	if r := st.Find(w.resource); r != nil {
		return where(r, w.promoted), nil
	}
	return nil, nil
}

// wouldStay asks the scheduler whether the resource stays where it is without the constraint. Where nothing can
// be foreseen it counts as staying.
func wouldStay(ctx context.Context, s *session.Session, w wish, id string, at []string) (bool, error) {
	doc, err := s.Document(ctx)
	if err != nil {
		return false, err
	}
	conf, err := edit.RemoveByID(doc.Child("configuration"), "constraints", id)
	if err != nil {
		return true, nil // somebody removed it meanwhile
	}
	f := s.Foresee(doc.WithChild(doc.Child("configuration"), conf))
	return f == nil || !slices.ContainsFunc(f.Effects, func(e session.Effect) bool {
		if w.replica != "" { // the roles change on the replicas' nodes
			return e.Verb == "Demote" && touches(doc, w.resource, e.Resource)
		}
		return e.From != "" && slices.Contains(at, e.From) && e.From != e.To && touches(doc, w.resource, e.Resource)
	}), nil
}

// touches reports whether what happens to rsc happens to the resource id: it is the one, or inside of it.
func touches(doc *cibxml.Element, id, rsc string) bool {
	if id == rsc {
		return true
	}
	found := edit.IsImplicit(doc.Child("configuration"), id, rsc)
	edit.Find(doc.Child("configuration"), id).Walk(func(e *cibxml.Element) bool {
		found = found || e.ID() == rsc
		return !found
	})
	return found
}

func told(s *session.Session, m Moved, e *session.Edited) error {
	if s.JSON {
		return s.PrintJSON(m)
	}
	switch {
	case e != nil && len(m.To) == 0 && e.Before.Equal(e.After):
		s.Say("Nothing to change: the constraint %s is already in place.", m.Constraint)
	case e != nil && len(m.To) == 0:
		s.Say("Requested a move of %s. The constraint %s stays until: hcs resource clear %s",
			m.Resource, m.Constraint, m.Resource)
	case m.Constraint != "":
		s.Say("Moved %s from %s to %s. Without the constraint %s it would move back at once, so the constraint "+
			"stays until: hcs resource clear %s",
			m.Resource, listOr(m.From, "nowhere"), listOr(m.To, "nowhere"), m.Constraint, m.Resource)
	default:
		s.Say("Moved %s from %s to %s.", m.Resource, listOr(m.From, "nowhere"), listOr(m.To, "nowhere"))
	}
	return nil
}

func listOr(list []string, none string) string {
	if len(list) == 0 {
		return none
	}
	return strings.Join(list, ", ")
}
