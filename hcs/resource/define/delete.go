package define

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/outline"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/removal"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
)

// Delete is "resource delete" and "stonith delete".
func Delete(s *session.Session, stonith bool) *cobra.Command {
	force := false
	v := verb.Verb{
		Use: "delete ID...", Aliases: []string{"remove"}, Short: "Remove resources and everything that refers to them", Min: 1, Max: -1, Complete: complete.Each(complete.Resources(s)),
		Long: `Constraints, tags and fencing levels that name the resource are removed too. A group or clone is removed with its last member.

A running resource is stopped first, with its own timeouts and on-fail, and removed only after that. If the stop fails or the command is interrupted, the
configuration stays as it was, and the exit status is not 0. --wait sets how long the stop may take; the command then also waits until the cluster has
carried out the removal.`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&force, "force", false, "remove them at once; running resources are stopped afterwards, without their own timeouts and on-fail")
			verb.Wait(s, f)
		},
		Run: func(ctx context.Context, args []string) error { return remove(ctx, s, args, force) },
	}
	if stonith {
		v.Short, v.Complete = "Remove fence devices and everything that refers to them", complete.Each(complete.Devices(s))
		v.Long = "Fencing levels and constraints that name a device are removed too."
	}
	return verb.New(v)
}

func remove(ctx context.Context, s *session.Session, ids []string, force bool) error {
	doc, err := s.Document(ctx)
	if err != nil {
		return err
	}
	conf := doc.Child("configuration")
	next, removed, err := drop(conf, ids)
	if err != nil {
		return err
	}
	write := func(string) (string, error) {
		e, err := s.Edit(ctx, func(conf *cibxml.Element) (*cibxml.Element, error) {
			next, _, err := drop(conf, ids)
			return next, err
		})
		if err != nil {
			return "", err
		}
		return e.Version, nil
	}
	var version string
	if force {
		if !effective.New(conf, s.Now()).Options().StopOrphans {
			s.Warn("stop-orphan-resources is false: a running resource is not stopped, and keeps running outside " +
				"the cluster's control")
		}
		version, err = write("")
	} else {
		version, err = removal.Edit(ctx, s, doc, next, write)
	}
	if err != nil {
		return err
	}
	s.Say("Removed %s.", strings.Join(removed, ", "))
	e := &session.Edited{Before: doc, After: doc.WithChild(conf, next), Version: version}
	s.Unprotected(e)
	if !force { // resources that are still running are stopped by their history
		removal.PurgeNodes(ctx, s, e)
	}
	if err := s.WaitFor(ctx, e); err != nil {
		return err
	}
	if s.JSON {
		return s.PrintJSON(session.Changed{Version: version, Changes: append([]outline.Change{}, outline.Diff(conf, next)...), Done: s.Wait > 0 && s.CIBFile == ""})
	}
	return nil
}

// drop removes resources from a configuration, and tells what has gone.
func drop(conf *cibxml.Element, ids []string) (*cibxml.Element, []string, error) {
	var all []string
	before := conf
	for _, id := range ids {
		if edit.Find(conf, id) == nil && edit.Find(before, id) != nil {
			continue // it has gone with one that was named before it
		}
		next, removed, err := edit.Remove(conf, id)
		if err != nil {
			return nil, nil, err
		}
		conf, all = next, append(all, removed...)
	}
	conf, also := edit.Settle(before, conf)
	return conf, append(all, also...), nil
}
