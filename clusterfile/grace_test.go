package clusterfile

import (
	"testing"
	"time"
)

func TestGrace_FollowsFromTheFile(t *testing.T) {
	for sections, want := range map[string]time.Duration{
		"":                           7 * time.Second,
		"[totem]\nstall_grace = 0":   0,
		"[totem]\ntoken = 3000":      3600 * time.Millisecond,
		"[fencing]\nbudget = \"5s\"": 3 * time.Second,
		"[totem]\ntoken = 3000\nconsensus = 9000":    9 * time.Second,
		"[totem]\ntoken = 3000\nstall_grace = 20000": 20 * time.Second,
	} {
		f, err := Parse("cluster.toml", []byte(twoNodes+sections))
		if err != nil {
			t.Errorf("%q: %v", sections, err)
		} else if f.Grace != want {
			t.Errorf("%q: the grace period is %v, want %v", sections, f.Grace, want)
		}
	}
}
