package status

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// maxDisplaced bounds the lines about resources that are not where they prefer to be.
const maxDisplaced = 5

// printPlacement says whether the resources are where they prefer to be. It is silent if none has a preference.
func printPlacement(s *session.Session, o *Overview) {
	var lines []string
	for _, p := range o.Preferences {
		if p.IsMet() {
			continue
		}
		preferred := slices.Clone(p.Preferred)
		for i, name := range preferred {
			if n := o.Cluster.Node(name); n != nil && n.State != "online" {
				preferred[i] += " (" + n.State + ")"
			}
		}
		is := "runs"
		if p.Promoted {
			is = "is promoted"
		}
		lines = append(lines, fmt.Sprintf("%s %s on %s, but prefers %s.", p.Resource, is, p.Node,
			strings.Join(preferred, " or ")))
	}
	for _, d := range o.Databases {
		if d.PreferredSite != "" {
			lines = append(lines, fmt.Sprintf("%s has its primary on %s, but prefers site %s.", d.Name, d.Primary,
				d.PreferredSite))
		}
	}
	if more := len(lines) - maxDisplaced; more > 1 {
		lines = append(lines[:maxDisplaced], fmt.Sprintf("%d more resources are not on their preferred nodes.", more))
	}
	if len(lines) > 0 {
		s.Say("\n%s", render.NewPainter(s).Paint(render.Attention, strings.Join(lines, "\n")))
	} else if len(o.Preferences) > 0 {
		s.Say("\nAll active resources are on their preferred nodes.")
	}
}
