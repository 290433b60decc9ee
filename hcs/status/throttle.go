package status

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/state"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// Throttle is "throttle".
func Throttle(s *session.Session) *cobra.Command {
	var every time.Duration
	return verb.New(verb.Verb{
		Use: "throttle", Short: "Show how many actions each node may run at once, and why", Min: 0, Max: 0,
		Long: `A loaded node may run fewer actions at once. The maximum applies to an idle node, and the limit to
the current load. Recovery does not wait for routine work. All thresholds are settings in the section [throttle] of
the cluster file. Measurements and thresholds are shown for this node and for nodes that have reported them.`,
		Flags: func(f *pflag.FlagSet) { Watch(f, &every) },
		Run: func(ctx context.Context, _ []string) error {
			return Repeat(ctx, s, every, func(s *session.Session) error { return throttle(ctx, s) })
		},
	})
}

// modeTones are the tones of the throttle's modes.
var modeTones = map[string]render.Tone{"negligible": render.Good, "low": render.Plain, "medium": render.Attention, "high": render.Bad, "extreme": render.Bad}

func throttle(ctx context.Context, s *session.Session) error {
	crm := s.CRM()
	defer crm.Close()
	var st api.ThrottleStatus
	if err := crm.Call(ctx, http.MethodGet, api.PathThrottle, nil, &st); err != nil {
		return err
	}
	if s.JSON {
		return s.PrintJSON(st)
	}
	t := render.NewTable(s, "node", "mode", "limit", "maximum", "running", "waiting", "inputs")
	for _, n := range st.Nodes {
		t.Row(render.C(n.Node), render.T(modeTones[n.Mode], n.Mode), render.C(strconv.Itoa(n.Limit)), render.C(strconv.Itoa(n.Maximum)), render.C(strconv.Itoa(n.Running)),
			render.C(strconv.Itoa(len(n.Waiting))), render.C(inputs(n)))
	}
	t.Write(s.Out)
	for _, n := range st.Nodes {
		switch n.Setting {
		case "", "auto":
		case "off":
			s.Say("The throttle of %s is off: its inputs are ignored.", n.Node)
		default:
			s.Say("The mode of %s is fixed: its inputs are ignored.", n.Node)
		}
	}
	if len(st.Exempt) > 0 {
		s.Say("\nThese are not throttled, and only the maximum applies to them: %s.",
			strings.Join(words(st.Exempt), ", "))
	}
	if st.BatchLimit > 0 {
		others := map[bool]string{true: "", false: " of the others"}[len(st.Exempt) == 0]
		s.Say("At most %s%s at once in the whole cluster.", render.Plural(st.BatchLimit, "action", "actions"), others)
	}
	for _, n := range st.Nodes {
		for _, w := range n.Waiting {
			line := fmt.Sprintf("%s has waited %s for %s",
				w.Action, n.Node, render.Span(s.Now().Sub(render.Millis(w.Since))))
			s.Say("%s", strings.TrimSuffix(line+": "+w.Reason, ": "))
		}
	}
	if doc, err := s.Document(ctx); err == nil {
		for _, o := range s.FindOverrides(ctx, doc.Child("configuration")) {
			s.Say("%s", o)
		}
	}
	return nil
}

// waitersTimeout bounds the request for the waiting actions, so that status also answers while there is no DC.
const waitersTimeout = time.Second

// fetchWaiters asks the DC which actions wait for the throttle, if the scheduler has any left to run.
func fetchWaiters(ctx context.Context, s *session.Session, d *state.Diagnosis) []api.ThrottleNode {
	if s.CIBFile != "" || d == nil || d.Plan == nil || !d.Plan.Model.Quorum || len(d.Plan.Transition.Graph(0).Synapses) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, waitersTimeout)
	defer cancel()
	crm := s.CRM()
	defer crm.Close()
	var st api.ThrottleStatus
	_ = crm.Call(ctx, http.MethodGet, api.PathThrottle+"?inputs=false", nil, &st) // shown when it is there
	return st.Nodes
}

// keepWaiters drops the waiting actions of other resources than the one that is explained.
func keepWaiters(nodes []api.ThrottleNode, e *Explanation) []api.ThrottleNode {
	if e.Resource == nil {
		return nodes
	}
	for i := range nodes {
		nodes[i].Waiting = slices.DeleteFunc(nodes[i].Waiting, func(w api.ThrottleWaiter) bool {
			id, _, _ := strings.Cut(w.Resource, ":")
			return !slices.Contains(e.about(), id)
		})
	}
	return nodes
}

// words are classes of actions as the cluster file names them.
func words(classes []string) []string {
	out := slices.Clone(classes)
	if i := slices.Index(out, "stonith"); i >= 0 {
		out[i] = "fence"
	}
	return out
}

// inputs writes each input with its thresholds: load 3.2 (low above 1.9, medium 2.6, high 3.2).
func inputs(n api.ThrottleNode) string {
	if n.NoInputs {
		return "none configured: throttling by load is off"
	}
	var parts []string
	for _, in := range n.Inputs {
		var at []string
		for i, t := range in.Thresholds {
			at = append(at, fmt.Sprintf("%s %.2f", []string{"low", "medium", "high", "extreme"}[min(i, 3)], t))
		}
		parts = append(parts, fmt.Sprintf("%s %.2f (%s)", in.Name, in.Value, strings.Join(at, ", ")))
	}
	if len(parts) == 0 {
		return "not sampled yet"
	}
	return strings.Join(parts, "; ")
}
