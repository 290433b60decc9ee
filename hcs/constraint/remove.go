package constraint

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// remove removes constraints, or rules of them, by their ids.
func remove(s *session.Session) *cobra.Command {
	return removing(s, verb.Verb{Use: "delete ID...", Short: "Remove constraints", Min: 1, Max: -1, Complete: complete.Each(complete.Elements(s, "constraints")),
		Long: "ID can also be the id of a rule. Removing its last rule removes the constraint too."},
		func(conf *cibxml.Element, ids []string) (*cibxml.Element, error) {
			for i, id := range ids {
				if slices.Contains(ids[:i], id) {
					continue
				}
				if rule, around := findRule(conf, id); rule != nil {
					conf = withoutRule(conf, around, rule)
					continue
				}
				next, err := edit.RemoveByID(conf, "constraints", id)
				if err != nil {
					return nil, err
				}
				conf = next
			}
			return conf, nil
		})
}

// removing makes a command that removes constraints, and says which.
func removing(s *session.Session, v verb.Verb, change func(conf *cibxml.Element, args []string) (*cibxml.Element, error)) *cobra.Command {
	v.Aliases = []string{"remove"}
	v.Flags = func(f *pflag.FlagSet) { verb.Wait(s, f) }
	v.Run = func(ctx context.Context, args []string) error {
		doc, err := s.Configuration(ctx)
		if err != nil {
			return err
		}
		conf := doc.Child("configuration")
		after, err := change(conf, args)
		if err != nil {
			return err
		}
		var gone, taken, changed, said []string
		for e := range conf.Child("constraints").Tags() {
			switch now, err := edit.Element(after, "constraints", e.ID()); {
			case err != nil:
				gone = append(gone, e.ID())
			case !now.Equal(e):
				changed = append(changed, e.ID())
				e.Walk(func(part *cibxml.Element) bool {
					if slices.Contains(args, part.ID()) && !slices.Contains(taken, part.ID()) {
						taken = append(taken, part.ID())
					}
					return true
				})
			}
		}
		if len(gone) > 0 {
			said = append(said, "Removed the constraint "+strings.Join(gone, ", ")+".")
		}
		if len(changed) > 0 {
			said = append(said, "Removed "+strings.Join(taken, ", ")+" from "+strings.Join(changed, ", ")+".")
		}
		_, err = s.Change(ctx, strings.Join(said, " "), func(conf *cibxml.Element) (*cibxml.Element, error) { return change(conf, args) })
		return err
	}
	return verb.New(v)
}

// forget removes resources from the constraints of a kind that fit; it is an error when there is none.
func forget(conf *cibxml.Element, kind string, ids []string, fits func(e *cibxml.Element) bool) (*cibxml.Element, error) {
	for _, id := range ids {
		next, removed := edit.Forget(conf, "rsc_"+kind, id, fits)
		if removed == 0 {
			return nil, session.Fail(api.CodeNoSuchObject,
				"no constraint of this kind refers to %s; see: hcs constraint %s config", id, kind)
		}
		conf = next
	}
	return conf, nil
}

func removeOrder(s *session.Session) *cobra.Command {
	return removing(s, verb.Verb{Use: "delete RESOURCE...", Short: "Remove resources from all order constraints",
		Min: 1, Max: -1, Complete: complete.Each(complete.Resources(s)),
		Long: "hcs constraint delete removes a single constraint by its id."},
		func(conf *cibxml.Element, args []string) (*cibxml.Element, error) {
			return forget(conf, "order", args, func(*cibxml.Element) bool { return true })
		})
}

func removeColocation(s *session.Session) *cobra.Command {
	return removing(s, verb.Verb{Use: "delete RESOURCE OTHER", Short: "Remove the colocations of two resources", Min: 2, Max: 2, Complete: complete.Each(complete.Resources(s))},
		func(conf *cibxml.Element, args []string) (*cibxml.Element, error) {
			return forget(conf, "colocation", args[:1], func(e *cibxml.Element) bool {
				return e.Get("rsc") == args[0] && e.Get("with-rsc") == args[1] || e.Get("rsc") == args[1] && e.Get("with-rsc") == args[0]
			})
		})
}

func removeTicket(s *session.Session) *cobra.Command {
	return removing(s, verb.Verb{Use: "delete TICKET RESOURCE", Short: "Let a resource run without a ticket", Min: 2, Max: 2,
		Complete: complete.Each(complete.Fixed(), complete.Resources(s))},
		func(conf *cibxml.Element, args []string) (*cibxml.Element, error) {
			return forget(conf, "ticket", args[1:], func(e *cibxml.Element) bool { return e.Get("ticket") == args[0] })
		})
}
