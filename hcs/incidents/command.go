package incidents

import (
	"bytes"
	"compress/bzip2"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/cibxml"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Query says which incidents are looked for. The zero value is all of them.
type Query struct {
	Subjects []string // any of them
	Kind     string
	Since    time.Time
	Open     bool
}

// List asks for the heads of incidents, newest first.
func List(ctx context.Context, s *session.Session, q Query) ([]api.Incident, error) {
	v := url.Values{"subject": q.Subjects}
	if q.Kind != "" {
		v.Set("kind", q.Kind)
	}
	if q.Open {
		v.Set("open", "1")
	}
	if !q.Since.IsZero() {
		v.Set("since", strconv.FormatInt(q.Since.UnixMilli(), 10))
	}
	var out []api.Incident
	return out, get(ctx, s, api.PathIncidents+"?"+v.Encode(), &out)
}

// Get asks for an incident by its id, or a part of it.
func Get(ctx context.Context, s *session.Session, id string) (*api.Incident, error) {
	var in api.Incident
	return &in, get(ctx, s, api.PathIncident+"?id="+url.QueryEscape(id), &in)
}

func get(ctx context.Context, s *session.Session, path string, out any) error {
	crm := s.CRM()
	defer crm.Close()
	return crm.Call(ctx, http.MethodGet, path, nil, out)
}

// Command is "incidents".
func Command(s *session.Session) *cobra.Command {
	q, since := Query{}, 7*24*time.Hour
	c := verb.New(verb.Verb{
		Use: "incidents [RESOURCE|NODE|ALARM]", Short: "List what happened to the cluster", Min: 0, Max: 1,
		Long: `An incident is a fencing, a failover, a failure, an alarm, or a change of quorum or of the throttle.
hcs explain describes one of them in detail. An alarm that more than three nodes raise within a minute takes one line;
--json and hcs incidents NODE list each of them.`,
		Examples: `  hcs incidents --since 24h
  hcs incidents db
  hcs explain 20241017-103838-n2-1`,
		Flags: func(f *pflag.FlagSet) {
			verb.Span(f, &since, "since", "how far back to look")
			f.StringVar(&q.Kind, "kind", "", "only this `kind`: node-lost, fence, resource-failure, multiple-active, change, quorum, throttle, alarm, late-monitor, "+
				"pause, reboot")
			f.BoolVar(&q.Open, "open", false, "only open incidents")
		},
		Run: func(ctx context.Context, args []string) error {
			q.Since = s.Now().Add(-since)
			about := ""
			for _, name := range args {
				q.Subjects, about = within(ctx, s, name), "to "+name+" "
			}
			list, err := List(ctx, s, q)
			if err != nil {
				return err
			}
			if s.JSON {
				return s.PrintJSON(list)
			}
			if len(list) == 0 {
				s.Say("Nothing happened %sin the last %s.", about, render.Span(since))
				return nil
			}
			Table(s, groupAlarms(list))
			return nil
		},
	})
	c.AddCommand(Input(s), Bundle(s))
	return c
}

// within are a name and, for a group or clone, what is in it: incidents are about single resources.
func within(ctx context.Context, s *session.Session, name string) []string {
	names := []string{name}
	doc, err := s.Document(ctx)
	if err != nil {
		return names // incidents are there without a configuration, too
	}
	edit.Find(doc.Child("configuration"), name).Walk(func(e *cibxml.Element) bool {
		if slices.Contains(edit.ResourceTags, e.Name) && e.ID() != name {
			names = append(names, e.ID())
		}
		return true
	})
	return names
}

// Table writes a line for each incident.
func Table(s *session.Session, list []api.Incident) {
	t := render.NewTable(s, "began", "took", "kind", "state", "what", "cause", "incident")
	narrow := s.Terminal && s.Width > 0 && s.Width < tableWidth
	for _, in := range list {
		took := "ongoing"
		if in.Ended != 0 {
			took = render.Span(time.Duration(in.Ended-in.Started) * time.Millisecond)
		}
		began := time.UnixMilli(in.Started).In(s.Now().Location()).Format("2006-01-02 15:04:05")
		cause := in.Cause.Name
		if in.Cause.Confidence == api.Likely || in.Cause.Confidence == api.Possible {
			cause += " (" + in.Cause.Confidence + ")"
		}
		if narrow {
			s.Say("%s  %s", in.ID, render.NewPainter(s).Paint(tone(in.Severity), in.Kind+", "+in.State))
			for _, line := range render.Wrap(fmt.Sprintf("%s (%s): %s; cause: %s", began, took, in.Headline, cause), max(s.Width-4, 20)) {
				s.Say("    %s", line)
			}
			continue
		}
		t.Row(render.C(began), render.C(took), render.T(tone(in.Severity), in.Kind), render.C(in.State), render.C(short(in.Headline)), render.C(cause), render.C(in.ID))
	}
	if !narrow {
		t.Write(s.Out)
	}
}

// tableWidth is the narrowest terminal that gets a table. A narrower one gets a paragraph for each incident.
const tableWidth = 150

// maxHeadline is how much of a headline fits into a table; the story and --json have all of it.
const maxHeadline = 90

func short(text string) string {
	if r := []rune(text); len(r) > maxHeadline {
		return string(r[:maxHeadline-1]) + "…"
	}
	return text
}

// Input is "incidents input".
func Input(s *session.Session) *cobra.Command {
	transition := -1
	return verb.New(verb.Verb{
		Use: "input ID", Short: "Print the scheduler input (CIB) of an incident", Min: 1, Max: 1,
		Long: "crm_simulate -x FILE -S replays what the scheduler decided then.",
		Flags: func(f *pflag.FlagSet) {
			f.IntVar(&transition, "transition", -1, "use this transition; the default is the incident's last one")
		},
		Run: func(ctx context.Context, args []string) error {
			text, err := planInput(ctx, s, args[0], transition)
			if err == nil {
				_, err = io.WriteString(s.Out, text)
			}
			return err
		},
	})
}

// planInput is the CIB that the scheduler was given; with a negative transition, of the incident's last one.
func planInput(ctx context.Context, s *session.Session, id string, transition int) (string, error) {
	path := api.PathPlanInput + "?id=" + url.QueryEscape(id)
	if transition >= 0 {
		path += "&transition=" + strconv.Itoa(transition)
	}
	var in api.PlanInput
	if err := get(ctx, s, path, &in); err != nil {
		return "", err
	}
	text, err := io.ReadAll(bzip2.NewReader(bytes.NewReader(in.Data)))
	if err != nil {
		return "", fmt.Errorf("unpack %s: %w", in.Name, err)
	}
	return string(text), nil
}
