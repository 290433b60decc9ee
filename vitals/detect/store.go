package detect

import "github.com/holdfast-ha/holdfast/api"

var configStore = Rule{
	Name:  "config.store",
	Title: "the stored configuration needs attention",
	Doc: "This node cannot write its raft log, or has a change of fence devices that is not committed. The alarm " +
		"is also raised for an hour after a damaged or diverged copy was repaired, or changes were discarded.",
	Advice: []string{"hcs config history marks discarded changes, and hcs config diff shows each of them.",
		"A node gets its vote back when its disk works again. See docs/recovery.md."},
	look: func(l *look) []Finding {
		var out []Finding
		for _, p := range l.now.Store {
			out = append(out, Finding{Subject: p.Subject, Summary: p.Text, Level: Warning,
				Evidence: []api.Evidence{fact("problem", p.Subject, "")}})
		}
		return out
	},
}
