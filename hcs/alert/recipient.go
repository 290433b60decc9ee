package alert

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/clusterfile/build"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

func recipient(s *session.Session) *cobra.Command {
	return verb.Noun("recipient", "Manage the recipients of alerts",
		"The program is run once for each recipient, which it gets as CRM_alert_recipient.",
		addRecipient(s), updateRecipient(s), removeRecipient(s))
}

func addRecipient(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "add ALERT value=RECIPIENT" + operands, Short: "Add a recipient to an alert", Min: 2, Max: -1,
		Complete: complete.Each(complete.Elements(s, "alerts"), complete.Fixed("value=", "id=", "description=", "options", "meta")),
		Long:     "RECIPIENT is whatever the program expects, such as a mail address, a host or a file. The other settings are id and description. " + about,
		Flags:    func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, args []string) error {
			w, err := read(args[1:], "value", "id", "description")
			if err != nil {
				return err
			}
			r := w.element()
			if r.Value == "" {
				return session.Fail(api.CodeUsage, "the recipient is missing: hcs alert recipient add %s value=RECIPIENT", args[0])
			}
			_, err = s.Change(ctx, "Added the recipient "+r.Value+" to the alert "+args[0]+".",
				func(conf *cibxml.Element) (*cibxml.Element, error) {
					e, err := edit.Element(conf, "alerts", args[0])
					if err != nil {
						return nil, err
					}
					for old := range e.Tags("recipient") {
						if old.Get("value") == r.Value {
							return nil, session.Fail(api.CodeExists, "%s already has the recipient %s: %s",
								args[0], r.Value, old.ID())
						}
					}
					if r.ID != "" {
						if err := edit.FreeID(conf, r.ID); err != nil {
							return nil, err
						}
					}
					return edit.Replace(conf, e, e.WithChild(nil, r.Recipient(build.NewIDs(conf), args[0]))), nil
				})
			return err
		},
	})
}

// recipients are all recipients, and their ids.
func recipients(conf *cibxml.Element) (list []*cibxml.Element, ids []string) {
	for a := range conf.Child("alerts").Tags("alert") {
		for r := range a.Tags("recipient") {
			list, ids = append(list, r), append(ids, r.ID())
		}
	}
	return list, ids
}

func findRecipient(conf *cibxml.Element, id string) (*cibxml.Element, error) {
	list, ids := recipients(conf)
	for _, r := range list {
		if r.ID() == id {
			return r, nil
		}
	}
	return nil, edit.Missing("recipient", id, ids)
}

func completeRecipients(s *session.Session) complete.Words {
	return complete.Found(s, func(conf *cibxml.Element) []string { _, ids := recipients(conf); return ids })
}

func updateRecipient(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "update ID" + operands, Short: "Change a recipient", Min: 2, Max: -1, Complete: complete.First(completeRecipients(s)),
		Long:  "ID is the recipient's id; hcs alert config shows it. It takes value and description. " + about,
		Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, args []string) error {
			w, err := read(args[1:], "value", "description")
			if err != nil {
				return err
			}
			_, err = s.Change(ctx, "Changed the recipient "+args[0]+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				r, err := findRecipient(conf, args[0])
				if err != nil {
					return nil, err
				}
				changed, err := w.change(r)
				if err != nil {
					return nil, err
				}
				return edit.Replace(conf, r, changed), nil
			})
			return err
		},
	})
}

func removeRecipient(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "delete ID...", Aliases: []string{"remove"}, Short: "Remove recipients", Min: 1, Max: -1, Complete: complete.Each(completeRecipients(s)),
		Flags: func(f *pflag.FlagSet) { verb.Wait(s, f) },
		Run: func(ctx context.Context, ids []string) error {
			_, err := s.Change(ctx, "Removed the recipient "+strings.Join(ids, ", ")+".", func(conf *cibxml.Element) (*cibxml.Element, error) {
				for _, id := range ids {
					r, err := findRecipient(conf, id)
					if err != nil {
						return nil, err
					}
					conf = edit.Replace(conf, r, nil)
				}
				return conf, nil
			})
			return err
		},
	})
}
