package detect

import (
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

var failoverAtRisk = Rule{
	Name:  "failover.at-risk",
	Title: "a failover would not work",
	Doc: "The DC forecasts the loss of each node, as hcs doctor does. The alarm is raised for a node whose loss " +
		"would not be recovered, for an unreachable quorum device, for a service that also starts at boot, and " +
		"for a node address that no interface has.",
	Raise:  30 * time.Second, // a rolling restart takes a node away for less
	Advice: []string{"hcs doctor shows the evidence and the command that fixes it."},
	look: func(l *look) []Finding {
		var out []Finding
		for _, r := range l.now.Risks {
			f := Finding{Subject: strings.TrimSpace(r.Check + " " + r.Subject), Summary: r.Summary,
				Level: level(r.Alarm == api.Critical, r.Alarm == api.Warning, false)}
			f.Level = max(f.Level, Info)
			for _, text := range r.Evidence {
				f.Evidence = append(f.Evidence, fact("evidence", text, ""))
			}
			f.Evidence = append(f.Evidence, fact("fix", r.Fix, ""))
			out = append(out, f)
		}
		return merge(out)
	},
}
