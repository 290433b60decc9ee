package clusterfile

import (
	"strings"
	"testing"
)

func TestHealthCheck_IsOffWithoutAnAddress(t *testing.T) {
	for section, want := range map[string]string{
		"":                                   "",
		"[health_check]\nport = 8009":        "",
		"[health_check]\nlisten = '0.0.0.0'": "0.0.0.0:8008",
	} {
		f, err := Parse("cluster.toml", []byte(three+section))
		if err != nil {
			t.Fatal(err)
		}
		if got := f.HealthCheck.Address(f.Nodes[0].Links); got != want {
			t.Errorf("%q: the address is %q", section, got)
		}
	}
}

func TestHealthCheck_NamesTheInvalidKey(t *testing.T) {
	for keys, want := range map[string]string{
		"listen = 'n1'":                                            "health_check.listen",
		"listen = 'node'\nport = 0":                                "health_check.port",
		"listen = 'node'\nport = 5420":                             "talk to each other",
		"listen = 'node'\nprot = 1":                                "health_check.prot",
		"listen = 'node'\nport = 9664\n[metrics]\nlisten = 'node'": "[metrics] uses port 9664",
	} {
		_, err := Parse("cluster.toml", []byte(three+"[health_check]\n"+keys))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", keys, err)
		}
	}
}
