package stonith

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
	"github.com/holdfast-ha/holdfast/hcs/verb"
)

func health(s *session.Session) *cobra.Command {
	return verb.New(verb.Verb{
		Use: "health", Short: "Show whether each fence device answers and reaches its nodes, with fencing statistics",
		Min: 0, Max: 0,
		Long: `Every node probes its devices periodically without fencing any node ([fencing] probe in the cluster file).
A device works if it answers and is verified for each of its nodes; one that only answers is unverified. The statistics
come from the fencing history of all nodes. When two nodes are partitioned, the one with fewer resources delays its
fence action for as long as the other node needs to fence it. Every probe and fence measures that time.`,
		Run: func(ctx context.Context, _ []string) error {
			fencer := s.Fencer()
			defer fencer.Close()
			var h api.FenceHealth
			if err := fencer.Call(ctx, http.MethodGet, api.PathFenceHealth, nil, &h); err != nil {
				return err
			}
			if s.JSON {
				return s.PrintJSON(h)
			}
			paths(s, &h)
			writeMappings(s, h.Mappings)
			figures(s, h.Figures)
			return nil
		},
	})
}

func paths(s *session.Session, h *api.FenceHealth) {
	if len(h.Paths) == 0 {
		s.Say("There is no fence device on %s.", h.Node)
		return
	}
	t := render.NewTable(s, "device", "agent", "driver", "way", "checked", "took", "cuts power in", "remarks")
	for _, p := range h.Paths {
		word, checked, took := render.T(render.Attention, "unknown"), "never", ""
		switch {
		case p.Problem != "":
			word = render.T(render.Bad, "broken")
		case p.OK && allVerified(h.Mappings, p.Device):
			word = render.T(render.Good, "works")
		case p.OK:
			word = render.T(render.Attention, "unverified")
		}
		if p.Checked > 0 {
			checked, took = render.Ago(s.Now(), render.Millis(p.Checked)), render.Span(time.Duration(p.Took)*time.Millisecond)
		}
		effect := ""
		if p.Effect > 0 {
			effect = render.Span(time.Duration(p.Effect) * time.Millisecond)
			if !p.Measured {
				effect += " (assumed)"
			}
		}
		t.Row(render.C(p.Device), render.C(p.Agent), render.C(p.Driver), word, render.C(checked), render.C(took), render.C(effect), render.C(p.Problem))
	}
	t.Write(s.Out)
}

// allVerified reports whether a device has targets, and is known to reach each of them.
func allVerified(mappings []api.FenceMapping, device string) bool {
	found := false
	for _, m := range mappings {
		if m.Device == device && m.State != api.MappingVerified {
			return false
		}
		found = found || m.Device == device
	}
	return found
}

func figures(s *session.Session, list []api.FenceFigure) {
	if len(list) == 0 {
		return
	}
	s.Say("")
	t := render.NewTable(s, "device", "used by", "action", "succeeded", "failed", "median", "worst")
	for _, f := range list {
		median, worst := "", ""
		if f.Succeeded > 0 {
			median, worst = render.Span(time.Duration(f.Median)*time.Millisecond), render.Span(time.Duration(f.Worst)*time.Millisecond)
		}
		t.Text(f.Device, f.Node, f.Action, strconv.Itoa(f.Succeeded), strconv.Itoa(f.Failed), median, worst)
	}
	t.Write(s.Out)
}
