package unrecorded_test

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crmd/started"
	"github.com/holdfast-ha/holdfast/crmd/worker"
	"github.com/holdfast-ha/holdfast/internal/ocfexec"
	"github.com/holdfast-ha/holdfast/internal/unrecorded"
)

var quiet = slog.New(slog.DiscardHandler)

func expectRefusal(t *testing.T, dir, when string, want bool) {
	t.Helper()
	if err := unrecorded.Open(dir, "crmd", quiet); (err != nil) != want {
		t.Errorf("a restart %s: %v", when, err)
	}
}

func TestOpen_FailsWhileAnOperationIsUnrecorded(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "crmd.unrecorded.another-boot"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	expectRefusal(t, dir, "after a boot", false)
	files := started.Files{Dir: filepath.Join(dir, "missing"), Log: quiet}
	files.Keep(worker.Started{Resource: "a", Unfinished: "start"})
	files.Keep(worker.Started{Resource: "b", Unfinished: "stop"})
	expectRefusal(t, dir, "during two operations", true)
	files.Keep(worker.Started{Resource: "a"})
	expectRefusal(t, dir, "during the second one", true)
	files.Drop("b")
	expectRefusal(t, dir, "after both", false)
	files.Dir = dir
	files.Keep(worker.Started{Resource: "a", Unfinished: "stop"})
	expectRefusal(t, dir, "during a recorded operation", false)
}

func TestUntrackedAgent_SetsTheMarkUnlessItOnlyMonitors(t *testing.T) {
	dir, ledger := t.TempDir(), t.TempDir()
	runner, err := ocfexec.New(ocfexec.Options{Ledger: ledger})
	if err != nil || os.Remove(ledger) != nil {
		t.Fatal("cannot set up the runner: ", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- runner.Run(ctx) }()
	defer func() { cancel(); <-ended }()
	for _, changesState := range []bool{true, false} {
		expectRefusal(t, dir, "between agents", false)
		exit, err := runner.Exec(ctx, ocfexec.Command{Path: "/bin/ls", Args: []string{dir}, ChangesState: changesState})
		if err != nil || strings.Contains(string(exit.Stdout), "unrecorded") != changesState {
			t.Errorf("an agent with ChangesState=%t saw %s: %v", changesState, exit.Stdout, err)
		}
	}
}
