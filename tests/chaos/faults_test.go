package chaos

import (
	"errors"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// fault happens to a node. begin returns how it ends.
type fault struct {
	name  string
	begin func(w *world, n *lab.Node) func()
}

// harmful are the faults for which their node may be fenced.
var harmful = []fault{
	{"cut the power of", func(w *world, n *lab.Node) func() {
		w.Must(n.PowerOff())
		return func() {}
	}},
	{"cut the power, and fencing fails for a while, of", func(w *world, n *lab.Node) func() {
		w.Power.Behave(n.Name, power.Behaviour{Fail: "no session is free"})
		w.Must(n.PowerOff())
		return func() { w.Power.Behave(n.Name, power.Behaviour{}) }
	}},
	{"kill corosyncd during a transition on", killed("corosyncd")},
	{"stop crmd for a while on", func(w *world, n *lab.Node) func() { return w.stopped(n, "crmd") }},
	{"stop corosyncd for a while on", func(w *world, n *lab.Node) func() { return w.stopped(n, "corosyncd") }},
	{"freeze", func(w *world, n *lab.Node) func() {
		w.Must(n.Freeze())
		return func() {
			if err := n.Thaw(); err != nil && !errors.Is(err, lab.ErrOff) {
				w.T.Fatal(err)
			}
		}
	}},
	{"cut off", func(w *world, n *lab.Node) func() {
		var rest []int
		for _, o := range trial.Others(w.Nodes(), n) {
			rest = append(rest, o.ID)
		}
		w.Must(w.Net.Partition(len(w.Nodes()), []int{n.ID}, rest))
		return w.healed
	}},
	{"let nobody hear", func(w *world, n *lab.Node) func() {
		for _, o := range trial.Others(w.Nodes(), n) {
			w.impair(n, o, fabric.Impairment{Loss: 1})
		}
		return w.healed
	}},
	{"let only heartbeats through to", func(w *world, n *lab.Node) func() {
		w.Firewall(n)
		w.pause(0, 10*time.Second)
		return w.healed
	}},
	{"make the network slow and bad around", func(w *world, n *lab.Node) func() {
		for _, o := range trial.Others(w.Nodes(), n) {
			bad := fabric.Impairment{Loss: 0.2, Delay: 50 * time.Millisecond, Jitter: 100 * time.Millisecond}
			w.impair(n, o, bad)
			w.impair(o, n, bad)
		}
		return w.healed
	}},
	{"let a bad cable come and go at", func(w *world, n *lab.Node) func() {
		for range 6 {
			w.pull(n, true)
			w.pause(50*time.Millisecond, 700*time.Millisecond)
			w.pull(n, false)
			w.pause(50*time.Millisecond, 700*time.Millisecond)
		}
		return w.healed
	}},
}

// killed ends a daemon at some moment of a transition.
func killed(daemon string) func(w *world, n *lab.Node) func() {
	return func(w *world, n *lab.Node) func() {
		w.moveTo(n)
		w.pause(0, 600*time.Millisecond)
		if _, err := n.Signal(daemon, syscall.SIGKILL); err != nil && !errors.Is(err, lab.ErrOff) {
			w.T.Logf("%s is away already: %v", daemon, err)
		}
		return func() { w.clearMoves(n) }
	}
}

// stopped keeps a daemon from running, as a debugger or a hanging disk does.
func (w *world) stopped(n *lab.Node, daemon string) func() {
	if _, err := n.Signal(daemon, syscall.SIGSTOP); err != nil {
		w.T.Logf("%s is away already: %v", daemon, err)
	}
	return func() {
		_, _ = n.Signal(daemon, syscall.SIGCONT) // it may have been replaced, or its node be off
	}
}

func (w *world) healed() {
	w.T.Helper()
	w.Must(w.Net.Heal())
	for _, n := range w.Nodes() {
		w.pull(n, false)
	}
}

// run types a command on a node. It may fail, because of another fault.
func (w *world) run(n *lab.Node, command string) {
	if out, err := n.Exec(w.Ctx, "sh", "-c", command); err != nil {
		w.T.Logf("%s: %s %v", n.Name, out, err)
	}
}

// settles types a command on any node until it works.
func (w *world) settles(first *lab.Node, command string) {
	w.T.Helper()
	nodes := append([]*lab.Node{first}, trial.Others(w.Nodes(), first)...)
	var err error
	for end := time.Now().Add(patience); time.Now().Before(end); w.pause(0, 500*time.Millisecond) {
		for _, n := range nodes {
			if _, err = n.Exec(w.Ctx, "sh", "-c", command); err == nil {
				return
			}
		}
	}
	w.T.Fatalf("%s: %v", command, err)
}
