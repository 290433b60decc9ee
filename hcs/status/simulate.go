package status

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/fencing/devices"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
	"github.com/holdfast-ha/holdfast/sched"
	"github.com/holdfast-ha/holdfast/sched/account"
	"github.com/holdfast-ha/holdfast/sched/model"
	"github.com/holdfast-ha/holdfast/sched/whatif"
)

// Simulate is "simulate".
func Simulate(s *session.Session) *cobra.Command {
	var check, noQuorum bool
	return verb.New(verb.Verb{
		Use: "simulate [NODE...]", Short: "Predict what would happen if a node failed", Min: 0, Max: -1,
		Complete: complete.Nodes(s),
		Long: `For each cluster node and remote node, or for the given nodes, which may be guest and bundle nodes too:
whether it would be fenced, where its resources would be recovered, and which would be lost and why.
The scheduler computes this from the present state; nothing is changed.
The forecast takes the votes, the quorum device, the state of the fence devices and what is installed on each node
into account. With --cib only the configuration is known, and quorum is assumed unless --without-quorum is given.
With --check the exit status is 1 when a service would be lost or the node could not be fenced.`,
		Examples: `  hcs simulate
  hcs simulate n1 --json
  hcs simulate --check || echo "not safe to lose a node now"`,
		Flags: func(f *pflag.FlagSet) {
			f.BoolVar(&check, "check", false, "exit with status 1 when something would be lost")
			f.BoolVar(&noQuorum, "without-quorum", false, "assume that the remaining nodes have no quorum")
		},
		Run: func(ctx context.Context, nodes []string) error {
			doc, err := s.Document(ctx)
			if err != nil {
				return err
			}
			if s.Blind(doc) {
				return session.Fail(api.CodePermission,
					"cannot predict the effect of a failure: access control hides the fence devices from this user")
			}
			in := sched.Input{Doc: doc, Now: s.Now().Unix(), Zone: s.Now().Location()}
			f := whatif.NewForecaster(whatif.Input{Input: in, NoQuorum: noQuorum})
			facts := fetchFacts(ctx, s)
			coverage := devices.Coverage{Config: devices.Read(f.Base.Input.Doc, s.Now()), Excludes: f.Base.Excludes,
				Facts: facts}
			f.Use(&whatif.Live{Facts: facts, Route: coverage.Router(f.Base.IsRemote)})
			forecasts, err := foresee(f, nodes)
			if err != nil {
				return session.Fail(api.CodeNoSuchObject, "%v", err)
			}
			outcomes := []*whatif.Outcome{}
			for _, x := range forecasts {
				outcomes = append(outcomes, &x.Outcome)
			}
			if s.JSON {
				err = s.PrintJSON(outcomes)
			} else {
				writeOutcomes(s, outcomes)
			}
			if err == nil && check {
				return checkRecovery(f.Base.Model, forecasts)
			}
			return err
		},
	})
}

// foresee asks for each node. The names are in the order of the cluster when none is given.
func foresee(f *whatif.Forecaster, nodes []string) (list []*whatif.Forecast, err error) {
	if len(nodes) == 0 {
		nodes = append(f.Base.Online(), f.Base.OnlineRemotes()...)
	}
	for _, n := range nodes {
		x, err := f.NodesFail(n)
		if err != nil {
			return nil, err
		}
		list = append(list, x)
	}
	return list, nil
}

// checkRecovery returns an error if a failure would cost a service, or leave a node unfenced. A fence device is no
// service: it can be used without running anywhere.
func checkRecovery(m *model.Model, forecasts []*whatif.Forecast) error {
	lost := 0
	var unfenced []string
	for _, f := range forecasts {
		lost += len(f.LostServices(m))
		if slices.ContainsFunc(f.Routes, func(r api.FenceRoute) bool { return r.Problem != "" }) {
			unfenced = append(unfenced, f.Node)
		}
	}
	switch {
	case lost > 0:
		return session.Fail(api.CodeError, "%s would be lost", render.Plural(lost, "resource", "resources"))
	case len(unfenced) > 0:
		return session.Fail(api.CodeError, "cannot fence %s", strings.Join(unfenced, ", "))
	}
	return nil
}

func writeOutcomes(s *session.Session, outcomes []*whatif.Outcome) {
	if len(outcomes) == 0 {
		s.Say("No node is online: there is nothing that could fail.")
	}
	for i, o := range outcomes {
		if i > 0 {
			s.Say("")
		}
		writeOutcome(s, o)
	}
}

func writeOutcome(s *session.Session, o *whatif.Outcome) {
	paint := render.NewPainter(s)
	how := "it is fenced (" + o.Fence + ")."
	if o.Fence == "" {
		how = paint.Paint(render.Attention, "it is not fenced: "+o.NotFenced+".")
	}
	s.Say("%s %s", paint.Paint(render.Strong, "If "+o.Node+" fails,"), how)
	for _, m := range o.Moves {
		if m.Role != "" {
			s.Say("  %s is %s on %s", m.Resource, strings.ToLower(m.Role), m.To)
			continue
		}
		s.Say("  %s goes to %s", m.Resource, m.To)
	}
	for _, f := range o.Fewer {
		s.Say("  %s runs on %s instead of %d", f.Resource, render.Plural(f.After, "node", "nodes"), f.Before)
	}
	for _, d := range o.Disturbed {
		text := d.Resource + ": " + strings.ToLower(d.Verb)
		switch {
		case d.To != "" && d.To != d.From:
			text += " from " + d.From + " to " + d.To
		default:
			text += " on " + d.From
		}
		if d.Reason != "" {
			text += ", because " + account.PlainReason(d.Reason)
		}
		s.Say("  %s", text)
	}
	for _, l := range o.Lost {
		what := l.Resource + " is lost"
		if l.Role != "" {
			what = l.Resource + " is no longer " + strings.ToLower(l.Role)
		}
		s.Say("  %s: %s", paint.Paint(render.Bad, what), l.Why)
	}
	if len(o.Moves)+len(o.Fewer)+len(o.Disturbed)+len(o.Lost) == 0 {
		s.Say("  nothing moves and nothing is lost")
	}
}
