package processes

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/tests/hungfs"
)

// daemon starts a process that is no child of this one, as an agent leaves a service behind.
func daemon(t *testing.T, env ...string) int {
	t.Helper()
	file := t.TempDir() + "/pid"
	cmd := exec.Command("/bin/sh", "-c", "setsid sleep 600 >/dev/null 2>&1 & echo $! >"+file)
	cmd.Env = append([]string{"PATH=/usr/bin:/bin"}, env...)
	if err := cmd.Run(); err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(string(raw[:len(raw)-1]))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Kill(pid, syscall.SIGKILL) }) // ESRCH: it has ended by itself
	for end := time.Now().Add(5 * time.Second); time.Now().Before(end); time.Sleep(time.Millisecond) {
		if p, err := proc.Read(pid); err == nil && p.Comm == "sleep" {
			return pid
		}
	}
	t.Fatal("it does not run")
	return 0
}

// db is a resource that no other test on this machine has: their services are seen here as well.
var db = fmt.Sprintf("db%d", os.Getpid())

func text(list []Process) string {
	s := ""
	for _, p := range list {
		s += fmt.Sprintf("%s:%d:%v ", strings.Replace(p.Resource, db, "db", 1), p.PID, p.Main)
	}
	return s
}

func TestLook_FindsByEnvironmentAndPidFile(t *testing.T) {
	named := daemon(t)
	first := daemon(t, "OCF_RESOURCE_INSTANCE="+db)
	worker := daemon(t, "OCF_RESOURCE_INSTANCE="+db+":1")
	other := daemon(t, "OCF_RESOURCE_INSTANCE="+db+"ase")
	file := t.TempDir() + "/web.pid"
	if err := os.WriteFile(file, []byte(fmt.Sprintln(named)), 0o600); err != nil {
		t.Fatal(err)
	}
	f := New()
	resources := []Resource{{ID: db, Class: "ocf"}, {ID: "web", Class: "ocf", PIDFile: file}}
	if got := text(f.look(resources)); got != fmt.Sprintf("web:%d:true ", named) {
		t.Errorf("at first sight: %s", got)
	}
	if got := text(f.look(resources)); got != fmt.Sprintf("db:%d:true db:%d:false web:%d:true ", first, worker, named) {
		t.Errorf("found %s, not %d", got, other)
	}
}

// PostgreSQL runs with a cleared environment and has no pidfile parameter, so it was not supervised at all.
func TestLook_FindsTheReportedService(t *testing.T) {
	p, err := proc.Read(daemon(t))
	if err != nil {
		t.Fatal(err)
	}
	resources := []Resource{{ID: db, Class: "ocf", ReportDir: t.TempDir()}}
	for start, want := range map[uint64]string{p.Start: fmt.Sprintf("db:%d:true ", p.PID), p.Start - 1: ""} {
		if err := proc.WriteService(resources[0].ReportDir, db, proc.Service{PID: p.PID, Start: start}); err != nil {
			t.Fatal(err)
		}
		if got := text(New().look(resources)); got != want {
			t.Errorf("start time %d of %d: found %q, want %q", start, p.Start, got, want)
		}
	}
}

// A service that an agent had started as `sh -c COMMAND` hung, and the shell that waited for it was taken for the service.
func TestOf_BehindAShellIsTheServiceThatItRuns(t *testing.T) {
	const shell, service, worker = 1 << 23, 1<<23 + 1, 1<<23 + 2 // above every real pid
	f := New()
	add := func(pid, ppid int, comm string) {
		f.known[pid] = &owned{Process: proc.Process{PID: pid, PPID: ppid, Comm: comm, Start: uint64(pid)}, instance: db, asked: true, looks: 2}
	}
	add(shell, 1, "sh")
	add(service, shell, "postgres")
	add(worker, service, "postgres")
	if got := text(f.of(Resource{ID: db})); got != fmt.Sprintf("db:%d:true db:%d:false db:%d:false ", service, shell, worker) {
		t.Errorf("one child: %s", got)
	}
	add(worker, shell, "logger")
	if got := text(f.of(Resource{ID: db})); got != fmt.Sprintf("db:%d:true db:%d:false db:%d:false ", shell, service, worker) {
		t.Errorf("two children: %s", got)
	}
}

func TestLook_WhatThisProcessRunsIsNoService(t *testing.T) {
	cmd := exec.Command("sleep", "600")
	cmd.Env = []string{"OCF_RESOURCE_INSTANCE=" + db}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = cmd.Process.Kill(); _ = cmd.Wait() }()
	f := New()
	for range 3 {
		if got := f.look([]Resource{{ID: db, Class: "ocf"}}); len(got) != 0 {
			t.Errorf("found %s", text(got))
		}
	}
}

func TestWatch_ForgetsTheProcessesOfAResourceThatStopped(t *testing.T) {
	f := New()
	f.found = []Process{{Resource: db, PID: 1}, {Resource: "web", PID: 2}}
	f.Watch([]Resource{{ID: "web"}})
	if got := text(f.Found()); got != "web:2:false " {
		t.Errorf("left %s", got)
	}
}

func TestLook_APidFileThatHangsHoldsUpNothing(t *testing.T) {
	service, web := daemon(t, "OCF_RESOURCE_INSTANCE="+db), daemon(t)
	file := hungfs.Mount(t) + "/db.pid"
	other := t.TempDir() + "/web.pid"
	if err := os.WriteFile(other, []byte(fmt.Sprintln(web)), 0o600); err != nil {
		t.Fatal(err)
	}
	f := New()
	f.named[file] = service // as it was read before the server died
	resources := []Resource{{ID: db, Class: "ocf", PIDFile: file}, {ID: "web", Class: "ocf", PIDFile: other}}
	before, began := runtime.NumGoroutine(), time.Now()
	for range 20 {
		if got := text(f.look(resources)); got != fmt.Sprintf("db:%d:true web:%d:true ", service, web) {
			t.Fatalf("found %s", got)
		}
	}
	if took := time.Since(began); took > 3*time.Second {
		t.Errorf("20 looks took %s", took)
	}
	more := runtime.NumGoroutine() - before
	for end := time.Now().Add(5 * time.Second); more > 1 && time.Now().Before(end); more = runtime.NumGoroutine() - before {
		time.Sleep(10 * time.Millisecond) // one that has answered may not have ended yet
	}
	if more > 1 {
		t.Errorf("20 looks left %d goroutines", more)
	}
}
