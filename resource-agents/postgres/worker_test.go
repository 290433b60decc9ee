package postgres

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/resource-agents/ocf"
)

// fakeWorkerStatus is the variable with the exit status of a worker that the test program runs.
const fakeWorkerStatus = "HOLDFAST_TEST_WORKER_STATUS"

func runFakeWorker() (status int) {
	fmt.Fprintln(os.Stderr, "ocf-exit-reason:the worker ran", os.Args[2])
	fmt.Sscan(os.Getenv(fakeWorkerStatus), &status)
	return status
}

func TestMain_ReturnsTheResultOfItsWorker(t *testing.T) {
	for status, want := range map[ocf.Code]ocf.Code{
		ocf.Success:          ocf.Success,
		ocf.ErrGeneric:       ocf.ErrGeneric,
		ocf.DegradedPromoted: ocf.DegradedPromoted,
		goCrashCode:          ocf.Success, // the action is repeated without a worker
	} {
		env := map[string]string{"OCF_RESKEY_pgdata": t.TempDir(), "OCF_RESKEY_disk_timeout": "1h",
			"HA_RSCTMP": t.TempDir()}
		var stderr strings.Builder
		got := Main(t.Context(), ocf.Process{Args: []string{"notify"}, Stderr: &stderr,
			Env:     func(name string) (string, bool) { v, ok := env[name]; return v, ok },
			Environ: []string{fmt.Sprint(fakeWorkerStatus, "=", status)}})
		if got != int(want) || !strings.Contains(stderr.String(), "ocf-exit-reason:the worker ran notify\n") {
			t.Errorf("the worker exited with %d: got %d and %q, want %d", status, got, stderr.String(), want)
		}
	}
}
