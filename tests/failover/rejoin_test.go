package failover

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// quorate are the nodes with power whose corosyncd has quorum.
func (w *world) quorate(ctx context.Context) (list []string) {
	for _, n := range w.Nodes() {
		if !n.Powered() {
			continue
		}
		if out, err := n.Exec(ctx, "crm_node", "-q"); err == nil && strings.TrimSpace(out) == "1" {
			list = append(list, n.Name)
		}
	}
	return list
}

// A link that fails while a fenced node is on its way back leaves only the survivor quorate.
func TestCutTwoNodes_AgainWhileOneComesBack(t *testing.T) {
	w := start(t, 2, 1)
	n1 := w.Node("n1")
	cut := func(on bool) { w.Must(w.Net.Pull(n1.ID, 0, on)) }
	for round := range trial.Runs(3) {
		w.Power.Behave("", power.Behaviour{KeepOff: true})
		cut(true)
		w.Until("one node is fenced and j1 runs on the other", func(ctx context.Context) (bool, error) {
			on := trial.Others(w.Nodes(), w.off()...)
			return len(on) == 1 && w.Running(ctx)["j1"] == on[0].Name, fmt.Errorf("%d nodes are on, j1 is on %q", len(on), w.Running(ctx)["j1"])
		})
		victim := w.off()[0]
		w.Must(w.Net.Heal())
		cut(false)
		w.Power.Behave("", power.Behaviour{})
		w.Must(victim.PowerOn(w.Ctx))
		pause := 200*time.Millisecond + rand.N(1500*time.Millisecond)
		time.Sleep(pause)
		cut(true)
		t.Logf("round %d: cut again %v after %s was switched on", round, pause.Round(time.Millisecond), victim.Name)
		if w.awaitSoleQuorateNode() == victim.Name {
			t.Fatalf("round %d: %s has taken over from the healthy node: %v", round, victim.Name, w.switched())
		}
		w.Must(w.Net.Heal())
		cut(false)
		w.Must(w.WaitMembers(w.Ctx, w.Nodes(), w.Nodes()))
		w.Idle()
		w.both()
	}
	w.Once()
}

// awaitSoleQuorateNode waits until a partition of two nodes is decided, and returns the winner.
func (w *world) awaitSoleQuorateNode() string {
	w.T.Helper()
	var quorate []string
	w.Until("one node is quorate, and alone in its view", func(ctx context.Context) (bool, error) {
		if quorate = w.quorate(ctx); len(quorate) != 1 {
			return false, fmt.Errorf("quorate are %v, off are %v", quorate, names(w.off()))
		}
		members, err := w.Node(quorate[0]).Exec(ctx, "crm_node", "-p")
		return strings.TrimSpace(members) == quorate[0], errors.Join(err, errors.New("members: "+members))
	})
	return quorate[0]
}

// The joining node has the lower id, so it adopts the common view first. The latency keeps that from the survivor.
func TestCutTwoNodes_JoiningNodeDoesNotTakeOver(t *testing.T) {
	w := start(t, 2, 1)
	joining, survivor := w.Node("n1"), w.Node("n2")
	w.runShell(survivor, "hcs constraint location j1 prefers n2")
	w.awaitOutput(survivor, "crm_resource -r j1 --locate", "on: n2")
	w.Idle()
	w.both()
	w.lose(joining)
	w.Until("n1 is fenced", func(context.Context) (bool, error) { return len(w.switched()) > 0, nil })
	w.Idle()

	w.Must(w.Net.Impair(joining.ID, survivor.ID, 0, fabric.Impairment{Delay: 400 * time.Millisecond}))
	w.Must(joining.PowerOn(w.Ctx))
	w.awaitOutput(joining, "corosync-quorumtool -s", "Quorate:          Yes")
	w.Must(w.Net.Pull(survivor.ID, 0, true))
	if winner := w.awaitSoleQuorateNode(); winner != survivor.Name {
		t.Errorf("%s has taken over from the healthy node: %v", winner, w.switched())
	}
	w.Once()
}

func names(nodes []*lab.Node) (list []string) {
	for _, n := range nodes {
		list = append(list, n.Name)
	}
	return list
}

// The token is so long that no view shows a departure.
func TestReboot_WithinTheTokenEndsTransientAttributes(t *testing.T) {
	w := startWith(t, holdfast.Options{Options: lab.Options{Nodes: 3}, Totem: "token = 20000"}, 0)
	reset := func(n *lab.Node) {
		w.Must(n.PowerOff())
		w.Must(n.PowerOn(w.Ctx))
	}
	restart := func(n *lab.Node) {
		w.runShell(n, "touch /run/lab-halted; pkill -KILL -x 'corosyncd|crmd|fenced'; rm -r /run/holdfast/*; "+
			"rm /run/lab-halted")
	}
	for _, c := range []struct {
		name       string
		interrupt  func(*lab.Node)
		onDC, kept bool
	}{
		{name: "restart of all daemons without their runtime files", interrupt: restart, kept: true},
		{name: "reset", interrupt: reset},
		{name: "reset of the DC", interrupt: reset, onDC: true},
	} {
		n := w.Idle()
		if !c.onDC {
			n = trial.Others(w.Nodes(), n)[0]
		}
		peer, fences := trial.Others(w.Nodes(), n)[0], len(w.switched())
		const query = "cibadmin -Q -o status"
		w.runShell(n, "crm_attribute --lifetime reboot -n rack-temperature -v 30 -N "+n.Name)
		w.awaitOutput(peer, query, "rack-temperature")
		c.interrupt(n)
		w.awaitOutput(n, "crm_node -q", "1")
		w.both()
		dc := w.Idle()
		want := c.kept && len(w.switched()) == fences // a busy machine may have fenced the node
		what := fmt.Sprintf("after a %s, the attribute exists: %v", c.name, want)
		w.Until(what, func(ctx context.Context) (bool, error) {
			status, err := dc.Exec(ctx, "sh", "-c", query)
			return err == nil && strings.Contains(status, "rack-temperature") == want, err
		})
		w.runShell(n, "crm_attribute --lifetime reboot -n rack-temperature -D -N "+n.Name)
	}
}
