package fenced

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/sbd/sbdhost"
)

// machine is a host whose systemd is a script that keeps a file for an enabled unit.
func machine(t *testing.T, dir string) sbdhost.Host {
	t.Helper()
	for _, name := range []string{"dev", "sys"} {
		if err := os.MkdirAll(filepath.Join(dir, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	ctl := filepath.Join(dir, "systemctl")
	script := `#!/bin/sh
case $1 in enable) : >` + dir + `/enabled ;; disable) rm -f ` + dir + `/enabled ;; is-enabled) [ -e ` + dir + `/enabled ] ;; esac
`
	if err := os.WriteFile(ctl, []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	return sbdhost.Host{Files: []string{filepath.Join(dir, "sbd")}, Dev: filepath.Join(dir, "dev"), Sys: filepath.Join(dir, "sys"),
		PidFile: filepath.Join(dir, "pid"), Systemctl: ctl}
}

// Every node is set up from any other.
func TestGuard_IsSetUpOnAnotherNode(t *testing.T) {
	c := newCluster(t, "n1", "n2")
	n1, n2 := c.nodes["n1"], c.nodes["n2"]
	host := n2.daemon.cfg.SBD
	const there = api.PathGuard + "?node=n2"

	change := api.GuardChange{Enable: true, Settings: map[string]string{"SBD_WATCHDOG_TIMEOUT": "10", "SBD_DEVICE": ""}}
	err := n1.Call(http.MethodPut, there, change, nil)
	if err == nil || !strings.Contains(err.Error(), "there is no watchdog /dev/watchdog") {
		t.Errorf("a machine without a watchdog is set up: %v", err)
	}
	change.AnyWatchdog, change.Check = true, true
	n1.Must(http.MethodPut, there, change, nil)
	if _, err := os.Stat(host.Files[0]); err == nil {
		t.Error("a check has written the settings")
	}
	change.Check = false
	var g api.Guard
	n1.Must(http.MethodPut, there, change, &g)
	if g.Node != "n2" || !g.Enabled || g.Running || g.Watchdog != "/dev/watchdog" || g.Timeout != 10000 || g.Settings["SBD_OPTS"] != "-n n2" {
		t.Errorf("it is set up as %+v", g)
	}
	n1.Must(http.MethodPut, there, api.GuardChange{}, &g)
	if g.Enabled || g.Settings["SBD_WATCHDOG_TIMEOUT"] != "10" {
		t.Errorf("it is switched off as %+v", g)
	}
	var own api.Guard
	if n1.Must(http.MethodGet, api.PathGuard, nil, &own); own.Node != "n1" || len(own.Settings) != 0 {
		t.Errorf("n1, which nobody has set up, is %+v", own)
	}
	if err := n1.Call(http.MethodGet, api.PathGuard+"?node=n9", nil, nil); err == nil || !strings.Contains(err.Error(), "n9 is not currently a member") {
		t.Errorf("a node that does not exist: %v", err)
	}
}

func TestGuard_NamesEverythingThatStandsInTheWay(t *testing.T) {
	c := newCluster(t, "n1")
	plain := filepath.Join(t.TempDir(), "plain")
	if err := os.WriteFile(plain, make([]byte, 1<<20), 0o600); err != nil {
		t.Fatal(err)
	}
	err := c.nodes["n1"].Call(http.MethodPut, api.PathGuard, api.GuardChange{Enable: true, Settings: map[string]string{
		"SBD_DEVICE": plain, "SBD_WATCHDOG_TIMEOUT": "soon", "SBD_OPTS": "-Z", "SBD_STARTMODE": `$(reboot)`,
	}}, nil)
	if err == nil {
		t.Fatal("nonsense is taken")
	}
	for _, want := range []string{"unknown setting SBD_OPTS", "SBD_STARTMODE may not contain", "SBD_WATCHDOG_TIMEOUT", "there is no watchdog", "it is not a block device"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%q is missing in: %v", want, err)
		}
	}
}
