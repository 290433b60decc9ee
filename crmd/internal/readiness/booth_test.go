package readiness

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
)

func TestCheckBooth(t *testing.T) {
	const cluster = `[cluster]
name = "berlin"
[[node]]
name = "n1"
id = 1
links = ["10.0.0.1"]
[[node]]
name = "n2"
id = 2
links = ["10.0.0.2"]
[[resource]]
id = "booth"
agent = "ocf:pacemaker:booth-site"
[[resource]]
id = "db"
agent = "ocf:pacemaker:Dummy"
[[resource]]
id = "web"
agent = "ocf:pacemaker:Dummy"
[[constraint.order]]
first = "db"
then = "web"
[[constraint.ticket]]
ticket = "T"
resource = "db"
`
	type facts = api.BoothFacts
	setTicket := func(t api.BoothTicket) func(first, _ *facts) {
		return func(first, _ *facts) { first.Tickets = []api.BoothTicket{t} }
	}
	// db and web have 20 s each to stop.
	for name, c := range map[string]struct {
		policy string
		change func(first, second *facts)
		want   []string
	}{
		"sound":   {"stop", func(_, _ *facts) {}, nil},
		"manual":  {"freeze", setTicket(api.BoothTicket{Name: "T", Manual: true}), nil},
		"default": {"stop", setTicket(api.BoothTicket{Name: "T"}), []string{"critical booth-acquire-after T"}},
		"no time for web": {"stop", setTicket(api.BoothTicket{Name: "T", AcquireAfter: 39000}),
			[]string{"warning booth-acquire-after T"}},
		"no time to fence": {"fence", func(_, _ *facts) {}, []string{"warning booth-acquire-after T"}},
		"freeze":           {"freeze", func(_, _ *facts) {}, []string{"warning booth-loss-policy T"}},
		"misspelled": {"stop", setTicket(api.BoothTicket{Name: "t"}),
			[]string{"warning booth-ticket-unused t", "warning booth-ticket-missing T"}},
		"unreadable": {"stop", func(f, _ *facts) { *f = facts{Error: "no file"} },
			[]string{"critical booth-config n1"}},
		"not synced":  {"stop", func(_, f *facts) { f.Digest = "b" }, []string{"critical booth-config n2"}},
		"another key": {"stop", func(_, f *facts) { f.KeyDigest = "b" }, []string{"critical booth-config n2"}},
		"no arbitrator, no key": {"stop", func(f, _ *facts) { f.Peers, f.AuthFile = 2, "" },
			[]string{"warning booth-peers b.conf", "warning booth-authfile b.conf"}},
	} {
		in := running(t, cluster+`loss-policy = "`+c.policy+"\"\n")
		for i := range in.Facts.Nodes {
			in.Facts.Nodes[i].Booth = []facts{{Path: "b.conf", Digest: "a", KeyDigest: "a", AuthFile: "b.key", Peers: 3,
				Tickets: []api.BoothTicket{{Name: "T", AcquireAfter: 40000}}}}
		}
		c.change(&in.Facts.Nodes[0].Booth[0], &in.Facts.Nodes[1].Booth[0])
		var got []string
		for _, f := range evaluate(t, in).Findings {
			if strings.HasPrefix(f.Check, "booth-") {
				got = append(got, f.Severity+" "+f.Check+" "+f.Subject)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: findings %q, want %q", name, got, c.want)
		}
	}
}
