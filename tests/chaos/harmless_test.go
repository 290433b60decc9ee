package chaos

import (
	"errors"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/fabric"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// harmless are the faults that are no reason to fence their node.
var harmless = []fault{
	{"kill crmd during a transition on", killed("crmd")},
	{"kill fenced during a transition on", killed("fenced")},
	{"take one of two links from", func(w *world, n *lab.Node) func() {
		w.Must(w.Net.Pull(n.ID, w.spareLink, true))
		w.moveTo(n)
		return func() { w.healed(); w.clearMoves(n) }
	}},
	{"drop packets above 1200 bytes around", func(w *world, n *lab.Node) func() {
		for _, o := range trial.Others(w.Nodes(), n) {
			w.impair(n, o, fabric.Impairment{MTU: 1200})
			w.impair(o, n, fabric.Impairment{MTU: 1200})
		}
		w.moveTo(n)
		w.pause(0, 30*time.Second)
		return func() { w.healed(); w.clearMoves(n) }
	}},
	{"fill the disk of", func(w *world, n *lab.Node) func() {
		w.run(n, "cat /dev/zero >/var/lib/holdfast/full 2>/dev/null; true")
		return func() { w.run(n, "rm -f /var/lib/holdfast/full") }
	}},
	{"fill /run on", func(w *world, n *lab.Node) func() {
		w.run(n, "mount -o remount,size=16m /run && cat /dev/zero >/run/full 2>/dev/null; true")
		w.moveTo(n)
		return func() { w.run(n, "rm -f /run/full"); w.clearMoves(n) }
	}},
	{"let the monitors fail on", failingMonitor("fail 7")},
	{"let the monitors fail with control characters in their exit reason on", failingMonitor("fail 7 garbage")},
	{"put into standby", func(w *world, n *lab.Node) func() {
		w.run(n, "hcs node standby "+n.Name)
		return func() { w.settles(n, "hcs node unstandby "+n.Name) }
	}},
	{"restart the stack in order on", func(w *world, n *lab.Node) func() {
		stopped := make(chan struct{})
		go func() { // it may have to wait for the end of another fault
			defer close(stopped)
			w.run(n, "lab-stack stop")
		}()
		w.last = append(w.last, func() {
			<-stopped
			w.run(n, "lab-stack start")
		})
		return func() {}
	}},
	{"restart every stack without a pause, beginning with", func(w *world, first *lab.Node) func() {
		w.last = append(w.last, func() {
			w.whole()
			for _, n := range append([]*lab.Node{first}, trial.Others(w.Nodes(), first)...) {
				w.run(n, "lab-stack stop; lab-stack start; "+
					"for i in $(seq 200); do crm_node --name && break; sleep 0.05; done >/dev/null 2>&1")
			}
		})
		return func() {}
	}},
}

func failingMonitor(how string) func(w *world, n *lab.Node) func() {
	return func(w *world, n *lab.Node) func() {
		w.Must(w.Fault("j1", "monitor", n.Name, how))
		return func() { w.Must(w.Fault("j1", "monitor", n.Name, "")) }
	}
}

// moveTo gives a node work.
func (w *world) moveTo(n *lab.Node) {
	w.run(n, "hcs resource move --keep j1 "+n.Name+" || hcs resource move --keep j2 "+n.Name)
}

func (w *world) clearMoves(n *lab.Node) { w.settles(n, "hcs resource clear j1; hcs resource clear j2") }

// impair disturbs every link in one direction.
func (w *world) impair(from, to *lab.Node, how fabric.Impairment) {
	for link := range w.Net.Links() {
		w.Must(w.Net.Impair(from.ID, to.ID, link, how))
	}
}

// pull pulls or plugs all cables of a node.
func (w *world) pull(n *lab.Node, out bool) {
	var errs []error
	for link := range w.Net.Links() {
		errs = append(errs, w.Net.Pull(n.ID, link, out))
	}
	w.Must(errors.Join(errs...))
}

// checkFences fails the test if a node was fenced in this round that no fault has harmed.
func (w *world) checkFences() {
	events := w.Power.Events()
	for _, e := range events[w.fencesChecked:] {
		if isFence(e) && !slices.Contains(w.harmed, e.Target) {
			w.T.Fatalf("%s has fenced %s at %s, but the test harmed only %v", e.By, e.Target,
				e.Asked.Format(time.StampMilli), w.harmed)
		}
	}
	w.fencesChecked, w.harmed = len(events), nil
}

func isFence(e power.Event) bool { return e.Verb == "off" || e.Verb == "reboot" }

// checkTicket fails the test if the ticket is lost. It lasts as long as any node does.
func (w *world) checkTicket() {
	w.settles(w.Nodes()[0], `test "$(crm_ticket -t site -G granted --quiet)" = true`)
}
