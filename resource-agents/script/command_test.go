package script

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// service is configured with commands that keep its state in a file.
func service(t *testing.T, params ...string) *lab {
	return newLab(t, append([]string{"start=echo starting; touch DIR/on", "stop=rm -f DIR/on", "status=test -e DIR/on"}, params...)...)
}

func TestCommand_Lifecycle(t *testing.T) {
	l := service(t)
	l.want(7, "", "monitor")
	l.want(0, "", "stop")
	l.want(0, "", "start")
	l.want(0, "", "monitor")
	l.want(0, "", "start")
	l.want(0, "", "stop")
	l.want(7, "", "monitor")
	if log, _ := os.ReadFile(l.dir + "/log"); !strings.HasPrefix(string(log), "starting\n") {
		t.Errorf("log %q", log)
	}
}

func TestCommand_Failures(t *testing.T) {
	l := service(t)
	l.want(1, "the start command exited with status 2: no disk", "start", "start=echo no disk; exit 2")
	l.want(1, "the start command succeeded, but the status command reports that the service is not running", "start", "start=:", "timeout=3000")
	l.want(1, "the start command did not answer in time", "start", "start=sleep 600", "timeout=1000")
	l.want(0, "", "start")
	l.want(1, "the stop command exited with status 1", "stop", "stop=exit 1")
	l.want(1, "the stop command succeeded, but the status command reports that the service is still running", "stop", "stop=:", "timeout=1000")
	for code, want := range map[int]int{0: 0, 1: 7, 2: 7, 3: 7, 7: 7, 4: 1, 127: 1} {
		reason := ""
		if want == 1 {
			reason = fmt.Sprintf("the status command exited with status %d", code)
		}
		l.want(want, reason, "monitor", fmt.Sprintf("status=exit %d", code))
	}
	l.want(1, "the status command did not answer in time", "monitor", "status=sleep 600", "timeout=500")
	l.want(0, "", "stop")
}

// With a stop command that does not exist the service would start, and its node would be fenced when it has to stop.
func TestCommand_MisspelledVerbs(t *testing.T) {
	l := newLab(t, "start=/etc/init.d/app start", "stop=/etc/init.d/app stop", "status=/etc/init.d/app status")
	l.want(0, "", "validate-all")
	for _, typo := range []string{"stop=/etc/init.d/app sotp", "stop=/etc/init.d/app Stop", "stop=/etc/init.d/app stp", "status=/etc/init.d/app statsu", "start=/etc/init.d/app strat"} {
		name, value, _ := strings.Cut(typo, "=")
		l.want(6, fmt.Sprintf("the parameter %s is %q; did you mean", name, value), "validate-all", typo)
		l.want(6, "the parameter "+name, "start", typo)
	}
	for _, right := range []string{"stop=/etc/init.d/app kill", "stop=pkill app", "stop=/etc/init.d/other step", "status=/etc/init.d/app state", "status=/etc/init.d/app show"} {
		l.want(0, "", "validate-all", right)
	}
}

// This service needs a moment after its start command has ended.
// The exit code 6 blocks the resource. Any other failure of a stop has the node fenced.
func TestCommand_StatusThatAlwaysSucceedsIsAConfigurationError(t *testing.T) {
	l := service(t, "status=true")
	l.want(0, "", "monitor", "interval=0")
	l.want(6, "never started here", "stop", "timeout=4000")
	l.want(6, "the stop command exited with status 1", "stop", "stop=false")
	l.want(0, "", "monitor")
	l.want(6, "never started here", "stop", "timeout=4000")
	l.want(0, "", "start")
	l.want(1, "the status command reports that the service is still running", "stop", "timeout=4000")
}

func TestCommand_StartWaitsForTheStatus(t *testing.T) {
	l := service(t, "start=(sleep 0.3; touch DIR/on) >/dev/null 2>&1 &")
	begin := time.Now()
	l.want(0, "", "start")
	if d := time.Since(begin); d < 300*time.Millisecond {
		t.Errorf("the start ended after %v", d)
	}
	l.want(0, "", "stop")
}

func TestCommand_HangIsSeenThroughThePidFile(t *testing.T) {
	l := service(t, "start=(sleep 600 >/dev/null 2>&1 & echo $! > DIR/pid); touch DIR/on", "stop=kill -KILL $(cat DIR/pid); rm -f DIR/on",
		"pidfile=DIR/pid", "hang_checks=2")
	l.want(0, "", "start")
	l.want(0, "", "monitor")
	l.want(0, "", "monitor", "status=kill -STOP $(cat "+l.dir+"/pid)")
	l.eventually("it is stopped", func() bool { return processOf(l.dir+"/pid").State == 'T' })
	l.want(1, "is stuck (sleep[", "monitor", "hang_checks=1")
	l.want(0, "", "stop")
	l.want(7, "", "monitor")
}

func TestCommand_ProbeCounts(t *testing.T) {
	l := service(t, "probe=exit 9", "probe_count=2")
	l.want(0, "", "start", "probe=true")
	l.want(0, "", "monitor")
	l.want(1, "the probe exited with status 9, 2 times in a row", "monitor")
	l.want(0, "", "start", "probe=true") // forgets the failures
	l.want(0, "", "monitor")
	l.want(0, "", "stop")
}

// After a failed probe the cluster stops the resource, and after a failed stop it fences the node.
func TestScript_WhatCannotRunIsStopped(t *testing.T) {
	for _, params := range [][]string{
		nil, {"command="}, {"start=touch DIR/on"}, {"command=sleep 600", "stop=rm DIR/on", "status=test -e DIR/on"},
		{"start=/mnt/app start", "stop=/mnt/app stop", "status=/mnt/app status"}, // on a file system that is not mounted here
		{"start=touch DIR/on", "stop=false", "status=test -e DIR/on"},
		{"start=touch DIR/on", "stop=rm -f DIR/on", "status=tezt -e DIR/on"},
		{"start=touch DIR/on", "stop=mr -f DIR/on", "status=test -e DIR/on"},
		{"start=touch DIR/on", "stop=rm -f DIR/on", "status=test -e DIR/on", "user=nobody-knows"},
		{"start=touch DIR/on", "stop=rm -f DIR/on", "status=test -e DIR/on", "directory=/no/such/directory", "log=/proc/none/x", "pidfile=x", "hang_checks=few"},
		{"command=sleep 600", "stop_signal=TREM", "stop_timeout=soon", "user=nobody-knows", "directory=x"},
	} {
		l := newLab(t, params...)
		l.want(7, "", "monitor", "interval=0")
		l.want(0, "", "stop")
	}
}

// The log may be on a file system that is mounted only where the service runs.
func TestCommand_AProbeMakesNoLog(t *testing.T) {
	l := service(t, "log=DIR/mnt/log")
	l.want(7, "", "monitor", "interval=0")
	l.want(0, "", "stop")
	if _, err := os.Stat(l.dir + "/mnt"); err == nil {
		t.Error("there is something below the mount point")
	}
	l.want(0, "", "start")
	if log, _ := os.ReadFile(l.dir + "/mnt/log"); !strings.HasPrefix(string(log), "starting") {
		t.Errorf("log %q", log)
	}
	l.want(0, "", "stop")
}

// A service that cannot be stopped must not be started.
func TestCommand_StartWantsTheOtherCommands(t *testing.T) {
	l := service(t)
	l.want(1, "invalid parameter stop: this node has no command /opt/app/stpo", "start", "stop=/opt/app/stpo now")
	l.want(1, "invalid parameter status: this node has no command tezt", "start", "status=tezt -e x")
	if _, err := os.Stat(l.dir + "/on"); err == nil {
		t.Error("it was started all the same")
	}
	l.want(0, "", "start", "stop=(rm -f "+l.dir+"/on)")
	l.want(0, "", "stop")
}

// A service that has run here counts as running until its commands say that it is stopped.
func TestCommand_StopOfWhatRanNeedsAnAnswer(t *testing.T) {
	l := service(t)
	l.want(0, "", "start")
	l.want(1, "the stop command exited with status 127", "stop", "stop=/mnt/app stop", "status=/mnt/app status")
	l.want(1, "the status command exited with status 127", "monitor", "interval=0", "status=/mnt/app status")
	l.want(1, "the stop command exited with status 127: the parameter is not set", "stop", "stop=", "status=")
	l.want(1, "this node has no user nobody-knows", "stop", "user=nobody-knows", "timeout=500")
	l.want(0, "", "stop", "directory=/no/such/directory")
	l.want(7, "", "monitor")
}

func TestScript_StopsAsItWasStarted(t *testing.T) {
	l := newLab(t, "command=sleep 600")
	l.want(0, "", "start")
	pid := l.state().PID
	l.set("command=", "start=touch DIR/on", "stop=rm -f DIR/on", "status=test -e DIR/on", "stop_signal=TREM", "stop_timeout=1h")
	l.want(0, "", "monitor", "interval=0")
	l.want(0, "", "stop")
	if alive(pid) {
		t.Error("the program survived the stop")
	}
	l.want(7, "", "monitor")
}

func TestValidate_OneWayOrTheOther(t *testing.T) {
	cases := []struct {
		params []string
		reason string
	}{
		{nil, "set either command, or start, stop and status; start, stop, status is not set"},
		{[]string{"start=a", "stop=b"}, "status is not set"},
		{[]string{"command=a", "stop=b"}, "command and stop are mutually exclusive"},
		{[]string{"command=a", "pidfile=/x"}, "command and pidfile are mutually exclusive"},
		{[]string{"command=a", "directory=x"}, "an absolute path is needed"},
		{[]string{"command=a", "stop_signal=STOP"}, "one of TERM, INT"},
		{[]string{"command=a", "probe_count=0"}, "at least 1"},
	}
	for _, c := range cases {
		newLab(t, c.params...).want(6, c.reason, "validate-all")
	}
	newLab(t, "command=a").want(0, "", "validate-all")
	service(t).want(0, "", "validate-all")
}

func TestCommand_StartWaitsForTheProbe(t *testing.T) {
	l := service(t, "probe=echo >>DIR/probes; test $(wc -l <DIR/probes) = 3")
	l.want(0, "", "start", "timeout=60000")
	if probes, _ := os.ReadFile(l.dir + "/probes"); len(probes) != 3 {
		t.Errorf("the start ended after %d probes, want 3", len(probes))
	}
	l.set("probe=rm DIR/on; false")
	l.want(1, "the service is not running", "start", "timeout=60000")
}

func TestCommand_StopSurvivesAFailedUserLookup(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root to change the user")
	}
	l := service(t)
	l.want(0, "", "start")
	for name, text := range map[string]string{"id": "echo 0", "getent": "mkdir $0.failed && exit 2; echo a:x:0:0::/"} {
		if err := os.WriteFile(l.dir+"/"+name, []byte("#!/bin/sh\n"+text+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", l.dir+":"+os.Getenv("PATH"))
	l.want(0, "", "stop", "user=a", "timeout=60000")
}
