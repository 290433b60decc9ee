package alert

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Alert is an alert or one of its recipients as JSON.
type Alert struct {
	ID          string            `json:"id"`
	Path        string            `json:"path,omitempty"`
	Value       string            `json:"value,omitempty"`
	Description string            `json:"description,omitempty"`
	Options     map[string]string `json:"options"`
	Meta        map[string]string `json:"meta"`
	// Select are the kinds of events of which the program is told; none are all.
	Select     []string `json:"select,omitempty"`
	Recipients []Alert  `json:"recipients,omitempty"`
}

func describe(e *cibxml.Element) Alert {
	a := Alert{ID: e.ID(), Path: e.Get("path"), Value: e.Get("value"), Description: e.Get("description"), Options: map[string]string{}, Meta: map[string]string{}}
	for _, p := range edit.Pairs(e, "instance_attributes") {
		a.Options[p.Name] = p.Value
	}
	for _, p := range edit.Pairs(e, "meta_attributes") {
		a.Meta[p.Name] = p.Value
	}
	for k := range e.Child("select").Tags() {
		a.Select = append(a.Select, strings.TrimPrefix(k.Name, "select_"))
	}
	for r := range e.Tags("recipient") {
		a.Recipients = append(a.Recipients, describe(r))
	}
	return a
}

func config(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "config", Aliases: []string{"show", "list"}, Short: "Show the alerts and their recipients", Min: 0, Max: 0,
		Run: func(ctx context.Context, _ []string) error {
			doc, err := s.Document(ctx)
			if err != nil {
				return err
			}
			list := []Alert{}
			t := render.NewTable(s, "alert", "program or recipient", "only for", "options", "meta", "description")
			for e := range doc.Child("configuration").Child("alerts").Tags("alert") {
				list = append(list, describe(e))
				row(t, e, "")
				for r := range e.Tags("recipient") {
					row(t, r, "  ")
				}
			}
			switch {
			case s.JSON:
				return s.PrintJSON(list)
			case len(list) == 0:
				s.Say("There are no alerts. hcs alert create creates one.")
			default:
				t.Write(s.Out)
			}
			return nil
		},
	})
}

func row(t *render.Table, e *cibxml.Element, indent string) {
	a := describe(e)
	t.Row(render.T(render.Strong, indent+a.ID), render.C(a.Path+a.Value), render.C(strings.Join(a.Select, ", ")),
		render.C(words(e, "instance_attributes")), render.C(words(e, "meta_attributes")), render.T(render.Quiet, a.Description))
}

func words(e *cibxml.Element, tag string) string {
	var list []string
	for _, p := range edit.Pairs(e, tag) {
		list = append(list, p.Name+"="+p.Value)
	}
	return strings.Join(list, " ")
}
