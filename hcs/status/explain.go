package status

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/checkup"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/edit"
	"github.com/holdfast-ha/holdfast/hcs/forecast"
	"github.com/holdfast-ha/holdfast/hcs/incidents"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/show"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/verdict"
)

// defaultSince is how far back explain looks.
const defaultSince = time.Hour

// Explain is "explain".
func Explain(s *session.Session) *cobra.Command {
	since, at, steps := defaultSince, "", false
	return verb.New(verb.Verb{
		Use: "explain [last|RESOURCE|NODE|INCIDENT]", Short: "Explain why the cluster did what it did", Min: 0, Max: 1,
		Complete: complete.First(func(ctx context.Context, args []string) []string {
			return append(complete.Resources(s)(ctx, args), complete.Nodes(s)(ctx, args)...)
		}),
		Long: `For a resource: where it runs and why, what happened to it, and what the scheduler decides now. For a node: its state and what happened to it. For an
incident, or "last": its cause and the evidence, what the cluster decided and did, the result, and what to do. Without an operand: what needs attention,
the last incident, and the earlier ones. With a time: only the incident of that time.`,
		Examples: `  hcs explain db --at 10:38
  hcs explain vip
  hcs explain last
  hcs explain n3 --steps --since 10m`,
		Flags: func(f *pflag.FlagSet) {
			f.StringVar(&at, "at", "", "show what happened at this `time`: 10:38, 10:38:21 or \"2024-10-17 10:38\"")
			f.BoolVar(&steps, "steps", false, "also show every single step that this node recorded")
			since = defaultSince
			verb.Span(f, &since, "since", "how far back to look for steps")
		},
		Run: func(ctx context.Context, args []string) error {
			subject := ""
			if len(args) == 1 {
				subject = args[0]
			}
			if in, err := asIncident(ctx, s, subject); in != nil || err != nil {
				return tell(s, in, nil, err)
			}
			e, err := explain(ctx, s, subject, s.Now().Add(-since))
			if err != nil {
				return err
			}
			if at != "" {
				in, others, err := incidents.At(ctx, s, e.about(), at)
				return tell(s, in, others, err)
			}
			if s.JSON {
				return s.PrintJSON(e)
			}
			e.write(s, since, steps)
			return nil
		},
	})
}

// Explanation is what explain prints with --json.
type Explanation struct {
	Subject  string            `json:"subject,omitempty"`
	Resource *state.Resource   `json:"resource,omitempty"`
	Node     *state.Node       `json:"node,omitempty"`
	Problems []checkup.Problem `json:"problems"`
	// Scores are the resource's preferences for nodes, as the scheduler adds them up now.
	Scores []forecast.NodeScore `json:"scores"`
	// Decisions are what the scheduler thinks of the resource now.
	Decisions []api.Note `json:"decisions"`
	// Pending is what the scheduler would do now.
	Pending  []session.Effect    `json:"pending"`
	Notes    []api.Note          `json:"notes"`
	Timeline []api.TimelineEvent `json:"timeline"`
	// Supervision is how its processes are watched, on each node where it is active.
	Supervision []api.Supervision `json:"supervision,omitempty"`
	// Services are the subject's primitives that are not as configured. Alarms are a node's informational ones.
	Services []verdict.Service `json:"services,omitempty"`
	Alarms   []api.Alarm       `json:"alarms,omitempty"`
	// Incident is the one that explains the subject's present state; Others are those beside it, newest first.
	Incident *api.Incident  `json:"incident,omitempty"`
	Others   []api.Incident `json:"others,omitempty"`
}

// about are the names under which incidents speak of the subject: a group is what it contains.
func (e *Explanation) about() []string {
	if e.Subject == "" {
		return nil
	}
	names := []string{e.Subject}
	var add func(r *state.Resource)
	add = func(r *state.Resource) {
		for i := range r.Members {
			names = append(names, r.Members[i].ID)
			add(&r.Members[i])
		}
		for _, part := range r.Parts {
			names = append(names, part.ID)
		}
	}
	if e.Resource != nil {
		add(e.Resource)
	}
	if e.Node != nil && e.Node.Remote != nil && e.Node.Remote.Container != "" {
		names = append(names, e.Node.Remote.Container)
	}
	return names
}

// incidentID is how ids look: time, node and number. A part of one that begins with the day will do.
var incidentID = regexp.MustCompile(`^[0-9]{8}-[0-9]+`)

// asIncident finds the incident that is asked for by its id or as the last one; nil when something else is.
func asIncident(ctx context.Context, s *session.Session, subject string) (*api.Incident, error) {
	switch {
	case subject == "last":
		in, _, err := incidents.Recent(ctx, s, nil)
		if in == nil && err == nil {
			err = session.Fail(api.CodeNoSuchObject, "nothing has happened yet")
		}
		return in, err
	case incidentID.MatchString(subject):
		return incidents.Get(ctx, s, subject)
	}
	return nil, nil
}

// tell writes an incident, and names others that belong to the same question.
func tell(s *session.Session, in *api.Incident, others []api.Incident, err error) error {
	if err != nil {
		return err
	}
	if s.JSON {
		return s.PrintJSON(in)
	}
	incidents.Tell(s, in)
	if len(others) > 0 {
		s.Say("\n%s", render.NewPainter(s).Paint(render.Strong, "At about that time"))
		incidents.Table(s, others)
	}
	return nil
}

func explain(ctx context.Context, s *session.Session, subject string, since time.Time) (*Explanation, error) {
	o, err := observe(ctx, s)
	if err != nil {
		return nil, err
	}
	if o.docErr != nil {
		return nil, o.docErr
	}
	doc, st := o.doc, o.Cluster
	e := &Explanation{Subject: subject, Problems: []checkup.Problem{}, Scores: []forecast.NodeScore{}, Decisions: []api.Note{}, Pending: []session.Effect{}, Notes: []api.Note{}, Timeline: []api.TimelineEvent{}}
	if subject != "" {
		e.Resource, e.Node = st.Find(subject), st.Node(subject)
		if e.Resource == nil && e.Node == nil {
			_, err := edit.Resource(doc.Child("configuration"), subject)
			return nil, session.Fail(api.CodeNoSuchObject, "%v, and no node has that name", err)
		}
	}
	facts := o.facts
	facts.Throttled, facts.Partial = keepWaiters(facts.Throttled, e), s.Blind(doc)
	for _, p := range checkup.Find(facts) {
		if subject == "" || slices.ContainsFunc(e.about(), func(name string) bool { return mentions(p.Text, name) }) {
			e.Problems = append(e.Problems, p)
		}
	}
	about := e.takeState(o)
	if e.Resource != nil && !facts.Partial && facts.Diagnosis.Plan != nil {
		e.Scores = append(e.Scores, forecast.ScoresIn(facts.Diagnosis.Plan, subject)...)
		e.Decisions = append(e.Decisions, forecast.DecisionsIn(facts.Diagnosis.Plan, subject)...)
	}
	if f := s.Foresee(doc); f != nil {
		for _, x := range f.Effects {
			if subject == "" || x.From == subject || x.To == subject || mentions(x.Resource, subject) || inside(e.Resource, x.Resource) {
				e.Pending = append(e.Pending, x)
			}
		}
	}
	if s.CIBFile != "" {
		return e, nil
	}
	crm := s.CRM()
	defer crm.Close()
	if err := crm.Call(ctx, http.MethodGet, api.PathNotes+"?subject="+url.QueryEscape(subject), nil, &e.Notes); err != nil {
		return nil, err
	}
	var all []api.TimelineEvent
	if err := crm.Call(ctx, http.MethodGet, api.PathTimeline+"?since="+strconv.FormatInt(since.UnixMilli(), 10), nil, &all); err != nil {
		return nil, err
	}
	for _, ev := range all {
		if subject == "" || slices.ContainsFunc(e.about(), func(name string) bool { return concerns(ev, name) }) {
			e.Timeline = append(e.Timeline, ev)
		}
	}
	slices.SortStableFunc(e.Timeline, func(a, b api.TimelineEvent) int { return int(a.At - b.At) })
	e.Supervision = supervised(ctx, crm, e.Resource)
	if subject == "" {
		e.Incident, e.Others, err = incidents.Recent(ctx, s, nil)
	} else {
		e.Incident, e.Others, err = incidents.Explain(ctx, s, about)
	}
	return e, err
}

// takeState copies what the verdict and the alarms say of the subject.
func (e *Explanation) takeState(o *Overview) incidents.Subject {
	about := incidents.Subject{Names: e.about(), IsNode: e.Node != nil, IsIsolated: !o.Cluster.Quorate}
	for _, x := range o.Verdict.Services {
		if !x.Auxiliary && x.State != verdict.Running && x.State != verdict.Stopped &&
			slices.Contains(about.Names, x.ID) {
			e.Services = append(e.Services, x)
			about.IsDown = about.IsDown || x.State == verdict.Down
		}
	}
	if e.Node != nil {
		about.IsDown = !e.Node.Online || e.Node.Unclean
		// The alarms that need attention are among the problems.
		e.Alarms = slices.DeleteFunc(slices.Clone(o.Alarms), func(a api.Alarm) bool {
			return a.Node != e.Subject || a.Severity != api.Info || about.IsDown
		})
	}
	return about
}

// inside reports whether a resource contains another.
func inside(r *state.Resource, id string) bool {
	return r != nil && (&state.Cluster{Resources: slices.Concat(r.Members, r.Parts)}).Find(id) != nil
}

// mentions reports whether a text contains a name as a word of its own.
func mentions(text, name string) bool {
	return slices.ContainsFunc(strings.FieldsFunc(text, func(c rune) bool { return strings.ContainsRune(" ,:;()'\"@", c) }),
		func(w string) bool { return w == name })
}

func concerns(ev api.TimelineEvent, name string) bool {
	base, _, _ := strings.Cut(ev.Subject, ":")
	return ev.Subject == name || base == name || mentions(ev.Subject, name) || mentions(ev.Text, name)
}

func (e *Explanation) write(s *session.Session, since time.Duration, steps bool) {
	paint := render.NewPainter(s)
	title := func(text string) { s.Say("\n%s", paint.Paint(render.Strong, text)) }
	if e.Resource != nil && (e.Node == nil || e.Node.Remote == nil) { // else it is the node's connection
		s.Say("%s %s", paint.Paint(render.Strong, e.Resource.ID), whereIs(e.Resource))
	}
	if e.Node != nil {
		s.Say("%s is %s. It runs %s.", paint.Paint(render.Strong, e.Node.Name), e.Node.State, orNothing(strings.Join(e.Node.Runs, ", ")))
		if text := show.DescribeRemote(e.Node); text != "" {
			s.Say("%s", text)
		}
	}
	if len(e.Problems) > 0 {
		title("What needs attention")
		show.Problems(s, e.Problems)
	}
	if len(e.Alarms) > 0 {
		title("Alarms for information")
	}
	for _, a := range e.Alarms {
		s.Say("  %s: %s", a.Name, a.Summary)
	}
	if e.Incident != nil {
		title("What happened last")
		incidents.Tell(s, e.Incident)
	}
	if len(e.Others) > 0 {
		title("What else happened")
		incidents.Table(s, e.Others)
	}
	if len(e.Scores)+len(e.Decisions) > 0 {
		title("What the scheduler decides now")
	}
	for _, n := range e.Decisions {
		subject := n.Subject + " "
		if n.Stage == "order" {
			subject = n.Subject + ": "
		}
		s.Say("  %s%s", subject, n.Why)
	}
	if len(e.Scores) > 0 {
		t := render.NewTable(s, "node", "score", "because of")
		for _, x := range e.Scores {
			t.Text(x.Node, x.Score, strings.Join(x.Reasons, "; "))
		}
		t.Write(s.Out)
	}
	if len(e.Pending) > 0 {
		title("What the cluster is about to do")
		for _, x := range e.Pending {
			s.Say("  %s", show.Effect(x))
		}
	}
	if len(e.Notes) > 0 && e.Incident == nil { // which has them
		title("Why the scheduler decided this")
		for _, n := range e.Notes {
			subject := ""
			if e.Subject == "" {
				subject = n.Subject + ": "
			}
			s.Say("  %s%s %s", subject, n.Why, paint.Paint(render.Quiet, "("+n.Stage+")"))
		}
	}
	for _, x := range e.Supervision {
		title("If its process hangs")
		supervision(s, x)
	}
	if e.Incident != nil && !steps || s.CIBFile != "" {
		return
	}
	title(fmt.Sprintf("Every step of the last %s, as this node saw it", render.Span(since)))
	switch {
	case len(e.Timeline) > 0:
	case e.Incident != nil:
		s.Say("  this node recorded no steps; run hcs explain on another node to see that node's steps")
	default:
		s.Say("  nothing")
	}
	Timeline(s, e.Timeline)
}

func whereIs(r *state.Resource) string {
	var parts []string
	var add func(r *state.Resource)
	add = func(r *state.Resource) {
		for _, p := range r.Active {
			word, _ := show.Word(p)
			if p.Unclean {
				word = "possibly still " + word
			}
			if text := word + " on " + p.Node; !slices.Contains(parts, text) {
				parts = append(parts, text)
			}
		}
		for i := range r.Members {
			add(&r.Members[i])
		}
	}
	add(r)
	text := "does not run anywhere."
	if len(parts) > 0 {
		text = "is " + strings.Join(parts, ", ") + "."
	}
	if remarks := show.Remarks(r, nil); len(remarks) > 0 {
		text += " It is " + strings.Join(remarks, ", ") + "."
	}
	return text
}

func orNothing(text string) string {
	if text == "" {
		return "nothing"
	}
	return text
}
