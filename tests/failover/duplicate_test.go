package failover

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
)

func TestClonedMachine_FencesNobodyAndStartsNothing(t *testing.T) {
	w := startWith(t, holdfast.Options{Options: lab.Options{Nodes: 2}, Bare: 1, Totem: "token = 3000",
		Before: "[ ! -e /etc/clone ] || . /etc/clone"}, 2)
	w.Idle()
	peer, original, clone := w.Node("n1"), w.Node("n2"), w.Bare()[0]
	before, err := holdfast.View(w.Ctx, peer)
	w.Must(err)
	_, err = original.Exec(w.Ctx, "sh", "-c", // 1 means that a file has changed meanwhile
		"tar -C / -cf /run/lab/disk.tar etc/holdfast var/lib/holdfast || [ $? = 1 ]")
	w.Must(err)
	w.Must(clone.PowerOff())
	w.Must(clone.WriteFile("/etc/holdfast/cluster.toml", []byte(w.File), 0o644))
	w.Must(clone.WriteFile("/etc/clone", fmt.Appendf(nil,
		"tar -C / -xf /run/lab/disk.tar; hostname n2; ip addr flush dev eth0; ip addr add %s/24 dev eth0",
		original.Addr(0)), 0o644))
	w.Must(clone.PowerOn(w.Ctx))

	// The clone forms its view after a token, by which time the original would have lost its peer.
	w.Until("the clone is alone and reported", func(ctx context.Context) (bool, error) {
		v, err := holdfast.View(ctx, clone)
		status, _ := peer.Run(ctx, "hcs", "status")
		return len(v.Members) == 1 && !v.Quorum.Quorate && strings.Contains(status.Stdout, "a second machine"), err
	})
	for _, n := range w.Nodes() {
		if v, err := holdfast.View(w.Ctx, n); err != nil || v.Ring != before.Ring {
			t.Errorf("the view of %s has changed: %+v, %v", n.Name, v, err)
		}
	}
	w.Must(clone.PowerOff())
	w.AllRun(2)
	if events := w.Power.Events(); len(events) > 0 {
		t.Errorf("fenced: %v", events)
	}
	w.Once()
}
