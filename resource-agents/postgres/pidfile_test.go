package postgres

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/proc"
)

// startFakeServer starts a process that has the name and the working directory of a server.
func startFakeServer(t *testing.T, data string, args ...string) (pid int) {
	if err := os.Symlink("/bin/sh", data+"/postgres"); err != nil {
		t.Fatal(err)
	}
	server := exec.Command(data+"/postgres", append([]string{"-c", "echo; read line"}, args...)...)
	server.Dir = data
	stdin, _ := server.StdinPipe()
	stdout, _ := server.StdoutPipe()
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { stdin.Close(); server.Wait() })
	if _, err := stdout.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	return server.Process.Pid
}

func TestStop_EndsAServerWhoseDirectoryWasRenamed(t *testing.T) {
	data, otherData := t.TempDir(), t.TempDir()
	own, other := startFakeServer(t, data, "-D", data), startFakeServer(t, otherData, "-D", otherData)
	if err := os.Rename(data, data+".old"); err != nil {
		t.Fatal(err)
	}
	if code, said := call(t, "stop", map[string]string{"OCF_RESKEY_pgdata": data}); code != 0 {
		t.Fatalf("exit code %d: %s", code, said)
	}
	for pid, want := range map[int]bool{own: true, other: false} {
		if p, err := proc.Read(pid); err != nil || p.Gone() != want {
			t.Errorf("process %d: ended %t, want %t (%v)", pid, p.Gone(), want, err)
		}
	}
}

func TestProbe_ServerWithoutItsPIDFileIsNotStopped(t *testing.T) {
	data := t.TempDir()
	startFakeServer(t, data)
	code, said := call(t, "monitor", map[string]string{"OCF_RESKEY_pgdata": data})
	if code != 1 || !strings.Contains(said, "postmaster.pid") {
		t.Errorf("exit code %d: %s", code, said)
	}
}
