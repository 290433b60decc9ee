package chaos

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/journal"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// held is how much longer an agent or a fence takes, so that a daemon can be killed meanwhile.
const held = 2 * time.Second

// state is what a transition waits for. reach brings it about, and returns when it has begun.
type state struct {
	name  string
	reach func(w *world, dc *lab.Node) action
}

// action is under way on a node.
type action struct {
	on    *lab.Node
	lasts func() bool
	undo  func() // what has caused it
}

var states = []state{
	{"probe", agent("spare", "monitor", "hcs resource refresh spare", "true")},
	{"stop", agent("j1", "stop", "hcs resource ban j1", "hcs resource clear j1")},
	{"start", agent("j1", "start", "hcs resource ban j1", "hcs resource clear j1")},
	{"notification", agent("replica", "notify", "hcs resource ban p --promoted", "hcs resource clear p")},
	{"demotion", agent("replica", "demote", "hcs resource ban p --promoted", "hcs resource clear p")},
	{"promotion", agent("replica", "promote", "hcs resource ban p --promoted", "hcs resource clear p")},
	{"fence", fence},
}

// kill is the end of a daemon in a state of a transition, on the DC or on the node that does the work.
type kill struct {
	daemon string
	state  state
	onDC   bool
}

// kills are all that there are, in a random order.
func (w *world) kills() (all []kill) {
	for _, daemon := range []string{"corosyncd", "crmd", "fenced"} {
		for _, s := range states {
			all = append(all, kill{daemon, s, true}, kill{daemon, s, false})
		}
	}
	w.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// strike carries out a kill. It reports whether that was in time, and returns how the fault ends.
func (w *world) strike(k kill) (hit bool, end func()) {
	w.T.Helper()
	dc := w.dc()
	a := k.state.reach(w, dc)
	victim := a.on
	if k.onDC {
		victim = dc
	}
	if slices.Contains(w.Bare(), victim) {
		k.daemon = "holdfast-remote" // its only daemon
	}
	if k.daemon == "corosyncd" {
		w.harmed = append(w.harmed, victim.Name)
	}
	killed, err := victim.Signal(k.daemon, syscall.SIGKILL)
	hit = err == nil && killed > 0 && a.lasts()
	w.T.Logf("kill %s on %s during a %s on %s; the DC is %s; in time: %v", k.daemon, victim.Name, k.state.name, a.on.Name, dc.Name, hit)
	return hit, a.undo
}

func (w *world) dc() (dc *lab.Node) {
	w.T.Helper()
	w.Until("there is a DC", func(ctx context.Context) (bool, error) {
		s, err := holdfast.Status(ctx, w.Nodes()[0])
		if err == nil && s.DC != "" {
			dc = w.Node(s.DC)
		}
		return dc != nil, err
	})
	return dc
}

// agent has an operation of a resource run, by a command.
func agent(rsc, op, cause, undo string) func(*world, *lab.Node) action {
	return func(w *world, dc *lab.Node) action {
		w.T.Helper()
		w.Must(w.Fault(rsc, op, "", fmt.Sprintf("delay %d", held.Milliseconds())))
		since := journal.Now()
		find := func(is func(journal.Entry) bool) (journal.Entry, bool) {
			entries, err := w.Journal()
			w.Must(err)
			for _, e := range entries {
				if e.At > since && e.Resource == rsc && e.Op == op && is(e) {
					return e, true
				}
			}
			return journal.Entry{}, false
		}
		typed := make(chan struct{})
		go func() { // the command may wait for the operation
			defer close(typed)
			w.run(dc, cause)
		}()
		w.T.Cleanup(func() { <-typed })
		var began journal.Entry
		w.Until(op+" of "+rsc+" has begun", func(context.Context) (found bool, _ error) {
			began, found = find(func(e journal.Entry) bool { return e.Phase == journal.Begin })
			return found, nil
		})
		lasts := func() bool {
			_, ended := find(func(e journal.Entry) bool {
				return e.Phase == journal.End && e.Node == began.Node && e.PID == began.PID
			})
			return !ended
		}
		return action{w.Node(began.Node), lasts, func() {
			w.Must(w.Fault(rsc, op, "", ""))
			<-typed
			w.settles(dc, undo)
		}}
	}
}

// fence has a node lose its power, whose switch is slow.
func fence(w *world, dc *lab.Node) action {
	w.T.Helper()
	lost := trial.Others(w.Nodes(), dc)[w.random.IntN(len(w.Nodes())-1)]
	w.Power.Behave(lost.Name, power.Behaviour{Delay: held})
	at := len(w.Power.Events())
	w.harmed = append(w.harmed, lost.Name)
	w.Must(lost.PowerOff())
	w.Until(lost.Name+" is being fenced", func(context.Context) (bool, error) {
		i := slices.IndexFunc(w.Power.Events()[at:], func(e power.Event) bool { return e.Target == lost.Name && isFence(e) })
		at += max(i, 0)
		return i >= 0, nil
	})
	return action{w.Node(w.Power.Events()[at].By), func() bool { return w.Power.Events()[at].Answered.IsZero() }, func() { w.Power.Behave(lost.Name, power.Behaviour{}) }}
}
