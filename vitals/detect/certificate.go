package detect

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/api"
)

var certificateEnding = Rule{
	Name:  "certificate.ending",
	Title: "a certificate has not been renewed and will expire",
	Doc: "The certificates with which nodes authenticate each other: this node's, and the cluster CA's. Both are " +
		"renewed automatically when a third of their lifetime is left, years before they expire. A node with an " +
		"expired certificate cannot talk to the others.",
	Raise: 5 * time.Minute, Clear: 0,
	Thresholds: []Threshold{
		{"left", "seconds", 180 * 86400, "warning if it expires within this time, or if a renewal has failed"},
		{"left_critical", "seconds", 30 * 86400, "critical if it expires within this time"},
	},
	Advice: []string{
		"Run hcs cluster renew on that node to retry now and see the error.",
		"Compare the clocks of the nodes: a clock that is years ahead makes every certificate look expired.",
	},
	look: func(l *look) []Finding {
		var out []Finding
		for _, c := range l.now.Certificates {
			left := float64(c.Ends-l.now.At) / 1000
			f := Finding{Subject: c.Name, Level: level(left < l.limit("left_critical"), left < l.limit("left") || c.Problem != "", false)}
			if f.Level < Info {
				continue
			}
			end, whose := time.UnixMilli(c.Ends).UTC().Format(time.DateOnly), "this node's certificate"
			if c.Name == api.CertificateCA {
				whose = "the certificate of the cluster's CA"
			}
			f.Summary = fmt.Sprintf("%s expires on %s", whose, end)
			if left <= 0 {
				f.Summary = fmt.Sprintf("%s expired on %s", whose, end)
			}
			f.Evidence = []api.Evidence{fact("days left", count(int64(left/86400)), count(int64(l.limit("left")/86400)))}
			if c.Problem != "" {
				f.Summary += " and cannot be renewed: " + c.Problem
				f.Evidence = append(f.Evidence, fact("last renewal", c.Problem, ""))
			}
			out = append(out, f)
		}
		return out
	},
}
