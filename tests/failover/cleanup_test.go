package failover

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// An administrator cleans up at once what has just recovered, so that the deletion of the history crosses the
// results of the recovery. Whoever comes first, the resource is monitored afterwards: its next failure is seen.
func TestCleanup_AmidRecoveryKeepsMonitoring(t *testing.T) {
	w := start(t, 3, 1)
	host := w.WaitRunning("j1")
	for _, other := range trial.Others(w.Nodes(), host) { // keeps the results in transit for longer
		for link := range w.Net.Links() {
			w.Must(w.Net.Impair(host.ID, other.ID, link, fabric.Impairment{Delay: 100 * time.Millisecond}))
		}
	}
	for range trial.Runs(5) {
		starts := len(w.starts(t, "j1"))
		at := w.WaitRunning("j1")
		state, err := at.Path("/run/lab-state/j1")
		w.Must(err)
		if err := os.Remove(state); err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
		w.Until("the failure of j1 on "+at.Name+" is seen and j1 is started again", func(context.Context) (bool, error) {
			return len(w.starts(t, "j1")) > starts, nil
		})
		_, err = w.Node("n1").Exec(w.Ctx, "crm_resource", "--cleanup", "-r", "j1")
		w.Must(err)
		w.Idle()
	}
}
