package adopt

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/hcs/adopt/course"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
)

// everything is tried by make adopt, a part of it by make test-all.
var everything = os.Getenv("HOLDFAST_ADOPT") != ""

// way is a direction of the change.
type way struct {
	name    string
	command []string
	// daemon is one of the new stack, without which it does not start.
	daemon string
}

var (
	there = way{"there", []string{"hcs", "--yes", "cluster", "adopt"}, "/usr/libexec/holdfast/crmd"}
	back  = way{"back", []string{"hcs", "--yes", "cluster", "return"}, "/usr/sbin/pacemakerd"}
)

// fault is what happens to a node in the middle of its change.
type fault struct {
	name   string
	happen func(x *cluster, node string)
	// lost tells that the node is gone and has to be fenced; else no service may notice anything.
	lost bool
}

var faults = []fault{
	{"its power is cut", func(x *cluster, node string) { x.must(x.Node(node).PowerOff()) }, true},
	{"its process is killed", func(x *cluster, node string) {
		x.exec(node, "sh", "-c", `for p in $(pidof hcs); do ! grep -q -- --keep /proc/$p/cmdline || kill -9 $p; done`)
	}, false},
	{fullDisk, func(x *cluster, node string) {
		x.exec(node, "sh", "-c", "cat /dev/zero >/var/lib/holdfast/full 2>/dev/null; sync; true")
	}, false},
	{"the command is interrupted", func(x *cluster, _ string) { x.interrupt() }, false},
	{"the new daemon does not start", func(x *cluster, node string) { x.spoil(node) }, false},
}

const fullDisk = "its disk is full"

// spoil keeps the new stack from starting on a node; mend ends that, and the other faults that are not a loss.
func (x *cluster) spoil(node string) {
	x.Helper()
	x.exec(node, "sh", "-c", `mkdir -p /root/kept; ln -s "$0" /root/kept/; mv "$0" "$0.kept"; printf '#!/bin/sh\nexit 1\n' >/root/broken; chmod 755 /root/broken; mv /root/broken "$0"`, x.way.daemon)
}

const mend = "rm -f /var/lib/holdfast/full; for f in $(readlink /root/kept/*); do mv $f.kept $f; done; rm -rf /root/kept"

// Whatever happens to whichever node in whichever stage: one stack is in charge afterwards and never both, a lost node is fenced, and the same command
// completes the change. Package course has the same in virtual time, with every node and at every moment.
func TestAdopt_AFaultInEveryStage(t *testing.T) {
	t.Parallel()
	for _, w := range []way{there, back} {
		for _, nodes := range []int{3, 2} {
			for _, stage := range course.Stages() {
				if stage == course.Alone && nodes > 2 {
					continue // it is for the one of two that is left
				}
				for _, f := range faults {
					for _, victim := range []string{"n1", "n2"} { // the node of the command, and another one
						if !everything && (w.name != there.name || nodes == 2 || stage != course.Entering || !f.lost || victim != "n1") {
							continue
						}
						t.Run(fmt.Sprintf("%s, %d nodes, %s is %s, %s", w.name, nodes, victim, stage, f.name), func(t *testing.T) { strike(t, w, nodes, stage, f, victim) })
					}
				}
			}
		}
	}
}

// fenceLimit is how long a dead node may keep its services on a busy machine, chargeLimit how long nobody may be in charge after another fault.
const (
	fenceLimit  = 100 * time.Second
	chargeLimit = 100 * time.Second
)

func strike(t *testing.T, w way, nodes int, stage course.Stage, f fault, victim string) {
	x := start(t, nodes)
	x.way = w
	if f.name == fullDisk {
		x.exec(victim, "mount", "-t", "tmpfs", "-o", "size=100m", "tmpfs", "/var/lib/holdfast")
	}
	if w.name == back.name {
		x.undisturbed("n1", there.command...)
	}
	other := map[string]string{"n1": "n2", "n2": "n1"}[victim]
	lost := f.lost
	switch stage {
	case course.Reverting: // they come there because the last node has no new daemon
		x.spoil(x.Nodes()[nodes-1].Name)
	case course.Alone:
		lost = true
	}
	if lost {
		x.client.pause() // what ran on the victim is interrupted
	}
	before := x.done()
	ctx, stop := context.WithCancel(t.Context())
	var all sync.WaitGroup
	defer all.Wait()
	defer stop()
	all.Go(func() {
		r, err := x.Node("n1").Run(ctx, w.command...)
		t.Logf("the command ended with %d %v\n%s", r.Code, err, lastLines(r.Stdout+r.Stderr))
	})
	x.interrupt = func() { stop(); all.Wait() }
	if stage == course.Alone {
		x.reach(other, course.Entering)
		x.must(x.Node(other).PowerOff())
	}
	x.reach(victim, stage)
	f.happen(x, victim)
	began := time.Now()
	if f.lost && stage == course.Alone {
		return // nobody is left
	}
	x.until("one stack is in charge", func(ctx context.Context) (bool, error) {
		ours, theirs := x.inCharge(ctx)
		if ours && theirs {
			t.Fatal("both stacks are in charge")
		}
		if f.lost && !x.fenced(victim) {
			return false, fmt.Errorf("%s has not been fenced; Holdfast in charge: %t, Pacemaker: %t", victim, ours, theirs)
		}
		return ours != theirs, fmt.Errorf("Holdfast in charge: %t, Pacemaker: %t", ours, theirs)
	})
	took := time.Since(began)
	t.Logf("one stack was in charge after %s", took.Round(time.Second))
	if limit := map[bool]time.Duration{true: fenceLimit, false: chargeLimit}[f.lost]; took > limit {
		t.Errorf("nobody was in charge for %s", took)
	}
	// An administrator sees that, mends it, and runs the command again on a node that is left.
	x.interrupt()
	for _, n := range x.Nodes() {
		if n.Powered() {
			x.exec(n.Name, "sh", "-c", mend)
		}
	}
	left, said := victim, ""
	if f.lost {
		left = other
	}
	x.until("the change is completed", func(ctx context.Context) (bool, error) {
		r, err := x.Node(left).Run(ctx, w.command...)
		defer func() { said = lastLines(r.Stdout + r.Stderr) }()
		return err == nil && (r.Code == 0 || strings.Contains(r.Stdout+r.Stderr, "switch was rolled back")), fmt.Errorf("%w %s%s", err, r.Stdout, r.Stderr)
	})
	t.Logf("the command says then\n%s", said)
	x.until("the service answers again", func(ctx context.Context) (bool, error) { err := x.client.ask(ctx); return err == nil, err })
	if err := x.Overlaps(); len(err) > 0 {
		t.Error(err)
	}
	if !lost {
		x.unnoticed(before)
	}
	for _, n := range x.Nodes() {
		if !n.Powered() {
			x.must(n.PowerOn(x.Context()))
		}
	}
	x.whole()
}

// lastLines leaves out the report before a change.
func lastLines(text string) string {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	return strings.Join(lines[max(0, len(lines)-12):], "\n")
}

// whole waits until all nodes are in one cluster again. A node that has missed the change gets the command.
func (x *cluster) whole() {
	x.Helper()
	x.until("all nodes are in one cluster", func(ctx context.Context) (bool, error) {
		ours, theirs := x.inCharge(ctx)
		if ours == theirs {
			return false, fmt.Errorf("Holdfast in charge: %t, Pacemaker: %t", ours, theirs)
		}
		var apart []error
		for _, n := range x.Nodes() {
			if all, err := x.sees(ctx, n, ours); !all {
				if ours != (x.way.name == there.name) { // it was taken back: who comes later finds the others by itself
					return false, err
				}
				r, failed := n.Run(ctx, x.way.command...)
				apart = append(apart, fmt.Errorf("%s: %w, the command says %s%s %w", n.Name, err, r.Stdout, r.Stderr, failed))
			}
		}
		return apart == nil, errors.Join(apart...)
	})
}

// sees reports whether a node is in one cluster of Holdfast or Pacemaker with all others.
func (x *cluster) sees(ctx context.Context, n *lab.Node, ours bool) (bool, error) {
	if ours {
		st, err := holdfast.Status(ctx, n)
		return err == nil && len(st.View.Members) == len(x.Nodes()), err
	}
	out, err := n.Exec(ctx, "crm_mon", "-1", "--output-as=xml")
	return err == nil && strings.Count(out, ` online="true"`) == len(x.Nodes()), fmt.Errorf("%w %s", err, out)
}

// fenced reports whether the power switch has been used against a node.
func (x *cluster) fenced(node string) bool {
	return slices.ContainsFunc(x.Power.Events(), func(e power.Event) bool { return e.Target == node && e.Verb != "on" && e.Answer == "ok" })
}

// reach waits until a node is in a stage of its change. Some are short.
func (x *cluster) reach(node string, stage course.Stage) {
	x.Helper()
	for limit := time.Now().Add(3 * time.Minute); time.Now().Before(limit); time.Sleep(10 * time.Millisecond) {
		raw, err := x.Node(node).ReadFile("/var/lib/holdfast/adopt/state.json")
		if err == nil && strings.Contains(string(raw), `"`+string(stage)+`"`) {
			return
		}
	}
	x.Fatalf("%s was never %s", node, stage)
}

// unnoticed fails if agents have changed a service since.
func (x *cluster) unnoticed(before []string) {
	x.Helper()
	if list := x.since(before); len(list) > 0 {
		x.Errorf("agents have changed services: %q", list)
	}
	if failed := x.client.failures(); len(failed) > 0 {
		x.Errorf("the client got no answer: %q", failed)
	}
}

// inCharge reports which stacks have a DC and a quorum on some node.
func (x *cluster) inCharge(ctx context.Context) (ours, theirs bool) {
	for _, n := range x.Nodes() {
		if !n.Powered() {
			continue
		}
		if st, err := holdfast.Status(ctx, n); err == nil && st.DC != "" && st.View.Quorum.Quorate {
			ours = true
		}
		theirs = theirs || decides(ctx, n)
	}
	return ours, theirs
}

func decides(ctx context.Context, n *lab.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	out, err := n.Exec(ctx, "crm_mon", "-1", "--output-as=xml")
	return err == nil && strings.Contains(out, `<current_dc present="true"`) && strings.Contains(out, `with_quorum="true"`)
}

// charge fails unless exactly that stack is in charge.
func (x *cluster) charge(want string) {
	x.Helper()
	if ours, theirs := x.inCharge(x.Context()); ours != (want == "Holdfast") || theirs != (want == "Pacemaker") {
		x.Errorf("%s should be in charge; Holdfast is: %t, Pacemaker is: %t", want, ours, theirs)
	}
}
