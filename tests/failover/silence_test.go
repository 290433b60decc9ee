package failover

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/verdict"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// awaitServiceState waits until hcs status on a node shows a service in a state.
func (w *world) awaitServiceState(n *lab.Node, service string, want verdict.State) {
	w.T.Helper()
	w.Until(fmt.Sprintf("%s shows %s as %s", n.Name, service, want), func(ctx context.Context) (bool, error) {
		var status struct{ Verdict verdict.Verdict }
		out, err := n.Exec(ctx, "hcs", "status", "--json")
		if err != nil {
			return false, err
		}
		if err := json.Unmarshal([]byte(out), &status); err != nil {
			return false, err
		}
		s := status.Verdict.Index()[service]
		return s != nil && s.State == want, fmt.Errorf("the service is %+v", s)
	})
}

// A hung crmd runs no monitors, and its kernel keeps its connections open. Nothing reaches the DC, as in an idle
// cluster, but the status must not vouch for the node's services.
func TestStatus_DoesNotVouchForServicesOfASilentCRMD(t *testing.T) {
	w := start(t, 3, 3)
	dc := w.Idle()
	services := []string{"j1", "j2", "j3"}
	service := services[slices.IndexFunc(services, func(id string) bool { return w.WaitRunning(id) != dc })]
	victim := w.WaitRunning(service)

	_, err := victim.Signal("crmd", syscall.SIGSTOP)
	w.Must(err)
	for _, n := range trial.Others(w.Nodes(), victim) {
		w.awaitServiceState(n, service, verdict.Unknown)
	}
	_, err = victim.Signal("crmd", syscall.SIGCONT)
	w.Must(err)
	for _, n := range w.Nodes() {
		w.awaitServiceState(n, service, verdict.Running)
	}
	if got := w.switched(); len(got) != 0 {
		t.Errorf("the silence led to %v", got)
	}
	w.Once()
}
