package legacy

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/cib/lrm"
	"github.com/holdfast-ha/holdfast/fenced/plan/device"
)

// withPlugin starts a driver in an installation that has the plugin external/strip and a program stonith that runs it.
func withPlugin(t *testing.T, stonith string) *Driver {
	t.Helper()
	dir := t.TempDir()
	for path, text := range map[string]string{"sbin/stonith": "#!/bin/sh\n" + stonith + "\n", "lib/stonith/plugins/external/strip": "#!/bin/sh\n"} {
		path = filepath.Join(dir, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return startIn(t, Config{Dirs: []string{filepath.Join(dir, "sbin")}, SecretsDir: filepath.Join(dir, "secrets")})
}

func strip(action string, params ...device.Param) device.Call {
	return device.Call{Device: "d1", Agent: "external/strip", Action: action, Target: "n2", Timeout: 20 * time.Second,
		Params: append([]device.Param{{Name: "action", Value: action}, {Name: "nodename", Value: "n2"}}, params...)}
}

func TestRun_AFailingPluginDoesNotSayThatANodeIsOff(t *testing.T) {
	d := withPlugin(t, "exit 2")
	if r := d.Run(t.Context(), strip("status")); r.RC == 0 || r.RC == 2 {
		t.Errorf("%+v", r)
	}
}

func TestRun_PluginsOfClusterGlue(t *testing.T) {
	d := withPlugin(t, `echo "$* hostlist=$hostlist password=$password"; [ "$password" = right ] || { echo "wrong password" >&2; exit 1; }`)
	if can, err := d.Learn(t.Context(), "external/strip"); err != nil || strings.Join(can.Actions, " ") != "on off reboot list monitor" {
		t.Fatalf("%+v, %v", can, err)
	}
	known := []device.Param{{Name: "hostlist", Value: "n1 n2"}, {Name: "password", Value: "right"}}
	for action, want := range map[string]string{"reboot": "-T reset n2", "off": "-T off n2", "on": "-T on n2", "monitor": "-S", "list": "-l"} {
		r := d.Run(t.Context(), strip(action, known...))
		if want = "-t external/strip -E " + want + " hostlist=n1 n2 password=right\n"; r.Status != lrm.Done || r.RC != 0 || r.Output != want {
			t.Errorf("%s: got %+v, want output %q", action, r, want)
		}
	}
	if r := d.Run(t.Context(), strip("off")); r.Status != lrm.Error || r.RC == 0 || r.Reason != "wrong password" {
		t.Errorf("a plugin that fails: %+v", r)
	}
	if r := d.Run(t.Context(), strip("status", known...)); r.RC != 0 || !strings.Contains(r.Reason, "cannot report") {
		t.Errorf("the status of the device is taken for that of the node: %+v", r)
	}
	for _, name := range []string{"LD_PRELOAD", "PATH", "BASH_ENV", "a=b"} {
		if r := d.Run(t.Context(), strip("off", device.Param{Name: name, Value: "x"})); r.Status != lrm.Invalid || !strings.Contains(r.Reason, name) {
			t.Errorf("the parameter %s: %+v", name, r)
		}
	}
	x := strip("off", known...)
	x.Agent = "external/other"
	if r := d.Run(t.Context(), x); r.Status != lrm.NotInstalled {
		t.Errorf("a plugin that is not there: %+v", r)
	}
}
