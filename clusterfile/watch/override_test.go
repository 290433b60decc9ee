package watch

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/clusterfile"
)

func TestRead_ThrottleModeAndClusterLimit(t *testing.T) {
	for text, want := range map[string]string{
		"":                     "auto true",
		`mode = "off"`:         "off true",
		"cluster_limit = true": "auto false",
		"cluster_high = 0.3":   "auto false",
		"cluster_high = 0.3\ncluster_limit = false": "auto true",
	} {
		s, err := read("throttle = { fall = \"1s\" }\n[throttle]\n" + text + "\n")
		node := s.NodeThrottle["n1"]
		got := fmt.Sprint(s.Throttle.Mode, " ", s.Throttle.PerNode)
		if err != nil || got != want || node.Mode != s.Throttle.Mode {
			t.Errorf("%q: %s, on n1 %s, want %s (%v)", text, got, node.Mode, want, err)
		}
	}
	_, err := read("[throttle]\nmode = \"of\"\n")
	if err == nil || !strings.Contains(err.Error(), ":8: throttle.mode") {
		t.Errorf("an invalid mode: %v", err)
	}
}

func TestFindOverrides(t *testing.T) {
	properties := map[string]string{"load-threshold": "70%", "node-action-limit": "2"}
	for text, want := range map[string]string{
		"": "",
		"load_threshold = \"70%\"\nnode_action_limit = 2": "",
		"load_threshold = \"80%\"\nnode_action_limit = 7": "load_threshold node_action_limit",
	} {
		f, err := clusterfile.Parse("cluster.toml", []byte(nodes+"[throttle]\n"+text+"\n"))
		if err != nil {
			t.Fatal(err)
		}
		var keys []string
		for _, o := range FindOverrides(f, func(name string) string { return properties[name] }) {
			keys = append(keys, o.Key)
		}
		if got := strings.Join(keys, " "); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}
