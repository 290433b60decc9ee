package status

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/checkup"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/show"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/internal/verdict"
)

// Status is "status".
func Status(s *session.Session) *cobra.Command {
	var every time.Duration
	var check, active bool
	return verb.New(verb.Verb{
		Use: "status", Short: "Show the state of the cluster: nodes, resources and what needs attention", Min: 0, Max: 0,
		Long: `The first word is healthy, degraded (every service runs, but something needs attention), unknown (the
state of a service is stale, hidden by access control, or unmonitored during maintenance, or a database refuses new
sessions) or unavailable (a service that should run does not, a database takes no writes, or there is no quorum). With
--check the exit status is 1 when something does not work, or when this node's status is stale or hidden.`,
		Examples: `  hcs status --watch
  hcs status --json | jq '.problems[].text'`,
		Flags: func(f *pflag.FlagSet) {
			Watch(f, &every)
			f.BoolVar(&check, "check", false, "exit with status 1 when something does not work")
			f.BoolVar(&active, "hide-inactive", false, "hide inactive resources")
		},
		Run: func(ctx context.Context, _ []string) error {
			var failure error
			err := Repeat(ctx, s, every, func(s *session.Session) error {
				o, err := gather(ctx, s)
				if err != nil {
					return err
				}
				failure = o.check()
				if active {
					o.Cluster.Resources = slices.DeleteFunc(o.Cluster.Resources, func(r state.Resource) bool { return !r.ActiveOn("") })
				}
				if s.JSON {
					return s.PrintJSON(o)
				}
				overview(s, o)
				return nil
			})
			if err == nil && check {
				return failure
			}
			return err
		},
	})
}

// check returns the error of --check, nil if everything is known to work.
func (o *Overview) check() error {
	bad := 0
	for _, p := range o.Problems {
		if p.Severity == checkup.Bad {
			bad++
		}
	}
	if bad = cmp.Or(bad, len(o.Verdict.List(verdict.Down))); bad > 0 {
		return session.Fail(api.CodeError, "%s", render.Plural(bad, "thing does not work", "things do not work"))
	}
	if len(o.Verdict.Doubts) > 0 {
		return session.Fail(api.CodeError, "cannot tell whether everything works: %s", o.Verdict.Doubts[0])
	}
	return nil
}

func overview(s *session.Session, o *Overview) {
	paint := render.NewPainter(s)
	s.Say("%s", headline(paint, o))
	if o.CRM != nil && o.CRM.Unconfirmed != nil {
		s.Say("%s", paint.Paint(render.Attention, show.Unconfirmed(o.CRM.Unconfirmed, s.Now())))
	}
	if o.Cluster == nil {
		members(s, o)
	} else {
		s.Say("")
		show.Nodes(s, o.Cluster, o.Links)
		s.Say("")
		if len(o.Cluster.Resources) == 0 {
			s.Say("There are no resources yet. hcs resource create creates one, hcs apply loads them from a cluster " +
				"file.")
		} else {
			show.Resources(s, o.Cluster.Resources)
		}
		printTickets(s, o.Cluster)
		printDatabases(s, o.Databases)
		printPlacement(s, o)
	}
	s.Say("")
	if len(o.Problems) == 0 && len(o.Verdict.Doubts) > 0 {
		s.Say("%s", paint.Paint(render.Attention, "The state is unknown: "+o.Verdict.Doubts[0]+"."))
		return
	}
	if len(o.Problems) == 0 {
		s.Say("%s", paint.Paint(render.Good, "Nothing needs attention."))
		return
	}
	show.Problems(s, o.Problems)
}

var healthTones = map[checkup.Health]render.Tone{
	checkup.Healthy: render.Good, checkup.Degraded: render.Attention, checkup.Unavailable: render.Bad,
	checkup.Unknown: render.Attention,
}

// headline says the most important things in one line.
func headline(p render.Painter, o *Overview) string {
	parts := []string{p.Paint(healthTones[o.Health], string(o.Health))}
	name := "(no name)"
	if o.Cluster != nil && o.Cluster.Name != "" {
		name = o.Cluster.Name
	} else if o.Corosync != nil {
		name = o.Corosync.Cluster
	}
	parts = append(parts, "Cluster "+p.Paint(render.Strong, name))
	switch {
	case o.Corosync != nil && o.Corosync.View.Quorum.Quorate:
		q := o.Corosync.View.Quorum
		parts = append(parts, p.Paint(render.Good, "quorate")+fmt.Sprintf(" (%d of %d votes)", q.Votes, q.Expected))
	case o.Corosync != nil:
		q := o.Corosync.View.Quorum
		parts = append(parts, p.Paint(render.Bad, "no quorum")+fmt.Sprintf(" (%d of %d votes)", q.Votes, q.Expected))
	case o.Cluster != nil && o.Cluster.Quorate:
		parts = append(parts, p.Paint(render.Good, "quorate"))
	case o.Cluster != nil:
		parts = append(parts, p.Paint(render.Bad, "no quorum"))
	}
	if o.Cluster != nil && o.Cluster.DC != "" {
		dc := "DC " + o.Cluster.DC
		if o.CRM != nil && o.CRM.Acting {
			dc += p.Paint(render.Attention, " (acting)")
		}
		parts = append(parts, dc)
	}
	if o.CRM != nil && o.CRM.Pending > 0 {
		parts = append(parts, p.Paint(render.Attention, fmt.Sprintf("transition %d, %s left", o.CRM.Transition, render.Plural(o.CRM.Pending, "action", "actions"))))
	}
	if n := len(slices.DeleteFunc(slices.Clone(o.Alarms), func(a api.Alarm) bool { return a.Severity == api.Info })); n > 0 {
		parts = append(parts, p.Paint(render.Bad, render.Plural(n, "alarm", "alarms")))
	}
	if o.Cluster != nil {
		parts = append(parts, p.Paint(render.Quiet, "configuration "+o.Cluster.CIBVersion))
	}
	return strings.Join(parts, " · ")
}

// members lists the members when there is no crmd to say more.
func members(s *session.Session, o *Overview) {
	s.Say("")
	t := render.NewTable(s, "node", "id", "state")
	for _, n := range o.Corosync.View.Nodes {
		if o.Corosync.View.Has(n.ID) {
			t.Row(render.C(n.Name), render.C(n.ID.String()), render.T(render.Good, "member"))
		} else {
			t.Row(render.C(n.Name), render.C(n.ID.String()), render.T(render.Bad, "not a member"))
		}
	}
	t.Write(s.Out)
}
