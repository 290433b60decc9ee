package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/api"
	"github.com/holdfast-ha/holdfast/sched/whatif"
	"github.com/holdfast-ha/holdfast/tests/lab"
	"github.com/holdfast-ha/holdfast/tests/lab/holdfast"
	"github.com/holdfast-ha/holdfast/tests/lab/power"
	"github.com/holdfast-ha/holdfast/tests/lab/trial"
)

// knownFault is a fault with the causes that explain it. It happens to the node of j1, and lasts until the cluster has
// reacted.
type knownFault struct {
	fault
	causes []string
	// losesNode is set when the node is lost. hcs explain is then asked about the node, and otherwise about j1.
	losesNode bool
}

func named(name string) fault {
	all := slices.Concat(harmful, harmless)
	return all[slices.IndexFunc(all, func(f fault) bool { return f.name == name })]
}

var knownFaults = []knownFault{
	{named("cut the power of"), []string{"node-down"}, true},
	{named("put into standby"), []string{"asked"}, false},
	{named("cut off"), []string{"heartbeat.network"}, true},
	{named("let the monitors fail on"), []string{"agent"}, false},
	{named("freeze"), []string{"node-down", "heartbeat.stall"}, true},
	{named("stop corosyncd for a while on"), []string{"heartbeat.stall"}, true},
	{named("let nobody hear"), []string{"heartbeat.network"}, true},
	{fault{"close the TCP ports of", func(w *world, n *lab.Node) func() {
		w.Firewall(n)
		w.run(trial.Others(w.Nodes(), n)[0], "timeout 5 hcs resource refresh spare") // the DC needs the node
		return w.healed
	}}, []string{"crmd-unreachable"}, true},
}

// Before each fault hcs simulate says where the services will go, and afterwards hcs explain names the fault. A wrong
// cause is never certain. HOLDFAST_RUNS sets the number of faults; from 100 on, 95 % of them must be named.
func TestSingleFaults_AreForecastAndExplained(t *testing.T) {
	w := &world{random: rand.New(rand.NewPCG(1, 0)), Trial: trial.Start(t, holdfast.Options{
		Options: lab.Options{Nodes: 3, Links: links}})}
	w.configure()
	count, right := trial.Runs(2), 0
	for i := range count {
		w.whole()
		w.Idle()
		f, before := knownFaults[i%len(knownFaults)], w.Running(w.Ctx)
		n := w.Node(before["j1"])
		witness, since := trial.Others(w.Nodes(), n)[0], time.Now().UnixMilli()
		subject := "j1"
		var forecast []whatif.Outcome
		if f.losesNode {
			subject = n.Name
			w.Must(askJSON(w.Ctx, witness, &forecast, "simulate", n.Name))
			w.Power.Behave(n.Name, power.Behaviour{KeepOff: true, Delay: time.Second}) // as long as a BMC takes
		}
		end := f.begin(w, n)
		if f.losesNode {
			w.awaitForecast(n, before, &forecast[0])
			w.Power.Behave(n.Name, power.Behaviour{})
		}
		explain := func(ctx context.Context) (in api.Incident, err error) {
			var e struct{ Incident api.Incident }
			if err = askJSON(ctx, witness, &e, "explain", subject); err == nil && e.Incident.Started < since {
				err = fmt.Errorf("there is no new incident of %s", subject)
			}
			return e.Incident, err
		}
		var first, last api.Incident
		w.Until("the fault has an incident", func(ctx context.Context) (_ bool, err error) {
			first, err = explain(ctx)
			return err == nil, err
		})
		end()
		w.whole()
		// The node's own records arrive when it is back. The score shows when they never do.
		_ = holdfast.Poll(w.Ctx, "the cause is named", 10*time.Second, func(ctx context.Context) (bool, error) {
			err := askJSON(ctx, witness, &last, "explain", first.ID)
			return err == nil && slices.Contains(f.causes, last.Cause.Name), err
		})
		t.Logf("%s %s: %s (%s), %s", f.name, n.Name, last.Cause.Name, last.Cause.Confidence, last.State)
		if slices.Contains(f.causes, last.Cause.Name) {
			right++
		}
		for _, c := range []api.Cause{first.Cause, last.Cause} {
			if c.Confidence == api.Certain && !slices.Contains(f.causes, c.Name) {
				t.Errorf("%s %s is explained as %+v", f.name, n.Name, c)
			}
		}
		w.settles(witness, "hcs resource cleanup")
	}
	if t.Logf("%d of %d faults are named", right, count); count >= 100 && 100*right < 95*count {
		t.Error("that is less than 95 %")
	}
}

func askJSON[T any](ctx context.Context, n *lab.Node, out *T, args ...string) error {
	r, err := n.Run(ctx, append([]string{"hcs", "--json"}, args...)...)
	if err != nil {
		return err
	}
	if err := json.Unmarshal([]byte(r.Stdout), out); err != nil {
		return fmt.Errorf("hcs %v: %w: %s", args, err, r.Stderr)
	}
	return nil
}

// awaitForecast waits until a node is fenced and every service runs where the forecast has said.
func (w *world) awaitForecast(lost *lab.Node, before map[string]string, o *whatif.Outcome) {
	w.T.Helper()
	want := maps.Clone(before)
	for _, m := range o.Moves {
		want[m.Resource] = m.To
	}
	for _, d := range o.Disturbed {
		want[d.Resource] = d.To
	}
	w.Until("the outcome is the forecast", func(ctx context.Context) (bool, error) {
		if lost.Powered() {
			return false, fmt.Errorf("%s has not been fenced", lost.Name)
		}
		at := w.Running(ctx)
		for i := range services {
			if id := fmt.Sprintf("j%d", i+1); at[id] != want[id] {
				return false, fmt.Errorf("running: %v, predicted: %v", at, want)
			}
		}
		return true, nil
	})
}
