package stonith

import (
	"context"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/hcs/complete"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

// testResult is what "stonith test" prints with --json.
type testResult struct {
	api.FenceResult
	Mappings []api.FenceMapping `json:"mappings,omitempty"`
}

func test(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "test DEVICE [NODE]", Min: 1, Max: 2,
		Short:    "Check that a fence device answers and reaches its nodes, without fencing any node",
		Complete: complete.Each(complete.Devices(s), complete.Nodes(s)),
		Long: `Without NODE the device's monitor is run, with NODE it is asked for that node's power state. Then the
device is compared with what its nodes report about themselves. The exit status is 1 when it does not answer or a
mapping is wrong. A mapping that cannot be checked is shown as unverified.`,
		Run: func(ctx context.Context, args []string) error {
			check := api.FenceCheck{Device: args[0], Action: "monitor", Timeout: timeoutOf(ctx, s).Milliseconds()}
			if len(args) == 2 {
				check.Action, check.Target = "status", args[1]
			}
			return runTest(ctx, s, check)
		},
	})
}

func runTest(ctx context.Context, s *session.Session, check api.FenceCheck) error {
	fencer := s.Fencer()
	defer fencer.Close()
	var res testResult
	if err := fencer.Call(ctx, http.MethodPost, api.PathFenceTest, check, &res.FenceResult); err != nil {
		return err
	}
	// A fence agent answers status with 2 for a node that is off.
	answers := res.Status == int(lrm.Done) && (res.RC == 0 || check.Action == "status" && res.RC == 2)
	if answers {
		var verdict api.FenceVerdict
		req := api.FenceVerify{Devices: []string{check.Device}, Node: check.Target, Timeout: check.Timeout}
		if err := fencer.Call(ctx, http.MethodPost, api.PathFenceVerify, req, &verdict); err != nil {
			s.Warn("cannot check which nodes the device reaches: %v", err)
		} else if len(verdict.Mappings) == 0 && check.Target != "" {
			s.Warn("%s is not configured to fence a cluster node %s", check.Device, check.Target)
		}
		res.Mappings = verdict.Mappings
	}
	if s.JSON {
		if err := s.PrintJSON(res); err != nil {
			return err
		}
	}
	if !answers {
		return session.Fail(api.CodeError, "fence device %s does not answer: %s", check.Device, why(res.FenceResult))
	}
	return reportTest(s, check, res)
}

func reportTest(s *session.Session, check api.FenceCheck, res testResult) error {
	state := ""
	if check.Action == "status" {
		state = map[int]string{0: "; " + check.Target + " is on", 2: "; " + check.Target + " is off"}[res.RC]
		if res.Reason != "" {
			state = "; " + res.Reason
		}
	}
	var wrong []string
	for _, m := range res.Mappings {
		if m.State == api.MappingWrong {
			wrong, state = append(wrong, m.Node), "" // the power state may be another machine's
		}
	}
	s.Say("Fence device %s answers%s.", check.Device, state)
	if check.Action == "monitor" && res.Output != "" {
		s.Say("%s", strings.TrimRight(res.Output, "\n"))
	}
	if !s.JSON {
		writeMappings(s, res.Mappings)
	}
	if len(wrong) > 0 {
		return session.Fail(api.CodeError, "fence device %s cannot fence %s", check.Device, strings.Join(wrong, ", "))
	}
	return nil
}

var mappingTones = map[api.MappingState]render.Tone{
	api.MappingVerified: render.Good, api.MappingUnverified: render.Attention, api.MappingWrong: render.Bad,
}

func writeMappings(s *session.Session, list []api.FenceMapping) {
	if len(list) == 0 {
		return
	}
	s.Say("")
	t := render.NewTable(s, "device", "node", "mapping", "evidence")
	for _, m := range list {
		state := render.T(mappingTones[m.State], string(m.State))
		t.Row(render.C(m.Device), render.C(m.Node), state, render.C(m.Detail))
	}
	t.Write(s.Out)
}
