package failover

import (
	"context"
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// Nodes that have nothing but their guards, without a disk or a fence device. A lost one counts as fenced after a while, and a
// member that is to be fenced is ended by its guard.
func TestGuardsAlone_FenceLostNodesAndMembers(t *testing.T) {
	const guard = "sbd -n $(hostname) -w /dev/null -R -p /run/sbd.pid watch </dev/null >>/run/sbd.log 2>&1 &\nsleep 1"
	w := startWith(t, holdfast.Options{Options: lab.Options{Nodes: 3}, Before: guard}, 1)
	_, err := holdfast.CIB(w.Ctx, w.Nodes()[0], api.CIBRequest{Op: "delete", Section: "resources", Input: `<primitive id="power"/>`})
	w.Must(err)
	out, err := w.Nodes()[0].Exec(w.Ctx, "hcs", "property", "set", "stonith-watchdog-timeout=10s")
	if err != nil {
		t.Fatalf("%s: %v", out, err)
	}
	w.Idle()
	for _, how := range []string{"lost", "member"} {
		// Each asks the others when they have joined, and again every few seconds.
		w.Until("the nodes know that all are guarded", func(ctx context.Context) (bool, error) {
			for _, n := range w.Nodes() {
				if s, err := holdfast.Fencing(ctx, n); err != nil || len(s.Guarded) != 2 {
					return false, fmt.Errorf("%s knows of %v: %w", n.Name, s.Guarded, err)
				}
			}
			return true, nil
		})
		victim := w.WaitRunning("j1")
		others := trial.Others(w.Nodes(), victim)
		if how == "lost" {
			w.Must(victim.PowerOff())
		} else {
			// One that has just started does not know the configuration yet.
			w.Until(victim.Name+", a member, is fenced", func(ctx context.Context) (bool, error) {
				out, err := others[0].Exec(ctx, "stonith_admin", "--reboot", victim.Name, "--timeout", "60")
				return err == nil && !victim.Powered(), fmt.Errorf("%s: %w; it has power: %v", out, err, victim.Powered())
			})
		}
		w.Until("j1 runs elsewhere", func(ctx context.Context) (bool, error) {
			on := w.Running(ctx)["j1"]
			return on != "" && on != victim.Name, nil
		})
		w.Must(victim.PowerOn(w.Ctx))
		w.Must(w.WaitMembers(w.Ctx, w.Nodes(), w.Nodes()))
		w.Idle()
	}
	w.Once()
}
