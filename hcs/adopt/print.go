package adopt

import (
	"fmt"
	"strings"

	"github.com/holdfast-ha/holdfast/hcs/adopt/survey"
	"github.com/holdfast-ha/holdfast/hcs/render"
	"github.com/holdfast-ha/holdfast/hcs/session"
)

// printWidth is that of the report on paper, and where the terminal is not narrower.
const printWidth = 110

// write prints the report for people.
func write(s *session.Session, r *survey.Report) {
	paint := render.NewPainter(s)
	s.Say("%s", paint.Paint(render.Strong, fmt.Sprintf("The cluster %s: %s, %s", r.Cluster, strings.Join(r.Nodes, ", "), render.Plural(r.Resources, "resource", "resources"))))
	for _, part := range []struct {
		title string
		tone  render.Tone
		list  []survey.Finding
	}{
		{"What must be fixed first", render.Bad, r.Refused},
		{"What stays the same", render.Good, r.Same},
		{"What will be different, and why", render.Attention, r.Differs},
		{"Manual steps", render.Strong, r.ByHand},
		{"Steps and their duration", render.Strong, r.Steps},
	} {
		if len(part.list) == 0 {
			continue
		}
		s.Say("\n%s", paint.Paint(part.tone, part.title))
		for _, f := range part.list {
			item(s, f)
		}
	}
	s.Say("")
}

// item is one finding, with what to do on lines of its own.
func item(s *session.Session, f survey.Finding) {
	width := printWidth
	if s.Terminal && s.Width > 0 {
		width = min(width, s.Width)
	}
	for i, line := range render.Wrap(f.Subject+": "+f.Text+".", width-4) {
		s.Say("%s%s", map[bool]string{true: "  - ", false: "    "}[i == 0], line)
	}
	if f.Advice == "" {
		return
	}
	for _, line := range render.Wrap("> "+f.Advice, width-4) {
		s.Say("    %s", line)
	}
}
