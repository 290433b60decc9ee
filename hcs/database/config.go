package database

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/effective"
	"github.com/holdfast-ha/holdfast/internal/pgsettings"
	"github.com/holdfast-ha/holdfast/resource-agents/arbitration"
)

// Setting is a cluster-wide setting as JSON. The lists name nodes.
type Setting struct {
	Name           string   `json:"name"`
	Value          string   `json:"value"`
	PendingRestart []string `json:"pending_restart,omitempty"`
	Overridden     []string `json:"overridden,omitempty"`
	NotApplied     []string `json:"not_applied,omitempty"`
}

func config(s *session.Session) *cobra.Command {
	names := complete.Each(complete.Found(s, databases), complete.Fixed())
	return verb.Noun("config", "Show and change the PostgreSQL settings of all servers",
		"These settings override postgresql.conf. ALTER SYSTEM on a server overrides them there.",
		verb.New(verb.Verb{
			Use: "show NAME", Short: "Show the settings, and where they are not in effect", Min: 1, Max: 1,
			Complete: names,
			Run: func(ctx context.Context, args []string) error {
				x, err := find(ctx, s, args[0])
				if err != nil {
					return err
				}
				return x.showSettings(s)
			},
		}),
		verb.New(verb.Verb{
			Use: "set NAME SETTING=VALUE...", Short: "Change settings on all servers", Min: 2, Max: -1, Complete: names,
			Long: `Each running server checks the settings and reloads them. If one rejects them, the change is
rolled back. No server is restarted: for settings that need it, run hcs database restart.`,
			Examples: `  hcs database config set shop work_mem=16MB max_connections=200`,
			Run: func(ctx context.Context, args []string) error {
				pairs, err := verb.Pairs(args[1:])
				if err != nil {
					return err
				}
				given := pgsettings.Settings{}
				for _, p := range pairs {
					if err := given.Add(p.Name, p.Value); err != nil {
						return session.Fail(api.CodeUsage, "%v", err)
					}
				}
				return changeSettings(ctx, s, args[0], func(all pgsettings.Settings) error {
					maps.Copy(all, given)
					return nil
				})
			},
		}),
		verb.New(verb.Verb{
			Use: "unset NAME SETTING...", Short: "Remove cluster-wide settings, so that each server's own value " +
				"applies", Min: 2, Max: -1, Complete: names,
			Run: func(ctx context.Context, args []string) error {
				return changeSettings(ctx, s, args[0], func(all pgsettings.Settings) error {
					known := all.Names()
					for _, name := range args[1:] {
						if !slices.Contains(known, strings.ToLower(name)) {
							return edit.Missing("cluster-wide setting", name, known)
						}
						delete(all, strings.ToLower(name))
					}
					return nil
				})
			},
		}))
}

func readSettings(conf *cibxml.Element, name string) (pgsettings.Settings, error) {
	e, err := edit.Primitive(conf, name)
	if err != nil {
		return nil, err
	}
	r := effective.NewUndated(conf).Resource(e.ID())
	if r == nil { // a template
		return nil, edit.Missing("database", name, databases(conf))
	}
	all, err := pgsettings.Parse(r.Param("settings"))
	if err != nil {
		return nil, session.Fail(api.CodeError, "cannot read the parameter settings of %s: %v", name, err)
	}
	return all, nil
}

func withSettings(conf *cibxml.Element, name string, all pgsettings.Settings) *cibxml.Element {
	e := edit.Find(conf, name)
	pairs := []build.Pair{{Name: "settings", Value: all.String()}}
	return edit.Replace(conf, e, edit.SetPairs(e, "instance_attributes", name+"-instance_attributes", pairs))
}

func (x *set) showSettings(s *session.Session) error {
	all, err := readSettings(x.conf, x.name)
	if err != nil {
		return err
	}
	list := []Setting{}
	t := render.NewTable(s, "setting", "value", "restart pending on", "overridden on", "not applied on")
	for _, name := range all.Names() {
		row := Setting{Name: name, Value: all[name]}
		for _, m := range x.members {
			switch h, ok := x.report(m.Node); {
			case !ok || h.Config.Digest != all.Digest() || h.Config.Rejected != "" || h.Config.ReloadBlocked:
				row.NotApplied = append(row.NotApplied, m.Node)
			case slices.Contains(h.Config.Overridden, name):
				row.Overridden = append(row.Overridden, m.Node)
			case slices.Contains(h.Config.PendingRestart, name):
				row.PendingRestart = append(row.PendingRestart, m.Node)
			}
		}
		list = append(list, row)
		t.Text(name, row.Value, strings.Join(row.PendingRestart, " "), strings.Join(row.Overridden, " "),
			strings.Join(row.NotApplied, " "))
	}
	return t.Print(list, x.name+" has no cluster-wide settings.")
}

// changeSettings edits the settings and waits for the verdict of the servers.
func changeSettings(ctx context.Context, s *session.Session, name string,
	change func(pgsettings.Settings) error) error {
	var before, after pgsettings.Settings
	apply := func(conf *cibxml.Element) (next *cibxml.Element, err error) {
		if names := databases(conf); !slices.Contains(names, name) {
			return nil, edit.Missing("database", name, names)
		}
		if before, err = readSettings(conf, name); err != nil {
			return nil, err
		}
		after = maps.Clone(before)
		if err := change(after); err != nil {
			return nil, err
		}
		return withSettings(conf, name, after), nil
	}
	if s.CIBFile != "" {
		_, err := s.Change(ctx, "Changed the settings of "+name+".", apply)
		return err
	}
	x, err := find(ctx, s, name)
	if err == nil {
		err = x.checkReload(s, apply)
	}
	if err == nil {
		_, err = s.Edit(ctx, apply)
	}
	if err != nil {
		return err
	}
	var waiting, rejections []string
	session.Until(ctx, heard, func() bool {
		if now, err := find(ctx, s, name); err == nil {
			x = now
		}
		waiting, rejections = x.verdicts(after.Digest())
		return len(waiting) == 0 || len(rejections) > 0
	})
	if len(rejections) > 0 {
		return rollBackSettings(ctx, s, name, before, after, rejections[0])
	}
	if len(waiting) > 0 {
		return session.Fail(api.CodeTimeout, "the settings are stored, but %s did not confirm them; see: "+
			"hcs database config show %s", strings.Join(waiting, ", "), name)
	}
	if err := x.showSettings(s); err != nil {
		return err
	}
	if !slices.ContainsFunc(x.members, func(m arbitration.Member) bool { _, ok := x.report(m.Node); return ok }) {
		s.Warn("no running server has checked the settings")
	}
	if len(x.pendingRestarts()) > 0 {
		s.Say("To apply what needs a restart: hcs database restart %s --pending", name)
	}
	return nil
}

// checkReload refuses a change for which the cluster would restart all servers at once.
func (x *set) checkReload(s *session.Session, apply func(*cibxml.Element) (*cibxml.Element, error)) error {
	conf, err := apply(x.conf)
	if err != nil {
		return err
	}
	f := s.Foresee(x.doc.WithChild(x.conf, conf))
	if f == nil {
		return nil
	}
	for _, e := range f.Effects {
		if x.isServer(e) && e.Verb == "Restart" {
			return session.Fail(api.CodeError, "cannot change the settings of %s without a restart on %s, where an "+
				"older version has started the server. Put each node into standby and out again, one at a time",
				x.name, e.From)
		}
	}
	return nil
}

// verdicts returns the servers that have not seen the settings with a digest yet, and why others have rejected them.
func (x *set) verdicts(digest string) (waiting, rejections []string) {
	for _, m := range x.members {
		switch h, reports := x.health[m.Node]; {
		case !reports || m.Dead || m.Term == 0:
		case h.Config.Digest != digest:
			waiting = append(waiting, m.Node)
		case h.Config.Rejected != "":
			rejections = append(rejections, m.Node+" rejects the settings: "+h.Config.Rejected)
		}
	}
	return waiting, rejections
}

func rollBackSettings(ctx context.Context, s *session.Session, name string, before, after pgsettings.Settings,
	why string,
) error {
	_, err := s.Edit(context.WithoutCancel(ctx), func(conf *cibxml.Element) (*cibxml.Element, error) {
		if now, err := readSettings(conf, name); err != nil || !maps.Equal(now, after) {
			return nil, session.Fail(api.CodeOld, "they were changed again concurrently")
		}
		return withSettings(conf, name, before), nil
	})
	if err != nil {
		return session.Fail(api.CodeError, "%s\nCannot roll the change back: %v", why, err)
	}
	return session.Fail(api.CodeError, "%s\nThe change was rolled back.", why)
}
