package doctor

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/internal/ipc"
)

const readinessHelp = `For the loss of each node, site, link, fence device and the quorum device, hcs doctor says
whether quorum holds, which device fences from which node, where each service goes and how long that takes. It also
finds latent faults, each with its evidence and its fix. It changes nothing. For an administrator it runs the agents'
validate-all, probes for stray copies, tests the fence devices and connects to the cluster's ports.

The exit status is 0 without findings, and 1 with any.`

// addReadiness makes the readiness check what "doctor" does without a subcommand.
func addReadiness(s *session.Session, c *cobra.Command) {
	var ignored []string
	c.Flags().StringSliceVar(&ignored, "ignore", nil, "ignore the findings of this `CHECK` or CHECK:SUBJECT")
	c.Example = "  hcs doctor\n  hcs doctor --ignore stack-disabled --ignore site:north\n  hcs doctor --json"
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		if s.CIBFile != "" {
			return session.Fail(api.CodeUsage,
				"hcs doctor checks the running cluster; for a file use: hcs --cib FILE simulate")
		}
		r, err := Fetch(cmd.Context(), s)
		if err != nil {
			return err
		}
		r.Findings = slices.DeleteFunc(r.Findings, func(f api.Finding) bool {
			return slices.Contains(ignored, f.Check) || slices.Contains(ignored, f.Check+":"+f.Subject)
		})
		if s.JSON {
			err = s.PrintJSON(r)
		} else {
			printReadiness(s, r)
		}
		if err == nil && len(r.Findings) > 0 {
			return session.Fail(api.CodeError, "%s", render.Plural(len(r.Findings), "finding", "findings"))
		}
		return err
	}
}

// Fetch has crmd check the cluster, as thoroughly as the user may ask for.
func Fetch(ctx context.Context, s *session.Session) (*api.Readiness, error) {
	crm := s.CRM()
	defer crm.Close()
	var r api.Readiness
	err := crm.Call(ctx, http.MethodPost, api.PathReadiness, nil, &r)
	if err != nil && session.Code(err) == api.CodePermission {
		err = crm.Call(ctx, http.MethodGet, api.PathReadiness, nil, &r)
		r.Unchecked = append(r.Unchecked,
			"ports, validate-all, probes and fence device tests: they need administrator rights")
	}
	if ipc.IsUnknownRoute(err) {
		err = session.Fail(api.CodeProtocol,
			"cannot check the cluster: crmd on this node is an older version; restart it")
	}
	return &r, err
}

func printReadiness(s *session.Session, r *api.Readiness) {
	paint := render.NewPainter(s)
	for _, x := range r.Scenarios {
		mark, tone := "✓", render.Good
		if !x.Survives {
			mark, tone = "✗", render.Bad
		} else if x.Kind == api.ScenarioFenceDevice { // no service stops, but that does not make it harmless
			mark, tone = "·", render.Plain
		}
		s.Say("%s %s: %s", paint.Paint(tone, mark), paint.Paint(render.Strong, describeFailure(x)), describeResponse(x))
		for _, line := range describeServices(x) {
			s.Say("    %s", line)
		}
	}
	PrintUnchecked(s, r.Unchecked)
	if len(r.Findings) == 0 {
		s.Say("\n%s", paint.Paint(render.Good, "No findings."))
	}
	PrintFindings(s, r.Findings)
}

// PrintUnchecked lists what could not be checked, after an empty line.
func PrintUnchecked(s *session.Session, unchecked []string) {
	if len(unchecked) > 0 {
		s.Say("\n%s", render.NewPainter(s).Paint(render.Strong, "Not checked"))
	}
	for _, text := range unchecked {
		s.Say("  %s", text)
	}
}

// PrintFindings prints each finding with its evidence and its fix, after an empty line.
func PrintFindings(s *session.Session, findings []api.Finding) {
	paint := render.NewPainter(s)
	for _, f := range findings {
		tone := render.Attention
		if f.Severity == api.Critical {
			tone = render.Bad
		}
		s.Say("\n%s %s", paint.Paint(tone, f.Severity+" ["+f.Check+"]"), f.Summary)
		for _, text := range f.Evidence {
			s.Say("    evidence: %s", text)
		}
		s.Say("    fix: %s", f.Fix)
	}
}

func describeFailure(x api.Scenario) string {
	if x.Kind == api.ScenarioQuorumDevice {
		return "If the quorum device fails"
	}
	return "If " + strings.ReplaceAll(string(x.Kind), "-", " ") + " " + x.Subject + " fails"
}

func describeResponse(x api.Scenario) string {
	var parts []string
	if x.Kind != api.ScenarioLink && x.Kind != api.ScenarioFenceDevice {
		parts = append(parts, map[bool]string{true: "quorum holds", false: "quorum is lost"}[x.Quorate])
	}
	for _, r := range x.Fences {
		if r.Problem != "" {
			parts = append(parts, r.Problem)
		}
		for _, step := range r.Steps {
			text := fmt.Sprintf("%s fences %s with %s", step.From, r.Target, step.Device)
			if !step.Verified {
				text += " (mapping not verified)"
			}
			parts = append(parts, text)
		}
	}
	if x.Remark != "" {
		parts = append(parts, x.Remark)
	}
	return strings.Join(parts, "; ")
}

func describeServices(x api.Scenario) (lines []string) {
	for _, m := range x.Moves {
		if m.Role != "" {
			lines = append(lines, m.Resource+" is promoted on "+m.To)
		} else {
			lines = append(lines, m.Resource+" goes to "+m.To)
		}
	}
	for _, l := range x.Lost {
		if l.Role != "" {
			lines = append(lines, l.Resource+" is no longer promoted: "+l.Why)
		} else {
			lines = append(lines, l.Resource+" is lost: "+l.Why)
		}
	}
	if x.Expected > 0 {
		span := func(ms int64) string {
			return render.Span((time.Duration(ms) * time.Millisecond).Round(100 * time.Millisecond))
		}
		lines = append(lines, fmt.Sprintf("expected to take %s; the timeouts allow %s", span(x.Expected),
			span(x.Limit)))
	}
	return lines
}
