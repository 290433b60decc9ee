package operate

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/interrupt"
)

// restartLimit is how long stopping and starting may take each, unless --wait says otherwise.
const restartLimit = 10 * time.Minute

// Restart is "resource restart".
func Restart(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "restart ID", Short: "Stop a resource and start it again", Min: 1, Max: 1, Complete: complete.First(complete.Resources(s)),
		Long: `Resources that depend on it are stopped and started too. If stopping takes too long, or the command is interrupted, the resource is enabled again:
it is never left disabled.`,
		Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run:   func(ctx context.Context, args []string) error { return restart(ctx, s, args[0]) },
	})
}

func restart(ctx context.Context, s *session.Session, id string) (err error) {
	if s.CIBFile != "" {
		return session.Fail(api.CodeUsage, "cannot restart a resource in a CIB file; omit --cib")
	}
	if s.Wait == 0 {
		s.Wait = restartLimit
	}
	if err := restartable(ctx, s, id); err != nil {
		return err
	}
	defer interrupt.Hold(ctx)()
	var roles []build.Pair // what the resource and those in it say themselves, by their ids
	stopping, err := s.Edit(ctx, func(conf *cibxml.Element) (*cibxml.Element, error) {
		e, err := edit.Resource(conf, id)
		if err != nil {
			return nil, err
		}
		roles = nil
		for _, x := range append([]string{id}, edit.Inside(e)...) {
			role, _ := cib.Value(edit.Find(conf, x), "meta_attributes", "target-role")
			roles = append(roles, build.Pair{Name: x, Value: role})
		}
		return edit.Restrain(conf, id, build.Pair{Name: "target-role", Value: "Stopped"})
	})
	if err != nil {
		return err
	}
	waited := s.WaitStep(ctx, stopping)
	// From here on the resource must be enabled again, whatever happens.
	back := context.WithoutCancel(ctx)
	started, err := s.Edit(back, func(conf *cibxml.Element) (*cibxml.Element, error) {
		for _, r := range roles {
			if edit.Find(conf, r.Name) == nil && r.Name != id {
				continue // somebody removed it meanwhile
			}
			var err error
			if conf, err = edit.SetMeta(conf, r.Name, []build.Pair{{Name: "target-role", Value: r.Value}}); err != nil {
				return nil, err
			}
		}
		return conf, nil
	})
	switch {
	case err != nil:
		return session.Fail(session.Code(err), "%s was stopped for a restart and could not be enabled again: %v\nStart it with: hcs resource enable %s", id, err, id)
	case session.Code(waited) == api.CodeTimeout:
		return session.Fail(api.CodeTimeout, "%s did not stop in time; it is enabled again. %v", id, waited)
	case waited != nil:
		return session.Fail(session.Code(waited), "%s has not been restarted: %v", id, waited)
	}
	if err := s.WaitStep(ctx, started); err != nil {
		return session.Fail(session.Code(err), "%s was stopped, but has not started again: %v", id, err)
	}
	s.Say("Restarted %s.", id)
	if s.JSON {
		return s.PrintJSON(session.Changed{Version: started.Version, Changes: started.Changes, Done: true})
	}
	return nil
}

// restartable wants a resource that runs: what does not run cannot be restarted.
func restartable(ctx context.Context, s *session.Session, id string) error {
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	if _, err := edit.Resource(doc.Child("configuration"), id); err != nil {
		return err
	}
	if strings.EqualFold(state.Meta(doc.Child("configuration"), s.Now(), id, "target-role"), "Stopped") {
		return session.Fail(api.CodeUsage, "%s is disabled; start it with: hcs resource enable %s", id, id)
	}
	if r := state.Read(doc, s.Now()).Find(id); r != nil && !r.Runs() {
		return session.Fail(api.CodeNoSuchObject,
			"%s is not running anywhere, so it cannot be restarted. Why: hcs explain %s", id, id)
	}
	return nil
}
