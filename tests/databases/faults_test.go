package databases

import (
	"errors"
	"math/rand/v2"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// fault is what happens to the primary.
type fault struct {
	name string
	// prepare is what a DBA does before, nil for nothing.
	prepare func(w *world, primary *lab.Node) error
	do      func(w *world, primary *lab.Node) error
	// finish runs when all servers replicate again, nil for nothing.
	finish func(w *world)
}

// ofDisk tells that the database needs a disk of its own for that.
func (f fault) ofDisk() bool { return strings.HasSuffix(f.name, " disk") }

// faults are those that are tried. The network is repaired after each one.
var faults = []fault{
	{name: "power cut", do: cutPower},
	{name: "kill -9", do: func(_ *world, n *lab.Node) error { _, err := n.Signal("postgres", syscall.SIGKILL); return err }},
	{name: "switchover", do: switchOver},
	{name: "hung disk", do: func(w *world, n *lab.Node) error {
		w.after(n.WorkVolume)
		return n.HangVolume()
	}},
	{name: "cut off from the others", do: func(w *world, n *lab.Node) error {
		return w.Net.Partition(len(w.Nodes()), []int{n.ID}, ids(trial.Others(w.Nodes(), n)))
	}},
	{name: "cut off with one other node", do: func(w *world, n *lab.Node) error {
		rest := trial.Others(w.Nodes(), n)
		return w.Net.Partition(len(w.Nodes()), []int{n.ID, rest[0].ID}, ids(rest[1:]))
	}},
	{name: "frozen machine", do: func(_ *world, n *lab.Node) error { return n.Freeze() }},
	{name: "frozen server", do: func(_ *world, n *lab.Node) error { _, err := n.Signal("postgres", syscall.SIGSTOP); return err }},
	{name: "slow network", do: func(w *world, n *lab.Node) error {
		for _, o := range trial.Others(w.Nodes(), n) {
			slow := fabric.Impairment{Delay: 150 * time.Millisecond, Jitter: 50 * time.Millisecond}
			if err := errors.Join(w.Net.Impair(n.ID, o.ID, 0, slow), w.Net.Impair(o.ID, n.ID, 0, slow)); err != nil {
				return err
			}
		}
		return nil
	}},
	{name: "daemons killed", do: func(_ *world, n *lab.Node) error {
		_, err1 := n.Signal("crmd", syscall.SIGKILL)
		_, err2 := n.Signal("corosyncd", syscall.SIGKILL)
		return errors.Join(err1, err2)
	}},
	{name: "crash of the server", do: func(w *world, n *lab.Node) error {
		_, err := n.Exec(w.Ctx, "sh", "-c", "kill -SEGV $(pgrep -f '[p]ostgres: walwriter')")
		return err
	}},
	{name: clockJump, do: func(w *world, n *lab.Node) error {
		w.after(func() error { return w.setClock(n, 0) })
		return w.setClock(n, time.Duration(rand.IntN(2)*2-1)*time.Hour)
	}},
	{name: "full disk", do: func(w *world, n *lab.Node) error {
		// A server that cannot write its log ends, and another one takes over. One that cannot extend a table refuses writes until an administrator makes room.
		room := time.AfterFunc(fullFor, func() { _ = os.Remove(n.OnVolume("full")) })
		w.after(func() error {
			room.Stop()
			if err := os.RemoveAll(n.OnVolume("full")); err != nil {
				return err
			}
			_, err := w.primary().Exec(w.Ctx, "hcs", "resource", "cleanup", "db") // the old primary could not start there
			return err
		})
		_, err := n.Exec(w.Ctx, "sh", "-c", "cat /dev/zero >"+disk+"/full 2>/dev/null; true")
		return err
	}},
	{name: "stack restarted", do: func(w *world, n *lab.Node) error {
		if _, err := n.Exec(w.Ctx, "lab-stack", "stop"); err != nil {
			return err
		}
		_, err := n.Exec(w.Ctx, "lab-stack", "start")
		return err
	}},
}

func cutPower(w *world, n *lab.Node) error {
	w.Power.Behave(n.Name, power.Behaviour{KeepOff: true}) // a real machine is not back that soon
	return n.PowerOff()
}

func switchOver(w *world, n *lab.Node) error {
	_, err := n.Exec(w.Ctx, "hcs", "database", "switchover", "db", trial.Others(w.Nodes(), n)[0].Name)
	return err
}

// disk is where each node has a file system of its own for the database, which can be full, or hang.
const disk = "/var/lib/postgresql"

// fullFor is how long a disk is full at most.
const fullFor = 30 * time.Second

// after notes how a fault ends.
func (w *world) after(mend func() error) { w.mends = append(w.mends, mend) }

// mend ends the faults.
func (w *world) mend() {
	w.T.Helper()
	for _, mend := range w.mends {
		w.Must(mend())
	}
	w.mends = nil
}
