package failover

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// A node can leave although another one is dead and cannot be fenced, as long as the rest has quorum.
func TestLeave_WhileAnotherCannotBeFenced(t *testing.T) {
	w := start(t, 5, 5)
	dead := w.Node("n4")
	w.Power.Behave(dead.Name, power.Behaviour{Fail: "the management card does not answer"})
	w.Must(dead.PowerOff())
	w.Must(w.WaitMembers(w.Ctx, trial.Others(w.Nodes(), dead)[:1], trial.Others(w.Nodes(), dead)))
	leaving := w.Node("n5")
	ctx, cancel := context.WithTimeout(w.Ctx, trial.Limit)
	defer cancel()
	began := time.Now()
	out, err := leaving.Exec(ctx, "lab-stack", "stop")
	t.Logf("%s left after %v: %s", leaving.Name, time.Since(began).Round(time.Millisecond), out)
	if err != nil {
		events, _ := holdfast.Timeline(w.Ctx, w.Node("n1"), began)
		for _, e := range events {
			t.Log(e.Text)
		}
		t.Fatal(err)
	}
	w.Until("what it ran runs elsewhere", func(ctx context.Context) (bool, error) {
		at := w.Running(ctx)
		for _, node := range at {
			if node == leaving.Name {
				return false, fmt.Errorf("running: %v", at)
			}
		}
		return true, nil
	})
	w.Once()
}

// gatedAgent cannot stop while /run/gate exists.
const gatedAgent = `#!/bin/sh
case $1 in
start) touch /run/gated ;;
stop)
	while [ -e /run/gate ]; do touch /run/gate.reached; sleep 0.1; done
	rm -f /run/gated ;;
monitor) [ -e /run/gated ] || exit 7 ;;
*) exit 3 ;;
esac
`

// The node had never left the view, so it inherited its own request, and was shut down again after its start.
func TestLeave_RequestEndsWithTheDaemonsThatGotIt(t *testing.T) {
	w := start(t, 3, 0)
	for _, n := range w.Nodes() {
		w.Must(n.WriteFile("/usr/lib/ocf/resource.d/lab/gated", []byte(gatedAgent), 0o755))
	}
	w.configure(`<clone id="all"><primitive id="gated" class="ocf" provider="lab" type="gated"><operations>` +
		`<op id="gated-stop" name="stop" interval="0" timeout="5min"/></operations></primitive></clone>`)
	kill := func(daemons string) func(*lab.Node) {
		return func(n *lab.Node) {
			w.runShell(n, "touch /run/lab-halted; pkill -KILL -x '"+daemons+"'; rm /run/lab-halted")
		}
	}
	reset := func(n *lab.Node) {
		w.Must(n.PowerOff())
		w.Must(n.PowerOn(w.Ctx))
	}
	for _, c := range []struct {
		name          string
		interrupt     func(*lab.Node)
		onDC, isValid bool
	}{
		{name: "reset", interrupt: reset},
		{name: "reset of the DC", interrupt: reset, onDC: true},
		{name: "restart of all daemons", interrupt: kill("corosyncd|crmd|fenced")},
		{name: "restart of corosyncd", interrupt: kill("corosyncd"), isValid: true},
		{name: "restart of crmd", interrupt: kill("crmd"), isValid: true},
	} {
		w.both()
		n := w.Idle()
		if !c.onDC {
			n = trial.Others(w.Nodes(), n)[0]
		}
		countDepartures := func() int { return strings.Count(n.Console(), "crmd ended with 0") }
		before, boot := countDepartures(), n.Boot()
		w.awaitOutput(n, "ls /run", "gated")
		w.runShell(n, "rm -f /run/gate.reached; touch /run/gate; attrd_updater -n shutdown -U $(date +%s)")
		w.awaitOutput(n, "ls /run", "gate.reached")
		c.interrupt(n)
		w.both()
		w.awaitOutput(n, "rm -f /run/gate && echo open", "open")
		if c.isValid {
			w.Until(c.name+": the shutdown ends", func(context.Context) (bool, error) {
				return countDepartures() > before || n.Boot() > boot, nil // a busy machine may have fenced it
			})
			continue
		}
		w.Idle()
		w.awaitOutput(n, "ls /run", "gated")
		w.Idle()
		if countDepartures() > before {
			t.Errorf("%s: %s was shut down again", c.name, n.Name)
		}
	}
}
