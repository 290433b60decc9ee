package failover

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// prints waits until a shell command on a node prints a text.
func (w *world) prints(n *lab.Node, command, text string) {
	w.T.Helper()
	w.Until(fmt.Sprintf("%s prints %q", command, text), func(ctx context.Context) (bool, error) {
		out, err := n.Exec(ctx, "sh", "-c", command+" 2>&1")
		return strings.Contains(string(out), text), fmt.Errorf("%s: %w", out, err)
	})
}

func TestFence_ThatLeavesAMemberRunningFailsAndStartsNothing(t *testing.T) {
	w := start(t, 3, 1)
	victim := w.WaitRunning("j1")
	other := trial.Others(w.Nodes(), victim)[0]
	fence := "hcs stonith fence " + victim.Name + " --yes"
	w.Power.Behave(victim.Name, power.Behaviour{Lie: true})
	if out, err := other.Exec(w.Ctx, "sh", "-c", fence+" 2>&1"); err == nil ||
		!strings.Contains(string(out), "still running") {
		t.Fatalf("%s: %v", out, err)
	}
	w.prints(other, "hcs alarms | tr -s ' '", "critical fence.ineffective")
	w.prints(other, fence, "kept running")
	if at, asked := w.Running(w.Ctx)["j1"], w.asked(victim.Name, "off", "reboot"); at != victim.Name || asked != 1 {
		t.Errorf("j1 is on %s, and the device was used %d times", at, asked)
	}

	w.Power.Behave(victim.Name, power.Behaviour{})
	w.prints(other, "hcs stonith history cleanup "+victim.Name, "cleared")
	w.prints(other, fence, "succeeded")
	w.prints(other, "hcs stonith health | tr -s ' '", "power "+victim.Name+" verified")
	w.Once()
}

func TestNodeFencedFromItsDisks_GivesUpItsAddress(t *testing.T) {
	w := &world{trial.Start(t, holdfast.Options{Options: lab.Options{Nodes: 2}})}
	w.Power.Behave("", power.Behaviour{Lie: true})
	n1, n2 := w.Node("n1"), w.Node("n2")
	const address = "10.77.0.200"
	w.prints(n1, `hcs stonith create disks fence_lab pcmk_host_list="n1 n2" meta provides=unfencing`, "Created")
	w.prints(n1, "hcs resource create vip ocf:holdfast:vip ip="+address+"/24", "Created")
	w.prints(n1, "hcs constraint location vip prefers n2=100", "Added")
	w.prints(n2, "ip -o addr", address)
	w.Idle()
	w.prints(n1, "hcs stonith fence n2 --yes", "succeeded")
	w.prints(n1, "ip -o addr", address)
	if out, _ := n2.Exec(w.Ctx, "ip", "-o", "addr"); strings.Contains(string(out), address) {
		t.Errorf("n2 still has the address: %s", out)
	}
}
