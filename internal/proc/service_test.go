package proc

import (
	"fmt"
	"testing"
)

func TestService_RoundTrip(t *testing.T) {
	dir, want := t.TempDir()+"/new", Service{PID: 42, Start: 7, ChecksDisk: true}
	if err := WriteService(dir, "a/b", want); err != nil {
		t.Fatal(err)
	}
	if got, ok := ReadService(dir, "a/b"); !ok || got != want {
		t.Errorf("got %v, %v", got, ok)
	}
	for range 2 {
		if err := WriteService(dir, "a/b", Service{}); err != nil {
			t.Fatal(err)
		}
	}
	if got, ok := ReadService(dir, "a/b"); ok {
		t.Errorf("after the removal: %v", got)
	}
}

func TestUnwrap(t *testing.T) {
	const base = 1 << 23 // above every real pid
	p := func(pid, ppid int, comm string) Process {
		return Process{PID: base + pid, PPID: base + ppid, Comm: comm, State: 'S'}
	}
	for want, all := range map[string][]Process{
		"[app] []":          {p(1, 0, "app"), p(2, 1, "worker")},
		"[sh] []":           {p(1, 0, "sh")},
		"[app] [sh sudo]":   {p(1, 0, "sh"), p(2, 1, "sudo"), p(3, 2, "app"), p(4, 3, "sh")},
		"[app logger] [sh]": {p(1, 0, "sh"), p(2, 1, "app"), p(3, 1, "logger")},
	} {
		names := func(list []Process) (out []string) {
			for _, p := range list {
				out = append(out, p.Comm)
			}
			return out
		}
		programs, wrapping := Unwrap(all[0], all)
		if got := fmt.Sprint(names(programs), names(wrapping)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
