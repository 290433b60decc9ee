// Package operate holds the commands for resources that run: enable, disable, restart, clean up, look at.
package operate

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/cib"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/model"
)

// change makes a command that changes something of each resource that it is given; said has %s for their names. still tells
// what the command was to end, and it may be nil.
func change(s *session.Session, use, short, long, said string, still func(account.Condition) bool, do func(conf *cibxml.Element, id string) (*cibxml.Element, error)) *cobra.Command {
	return verb.New(verb.Verb{
		Use: use, Short: short, Long: long, Min: 1, Max: -1, Complete: complete.Each(complete.Resources(s)),
		Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, ids []string) error {
			e, err := s.Change(ctx, fmt.Sprintf(said, strings.Join(ids, ", ")), s.Effective(each(ids, do)))
			if e != nil && still != nil {
				remains(s, s.FetchHistory(ctx, e.After), ids, still)
			}
			return err
		},
	})
}

// remains warns of resources for which a command changes nothing, because something else has the same effect.
func remains(s *session.Session, doc *cibxml.Element, names []string, still func(account.Condition) bool) {
	d, err := state.Diagnose(doc, s.Now())
	if err != nil {
		return // the command was about something else
	}
	for _, name := range edit.Untagged(doc.Child("configuration"), names) {
		for _, id := range d.Members(name) {
			if c := d.Of(id); c != nil && still(*c) {
				s.Warn("this has no effect on %s yet: %s", id, c.Why)
			}
		}
	}
}

// each changes every resource that is named; a tag stands for those that it names.
func each(names []string, do func(conf *cibxml.Element, id string) (*cibxml.Element, error)) func(conf *cibxml.Element) (*cibxml.Element, error) {
	return func(conf *cibxml.Element) (*cibxml.Element, error) {
		ids, err := edit.Named(conf, names)
		if err != nil {
			return nil, err
		}
		for _, id := range ids {
			if conf, err = do(conf, id); err != nil {
				return nil, err
			}
		}
		return conf, nil
	}
}

// Enable is "resource enable".
func Enable(s *session.Session) *cobra.Command {
	enable := func(conf *cibxml.Element, id string) (*cibxml.Element, error) {
		return release(s, conf, id, build.Pair{Name: "target-role", Value: "Started"}, restrains)
	}
	return verb.New(verb.Verb{
		Use: "enable ID...", Short: "Allow resources to run", Min: 1, Max: -1,
		Complete: complete.Each(complete.Resources(s)),
		Long: "Reverses disable for the resource, for its members and for the group or clone that it is in. " +
			"A resource that was kept from being promoted may be promoted again.",
		Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, ids []string) error {
			e, err := s.ChangeTargetRole(ctx, "Enabled", ids, s.Effective(each(ids, enable)))
			if e != nil {
				remains(s, s.FetchHistory(ctx, e.After), ids,
					func(c account.Condition) bool { return !c.Wanted && c.Cause != account.Removed })
			}
			return err
		},
	})
}

// restrains reports whether a target-role keeps a resource from what it would do by itself.
func restrains(role string) bool {
	r := model.ParseRole(role)
	return r == model.Stopped || r == model.Unpromoted
}

// release takes a meta attribute back where its value fits: from a resource, from everything in it and from everything
// around it. Where a template or the defaults still say so, the resource is given a value of its own.
func release(s *session.Session, conf *cibxml.Element, id string, free build.Pair, fits func(value string) bool) (*cibxml.Element, error) {
	if _, err := edit.Resource(conf, id); err != nil {
		return nil, err
	}
	conf = unset(conf, family(conf, id), free.Name, fits)
	if v := state.Meta(conf, s.Now(), id, free.Name); v != "" && !strings.EqualFold(v, free.Value) && fits(v) {
		return edit.SetMeta(conf, id, []build.Pair{free})
	}
	return conf, nil
}

// family are a resource, everything in it and everything around it.
func family(conf *cibxml.Element, id string) []string {
	ids := edit.Resources(cibxml.New("configuration").Append(cibxml.New("resources").Append(edit.Find(conf, id))))
	for p := edit.Parent(conf, id); p != nil; p = edit.Parent(conf, p.ID()) {
		ids = append(ids, p.ID())
	}
	return ids
}

// unset removes a meta attribute where its value fits.
func unset(conf *cibxml.Element, ids []string, name string, fits func(value string) bool) *cibxml.Element {
	for _, id := range ids {
		e := edit.Find(conf, id)
		if v, ok := cib.Value(e, "meta_attributes", name); ok && fits(v) {
			conf = edit.Replace(conf, e, edit.SetPairs(e, "meta_attributes", "", []build.Pair{{Name: name}}))
		}
	}
	return conf
}

// Manage is "resource manage".
func Manage(s *session.Session) *cobra.Command {
	monitors := false
	c := change(s, "manage ID...", "Let the cluster start and stop resources again", "Reverses unmanage.",
		"The cluster manages %s.",
		func(c account.Condition) bool { return c.Cause == account.Maintenance || c.Cause == account.Unmanaged },
		func(conf *cibxml.Element, id string) (*cibxml.Element, error) {
			next, err := release(s, conf, id, build.Pair{Name: "is-managed", Value: "true"}, func(string) bool { return true })
			if err != nil || !monitors {
				return next, err
			}
			return switchMonitors(next, id, true), nil
		})
	c.Flags().BoolVar(&monitors, "monitor", false, "also re-enable disabled monitors")
	run := c.RunE
	c.RunE = func(cmd *cobra.Command, ids []string) error {
		if err := run(cmd, ids); err != nil {
			return err
		}
		return warnOfUnwatched(cmd.Context(), s, ids)
	}
	return c
}

// Unmanage is "resource unmanage".
func Unmanage(s *session.Session) *cobra.Command {
	monitors := false
	c := change(s, "unmanage ID...", "Keep the cluster from starting and stopping resources", `Monitors continue,
and their failures are shown, but nothing is done about them. A node whose resources are not managed is still fenced
when it is lost. To pause monitors too, set the meta attribute maintenance.`, "The cluster no longer manages %s.", nil,
		func(conf *cibxml.Element, id string) (*cibxml.Element, error) {
			next, err := edit.Restrain(conf, id, build.Pair{Name: "is-managed", Value: "false"})
			if err != nil || !monitors {
				return next, err
			}
			return switchMonitors(next, id, false), nil
		})
	c.Flags().BoolVar(&monitors, "monitor", false, "also disable the monitors, until: hcs resource manage ID --monitor")
	return c
}
