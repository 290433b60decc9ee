package readiness

import (
	"slices"
	"strings"
	"testing"
)

func TestCheckDLM(t *testing.T) {
	const cluster = `[cluster]
name = "shared"
[[node]]
name = "n1"
id = 1
links = ["10.0.0.1"]
[[resource]]
id = "dlm"
agent = "ocf:pacemaker:controld"
clone = true
[[resource]]
id = "locks"
agent = "ocf:heartbeat:lvmlockd"
clone = true
[[resource]]
id = "fs"
agent = "ocf:heartbeat:Filesystem"
params = { device = "/dev/a/b", directory = "/srv", fstype = "gfs2" }
clone = true
`
	const first = "[[constraint.order]]\nfirst = \"dlm-clone\"\nthen = \"locks-clone\"\n"
	const second = "[[constraint.order]]\nfirst = \"locks-clone\"\nthen = \"fs-clone\"\n"
	const freeze = "[properties]\nno-quorum-policy = \"freeze\"\n"
	for more, want := range map[string][]string{
		freeze + first + second: nil,
		first + second:          {"dlm-quorum-policy dlm"},
		freeze + first:          {"dlm-order fs"},
		freeze + second:         {"dlm-order locks", "dlm-order fs"},
	} {
		var got []string
		for _, f := range evaluate(t, running(t, cluster+more)).Findings {
			if strings.HasPrefix(f.Check, "dlm-") {
				got = append(got, f.Check+" "+f.Subject)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("findings %q, want %q, with:\n%s", got, want, more)
		}
	}
}
