package operate

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/show"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Disable is "resource disable".
func Disable(s *session.Session) *cobra.Command {
	var simulate, safe, mayMove, brief, force bool
	return verb.New(verb.Verb{
		Use: "disable ID...", Short: "Stop resources and keep them stopped", Min: 1, Max: -1, Complete: complete.Each(complete.Resources(s)),
		Long: "They stay stopped after a node failure or a cluster restart, until hcs resource enable.",
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&simulate, "simulate", false, "only show what would happen")
			f.BoolVar(&safe, "safe", false, "refuse when other resources would stop, move or be demoted")
			f.BoolVar(&mayMove, "no-strict", false, "like --safe, but other resources may move or restart")
			f.BoolVar(&brief, "brief", false, "with --simulate: only list the affected resources")
			f.BoolVar(&force, "force", false, "skip the check of --safe")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, ids []string) error {
			change := s.Effective(each(ids, func(conf *cibxml.Element, id string) (*cibxml.Element, error) {
				return edit.Restrain(conf, id, build.Pair{Name: "target-role", Value: "Stopped"})
			}))
			if !simulate && (force || !safe && !mayMove) {
				_, err := s.ChangeTargetRole(ctx, "Disabled", ids, change)
				return err
			}
			effects, others, err := foresee(ctx, s, ids, mayMove, change)
			switch {
			case err != nil:
				return err
			case simulate && brief && !s.JSON:
				listAffected(s, effects)
				return nil
			case simulate:
				return tell(s, effects)
			case len(others) > 0:
				return session.Fail(api.CodeUnsafe, "other resources would stop, move or be demoted; nothing was changed:\n%s", strings.Join(others, "\n"))
			}
			_, err = s.ChangeTargetRole(ctx, "Disabled", ids, change)
			return err
		},
	})
}

// foresee asks the scheduler what a change would do, and which of that harms other resources than those named.
func foresee(
	ctx context.Context, s *session.Session, names []string, mayMove bool, change func(*cibxml.Element) (*cibxml.Element, error),
) (all []session.Effect, others []string, err error) {
	doc, err := s.Document(ctx)
	if err != nil {
		return nil, nil, err
	}
	conf := doc.Child("configuration")
	after, err := change(conf)
	if err != nil {
		return nil, nil, err
	}
	now, f := s.Foresee(doc), s.Foresee(doc.WithChild(conf, after))
	if now == nil || f == nil {
		return nil, nil, session.Fail(api.CodeError, "cannot predict what would happen; nothing was changed")
	}
	var meant []string
	for _, id := range edit.Untagged(conf, names) {
		meant = append(meant, family(conf, id)...)
	}
	for _, e := range f.Effects {
		if slices.Contains(now.Effects, e) { // it happens anyway
			continue
		}
		all = append(all, e)
		id, _, _ := strings.Cut(e.Resource, ":")
		harms := e.Verb == "Stop" || e.Verb == "Demote" || !mayMove && e.Verb != "Start" && e.Verb != "Promote"
		isMeant := slices.ContainsFunc(meant, func(m string) bool { return m == id || edit.IsImplicit(conf, m, id) })
		if harms && !isMeant {
			others = append(others, show.Effect(e))
		}
	}
	return all, others, nil
}

func listAffected(s *session.Session, effects []session.Effect) {
	var ids []string
	for _, e := range effects {
		if id, _, _ := strings.Cut(e.Resource, ":"); id != "" {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		s.Say("%s", id)
	}
}

func tell(s *session.Session, effects []session.Effect) error {
	if s.JSON {
		return s.PrintJSON(append([]session.Effect{}, effects...))
	}
	if len(effects) == 0 {
		s.Say("Nothing would happen.")
	}
	for _, e := range effects {
		s.Say("%s", show.Effect(e))
	}
	return nil
}
