package failover

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

func (w *world) awaitPrinted(n *lab.Node, command, want string) {
	w.T.Helper()
	w.Until(command+" prints "+want, func(ctx context.Context) (bool, error) {
		r, err := n.Run(ctx, "sh", "-c", command)
		return strings.Contains(r.Stdout, want), fmt.Errorf("it prints %s%s (%v)", r.Stdout, r.Stderr, err)
	})
}

// The grace period is longer than any wait of this test, so only evidence can end it.
func TestGrace_RidesOutSilenceButNotAPowerCut(t *testing.T) {
	for _, size := range []int{2, 3} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			t.Parallel()
			w := startWith(t, holdfast.Options{Options: lab.Options{Nodes: size}, Totem: "stall_grace = 60000"}, size)
			dc, before := w.Idle(), w.Running(w.Ctx)
			other := trial.Others(w.Nodes(), dc)[0]
			w.Must(w.WaitInspected(w.Ctx, dc.Name))

			w.Must(dc.Freeze())
			w.awaitPrinted(other, "hcs status", "node "+dc.Name+" is suspect")
			time.Sleep(5 * time.Second) // raft elects another leader
			w.Must(dc.Thaw())
			w.awaitPrinted(other, "hcs incidents --kind pause", "no heartbeat from "+dc.Name)
			w.Must(w.Net.Partition(size))
			time.Sleep(5 * time.Second)
			w.Must(w.Net.Heal())
			w.Idle()
			if after := w.Running(w.Ctx); len(w.switched()) > 0 || fmt.Sprint(after) != fmt.Sprint(before) {
				t.Fatalf("the silences led to %v; the resources were on %v and are on %v", w.switched(), before, after)
			}

			w.lose(dc)
			w.awaitPrinted(other, "hcs explain "+dc.Name, "it lost its power, crashed or was reset")
			w.Until("the node is fenced and its resources run elsewhere", func(ctx context.Context) (bool, error) {
				at := w.Running(ctx) // the CIB lists the resources of a lost node until it is fenced
				moved := len(at) == size && !slices.Contains(slices.Collect(maps.Values(at)), dc.Name)
				fenced := slices.Contains(w.switched(), "reboot "+dc.Name)
				if moved && !fenced && !maps.Equal(at, before) {
					t.Fatalf("the evidence has replaced the fence: the resources are on %v", at)
				}
				return moved && fenced, fmt.Errorf("running: %v, fences: %v", at, w.switched())
			})
			w.Once()
		})
	}
}
