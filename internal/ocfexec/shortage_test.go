package ocfexec

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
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
	go func() {
		for !r.IsDelaying() && t.Context().Err() == nil {
			time.Sleep(time.Millisecond)
		}
		restore()
	}()
	if x := run(t, r, sh("exit 7")); x.Code != 7 || r.IsDelaying() {
		t.Errorf("exit status %d; still delaying: %t", x.Code, r.IsDelaying())
	}
}

// failHeadroomChecks makes that many checks fail.
func failHeadroomChecks(t *testing.T, count int) {
	t.Cleanup(func() { forkExec = syscall.ForkExec })
	forkExec = func(path string, args []string, attr *syscall.ProcAttr) (int, error) {
		if count--; count >= 0 {
			return 0, syscall.EAGAIN
		}
		return syscall.ForkExec(path, args, attr)
	}
}

func TestExec_RepeatsAFailureOnlyAfterAShortage(t *testing.T) {
	for name, c := range map[string]struct {
		failedChecks int
		maxDelay     time.Duration
		mayRetry     bool
		runs         int
	}{
		"no shortage":      {0, time.Hour, true, 1},
		"passing shortage": {3, time.Hour, true, 2},
		"not repeatable":   {3, time.Hour, false, 1},
		"no delay":         {3, 0, true, 1},
	} {
		t.Run(name, func(t *testing.T) {
			failHeadroomChecks(t, c.failedChecks)
			r, runs := startRunner(t, ""), filepath.Join(t.TempDir(), "runs")
			command := sh("echo >>" + runs + "; exit $(wc -l <" + runs + ")")
			command.Shortage = &ShortagePolicy{MaxDelay: c.maxDelay, MayRetry: func(Exit) bool { return c.mayRetry }}
			if x := run(t, r, command); x.Code != c.runs || (r.Shortage() != nil) != (c.runs > 1) {
				t.Errorf("%d runs, shortage %v", x.Code, r.Shortage())
			}
			if left := proc.Children(os.Getpid()); len(left) > 0 {
				t.Errorf("processes %v were not reaped", left)
			}
		})
	}
}

func TestExec_RunsDespiteALastingShortage(t *testing.T) {
	failHeadroomChecks(t, math.MaxInt)
	r, command := startRunner(t, ""), sh("exit 7")
	command.Shortage = &ShortagePolicy{MaxDelay: 100 * time.Millisecond, MayRetry: func(Exit) bool { return true }}
	if x := run(t, r, command); x.Code != 7 {
		t.Errorf("exit status %d", x.Code)
	}
	r.isExhausted.Store(true)
	command.Shortage.MayRetry = func(Exit) bool { return false }
	if x := run(t, r, command); x.Code != 7 || r.isExhausted.Load() {
		t.Errorf("exit status %d; later commands still wait: %t", x.Code, r.isExhausted.Load())
	}
	r.isExhausted.Store(true)
	command.Shortage.MaxDelay, command.Shortage.IsUrgent = time.Hour, true
	if x := run(t, r, command); x.Code != 7 {
		t.Errorf("an urgent command has the exit status %d", x.Code)
	}
}

func TestDetectShortage_ReportsOnlyAPresentOne(t *testing.T) {
	failHeadroomChecks(t, 1)
	r := startRunner(t, "")
	if err := r.DetectShortage(); !errors.Is(err, ErrExhausted) || r.Shortage() == nil {
		t.Errorf("during the shortage: error %v, shortage %v", err, r.Shortage())
	}
	if err := r.DetectShortage(); err != nil {
		t.Errorf("after the shortage: %v", err)
	}
}
