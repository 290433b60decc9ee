package postgres

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestProbe_ServerWithoutItsPIDFileIsNotStopped(t *testing.T) {
	data := t.TempDir()
	if err := os.Symlink("/bin/sh", data+"/postgres"); err != nil {
		t.Fatal(err)
	}
	server := exec.Command(data+"/postgres", "-c", "echo; read line")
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
	code, said := call(t, "monitor", map[string]string{"OCF_RESKEY_pgdata": data})
	if code != 1 || !strings.Contains(said, "postmaster.pid") {
		t.Errorf("exit code %d: %s", code, said)
	}
}
