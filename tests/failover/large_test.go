package failover

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/internal/ring"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// findDistantNode returns a node that is no neighbour of another one.
func (w *world) findDistantNode(from *lab.Node) *lab.Node {
	var names []string
	for _, n := range w.Nodes() {
		names = append(names, n.Name)
	}
	neighbours := ring.New(names).ListNeighbours(from.Name)
	others := trial.Others(w.Nodes(), from)
	return slices.DeleteFunc(others, func(n *lab.Node) bool { return slices.Contains(neighbours, n.Name) })[0]
}

func TestLargeCluster_DistantNodeExplainsTheLossOfTheDC(t *testing.T) {
	w := start(t, 8, 1)
	dc := w.Idle()
	distant := w.findDistantNode(dc)
	w.prints(distant, "hcs resource move j1 "+dc.Name+" --wait && hcs resource clear j1 && echo moved", "moved")
	w.Until("a node has the alarms of all nodes", func(ctx context.Context) (bool, error) {
		out, err := distant.Exec(ctx, "hcs", "alarms", "--json")
		var status api.AlarmStatus
		if err == nil {
			err = json.Unmarshal([]byte(out), &status)
		}
		heard := slices.DeleteFunc(status.Nodes, func(n api.NodeAlarms) bool { return n.Age < 0 })
		return len(heard) == len(w.Nodes()), fmt.Errorf("%s: %w", out, err)
	})
	w.Idle()
	w.lose(dc)
	w.Until("j1 runs elsewhere", func(ctx context.Context) (bool, error) {
		at := w.Running(ctx)["j1"]
		return at != "" && at != dc.Name, fmt.Errorf("j1 is on %s", at)
	})
	for _, n := range trial.Others(w.Nodes(), dc) {
		w.prints(n, "hcs explain j1", dc.Name+" is confirmed down")
		w.prints(n, "hcs incidents --kind node-lost "+dc.Name, "recovered")
		w.prints(n, "hcs stonith history "+dc.Name, dc.Name)
		if asked := w.asked(n.Name, "off", "reboot"); asked > 0 {
			t.Errorf("%s was fenced too", n.Name)
		}
	}
	w.Once()
}

func TestLargeCluster_DistantNodeDoesNotUseAWrongDevice(t *testing.T) {
	w := start(t, 8, 1)
	victim := trial.Others(w.Nodes(), w.Idle(), w.WaitRunning("j1"))[0]
	distant := w.findDistantNode(victim)
	fence := "hcs stonith fence " + victim.Name + " --yes"
	w.Power.Behave(victim.Name, power.Behaviour{Lie: true})
	w.prints(distant, fence, "still running")
	w.prints(distant, fence, "kept running")
	if asked := w.asked(victim.Name, "off", "reboot"); asked != 1 {
		t.Errorf("the device was used %d times", asked)
	}
}
