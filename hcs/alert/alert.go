// Package alert is the command "alert".
package alert

import (
	"context"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/clusterfile/option"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Command is "alert".
func Command(s *session.Session) *cobra.Command {
	return verb.Default(verb.Noun("alert", "Run programs on cluster events, for example to send mail or an SNMP trap",
		"The cluster runs each alert's program for every node, fencing, resource and attribute event, once per "+
			"recipient.",
		config(s), create(s), update(s), remove(s), recipient(s)), "config")
}

const operands = " [NAME=VALUE]... [options NAME=VALUE...] [meta NAME=VALUE...]"

// about explains the operands.
const about = `options are passed to the program as environment variables. meta controls how it is run: timeout,
timestamp-format, enabled. An empty value (NAME=) removes a setting.`

// wish is what the words of a command ask for.
type wish struct {
	own          []build.Pair // attributes of the alert or the recipient itself
	params, meta []build.Pair
}

// read reads NAME=VALUE... options NAME=VALUE... meta NAME=VALUE..., where the first names are of a list.
func read(words []string, names ...string) (w wish, err error) {
	for _, sec := range verb.Cut(words, "options", "meta") {
		list, err := verb.Pairs(sec.Words)
		if err != nil {
			return w, err
		}
		switch sec.Keyword {
		case "options":
			w.params = append(w.params, list...)
		case "meta":
			w.meta = append(w.meta, list...)
		default:
			w.own = list
		}
	}
	for _, p := range w.own {
		if !slices.Contains(names, p.Name) {
			return w, session.Fail(api.CodeUsage, "unknown setting %s: use %s; put the program's own variables "+
				"after the word \"options\"", p.Name, strings.Join(names, ", "))
		}
	}
	return w, verb.Check("meta attribute", option.Alert, w.meta)
}

// element is what build makes the element of.
func (w wish) element() build.Alert {
	return build.Alert{ID: build.Get(w.own, "id"), Path: build.Get(w.own, "path"), Value: build.Get(w.own, "value"),
		Description: build.Get(w.own, "description"), Meta: verb.Given(w.meta), Params: verb.Given(w.params)}
}

// change applies the wish to an alert or a recipient that is there.
func (w wish) change(e *cibxml.Element) (*cibxml.Element, error) {
	out := e
	for _, p := range w.own {
		switch {
		case p.Value != "":
			out = out.WithAttr(p.Name, p.Value)
		case p.Name == "description":
			out = out.WithoutAttr(p.Name)
		default:
			return nil, session.Fail(api.CodeUsage, "%s would have no %s; %s needs one", e.ID(), p.Name, e.Name)
		}
	}
	out = edit.SetPairs(out, "meta_attributes", e.ID()+"-meta_attributes", w.meta)
	out = edit.SetPairs(out, "instance_attributes", e.ID()+"-instance_attributes", w.params)
	// Older schemas want the recipients behind everything else.
	children := slices.Clone(out.Children)
	slices.SortStableFunc(children, func(a, b *cibxml.Element) int { return last(a) - last(b) })
	return out.WithChildren(children), nil
}

func last(e *cibxml.Element) int {
	if e.IsTag("recipient") {
		return 1
	}
	return 0
}

// warnOf says so when the program is not there: the cluster runs it on every node.
func warnOf(s *session.Session, path string) {
	if path == "" || s.CIBFile != "" {
		return
	}
	if st, err := os.Stat(path); err != nil || st.IsDir() || st.Mode()&0o111 == 0 {
		s.Warn("%s is not an executable on this node; it must exist on every node", path)
	}
}

func create(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "create path=PROGRAM" + operands, Short: "Create an alert", Min: 1, Max: -1,
		Complete: complete.Fixed("path=", "id=", "description=", "options", "meta"),
		Long:     "The other settings are id and description. " + about,
		Examples: `  hcs alert create id=mail path=/usr/share/pacemaker/alerts/alert_smtp.sh options email_sender=cluster@example.com
  hcs alert recipient add mail value=oncall@example.com`,
		Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, args []string) error {
			w, err := read(args, "path", "id", "description")
			if err != nil {
				return err
			}
			a := w.element()
			if a.Path == "" {
				return session.Fail(api.CodeUsage, "the program is missing: hcs alert create path=PROGRAM")
			}
			doc, err := s.Document(ctx)
			if err != nil {
				return err
			}
			if a.ID == "" { // it is part of what is said afterwards
				a.ID = build.NewIDs(doc.Child("configuration")).New("alert")
			}
			warnOf(s, a.Path)
			_, err = s.Change(ctx, "Created the alert "+a.ID+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				if err := edit.FreeID(conf, a.ID); err != nil {
					return nil, err
				}
				return edit.Append(conf, "alerts", a.Element()), nil
			})
			return err
		},
	})
}

func update(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "update ID" + operands, Short: "Change an alert", Min: 2, Max: -1, Complete: complete.First(complete.Elements(s, "alerts")),
		Long: "It takes path and description. " + about, Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, args []string) error {
			w, err := read(args[1:], "path", "description")
			if err != nil {
				return err
			}
			warnOf(s, build.Get(w.own, "path"))
			_, err = s.Change(ctx, "Changed the alert "+args[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				e, err := edit.Element(conf, "alerts", args[0])
				if err != nil {
					return nil, err
				}
				changed, err := w.change(e)
				if err != nil {
					return nil, err
				}
				return edit.Replace(conf, e, changed), nil
			})
			return err
		},
	})
}

func remove(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "delete ID...", Aliases: []string{"remove"}, Short: "Remove alerts with their recipients", Min: 1, Max: -1,
		Complete: complete.Each(complete.Elements(s, "alerts")), Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, ids []string) error {
			_, err := s.Change(ctx, "Removed the alert "+strings.Join(ids, ", ")+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				return edit.RemoveByID(conf, "alerts", ids...)
			})
			return err
		},
	})
}
