package ocfexec

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

func TestExec_RunsWithoutItsLedger(t *testing.T) {
	ledger := filepath.Join(t.TempDir(), "ledger")
	r := startRunner(t, ledger)
	if err := os.Remove(ledger); err != nil {
		t.Fatal(err)
	}
	if x := run(t, r, sh("exit 7")); x.Code != 7 || r.Shortage() == nil {
		t.Errorf("exit status %d, shortage %v", x.Code, r.Shortage())
	}
}

func TestExec_WaitsForFileDescriptors(t *testing.T) {
	r := startRunner(t, "")
	run(t, r, sh("true"))
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		t.Fatal(err)
	}
	restore := func() { _ = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit) }
	defer restore()
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 3, Max: limit.Max}); err != nil {
		t.Fatal(err)
	}
	hasty := sh("exit 7")
	hasty.Timeout = time.Millisecond
	if _, err := r.Exec(t.Context(), hasty); !errors.Is(err, ErrExhausted) || !errors.Is(r.Shortage(), syscall.EMFILE) {
		t.Fatalf("error %v, shortage %v", err, r.Shortage())
	}
	time.AfterFunc(50*time.Millisecond, restore)
	if x := run(t, r, sh("exit 7")); x.Code != 7 {
		t.Errorf("exit status %d", x.Code)
	}
}
