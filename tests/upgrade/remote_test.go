package upgrade

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// remoteBaseline is the first baseline that has remote nodes.
const remoteBaseline = "9a184aae"

// formWithRemote makes three members of the baseline, and the remote node n4 of a version, which runs j1.
func formWithRemote(t *testing.T, version string) (*world, *lab.Node) {
	t.Helper()
	w := formWithBare(t, remoteBaseline, 3, 1)
	remote := w.Bare()[0]
	w.Must(holdfast.Install(w.Ctx, remote, version))
	w.Must(holdfast.JoinRemote(w.Ctx, w.Node("n1"), remote))
	w.Modify("configuration", `<configuration><resources>`+power.XML("n1", "n2", "n3", "n4")+
		holdfast.ConnectionXML(remote)+trial.JournalledXML(1, "1s", "20s")+`</resources><constraints>
<rsc_location id="j1-on-n4" rsc="j1" node="n4" score="100"/></constraints></configuration>`)
	w.awaitServiceOn(remote)
	return w, remote
}

// awaitServiceOn waits until the agent has started j1 on one of the nodes, and the cluster is idle.
func (w *world) awaitServiceOn(nodes ...*lab.Node) {
	w.T.Helper()
	w.Until("j1 runs", func(context.Context) (bool, error) {
		return slices.ContainsFunc(nodes, func(n *lab.Node) bool {
			state, _ := n.ReadFile("/run/lab-state/j1")
			return n.Powered() && string(state) == "started"
		}), nil
	})
	w.Idle()
}

// checkUndisturbed checks that j1 was neither started nor stopped by a change, and is still monitored after it.
func (w *world) checkUndisturbed(remote *lab.Node, what string, change func()) {
	w.T.Helper()
	since := journal.Now()
	change()
	w.Idle()
	entries, err := w.Journal()
	w.Must(err)
	for _, e := range entries {
		if e.At > since && e.Op != "monitor" {
			w.T.Fatalf("%s has caused a %s of %s on %s", what, e.Op, e.Resource, e.Node)
		}
	}
	w.sh(remote, "rm /run/lab-state/j1")
	w.awaitServiceOn(remote)
	w.sh(w.Node("n1"), "hcs resource cleanup j1")
	w.Idle()
}

func TestRemote_KeepsItsServiceThroughARollingUpgrade(t *testing.T) {
	requireBaselines(t)
	w, remote := formWithRemote(t, remoteBaseline)
	for _, step := range []struct{ node, version string }{
		{"n1", holdfast.Present}, {"n2", holdfast.Present}, {"n2", remoteBaseline}, {"n2", holdfast.Present},
		{"n3", holdfast.Present},
	} {
		w.checkUndisturbed(remote, step.version+" on "+step.node, func() {
			w.upgrade(w.Node(step.node), step.version)
			w.lead(w.Node(step.node))
		})
	}
	w.checkUndisturbed(remote, "the upgrade of n4", func() {
		w.Must(holdfast.Install(w.Ctx, remote, holdfast.Present))
		_, err := remote.Signal("holdfast-remote", syscall.SIGHUP)
		w.Must(err)
	})
	if fenced := w.fences(); len(fenced) > 0 {
		t.Errorf("%v were fenced", fenced)
	}
	w.Once()
}

func TestRemote_IsFencedOnceByTheDCOfEachVersion(t *testing.T) {
	requireBaselines(t)
	for _, version := range []string{remoteBaseline, holdfast.Present} {
		t.Run(version, func(t *testing.T) {
			w, remote := formWithRemote(t, version)
			w.upgrade(w.Node("n2"), holdfast.Present)
			w.Power.Behave(remote.Name, power.Behaviour{KeepOff: true})
			for _, dc := range []string{"n2", "n1", "n2"} {
				w.checkUndisturbed(remote, "the election of "+dc, func() { w.lead(w.Node(dc)) })
				w.Must(remote.PowerOff())
				w.awaitServiceOn(w.Nodes()...)
				w.Must(remote.PowerOn(w.Ctx))
				w.awaitServiceOn(remote)
			}
			if fenced := fmt.Sprint(w.fences()); fenced != "[n4 n4 n4]" {
				t.Errorf("fenced were %s", fenced)
			}
			w.Once()
		})
	}
}
