package agents

import (
	"bytes"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// Only a person, pcs's validation, or a crmd that knows no remote nodes runs this file.
func TestRemote_ValidatesAndNeverRuns(t *testing.T) {
	for _, c := range []struct {
		action, param string
		code          ocf.Code
		text          string
	}{
		{"monitor", "server=r1", ocf.NotRunning, "crmd runs the connections"},
		{"monitor", "port=x", ocf.NotRunning, ""},
		{"stop", "server=r1", ocf.Success, "stopped nothing"},
		{"stop", "port=x", ocf.Success, ""},
		{"start", "server=r1", ocf.ErrInstalled, "crmd runs the connections"},
		{"migrate_from", "server=r1", ocf.ErrInstalled, "cannot run migrate_from"},
		{"validate-all", "server=fe80::1%eth0", ocf.Success, ""},
		{"validate-all", "reconnect_interval=5min", ocf.Success, ""},
		{"validate-all", "reconnect_interval=PT1M30S", ocf.Success, ""},
		{"validate-all", "server=r1:3121", ocf.ErrConfigured, "server"},
		{"validate-all", "port=65536", ocf.ErrConfigured, "port"},
		{"validate-all", "port=0", ocf.ErrConfigured, "port"},
		{"validate-all", "reconnect_interval=soon", ocf.ErrConfigured, "reconnect_interval"},
	} {
		var stderr bytes.Buffer
		name, value, _ := strings.Cut(c.param, "=")
		env := map[string]string{"OCF_RESKEY_" + name: value}
		code := Run(t.Context(), "/usr/lib/ocf/resource.d/pacemaker/remote", ocf.Process{Args: []string{c.action},
			Stdout: &bytes.Buffer{}, Stderr: &stderr,
			Env: func(n string) (string, bool) { return env[n], env[n] != "" }})
		if code != int(c.code) || !strings.Contains(stderr.String(), c.text) {
			t.Errorf("%s %s: exit code %d, want %d and %q: %s", c.action, c.param, code, c.code, c.text, &stderr)
		}
	}
}
